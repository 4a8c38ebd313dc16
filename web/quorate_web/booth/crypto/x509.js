// @ts-check
/**
 * The few fields of X.509 (RFC 5280) that a record's certificates need, and ECDSA.
 *
 * Only P-256 with SHA-256 is read, which is all that Quorate's CA issues. Anything else is refused.
 */

import { concat, equal, toHex } from "../formats/bytes.js";
import { fieldError } from "../formats/schema.js";

const INTEGER = 0x02;
const BIT_STRING = 0x03;
const SEQUENCE = 0x30;
const URI = 0x86;
const VERSION = 0xa0;
const EXTENSIONS = 0xa3;
const ECDSA_WITH_SHA256 = "300a06082a8648ce3d040302";
const P256_KEY = "301306072a8648ce3d020106082a8648ce3d030107";
const SUBJECT_ALT_NAME = "0603551d11";
const SCALAR_BYTES = 32;

/** A DER value: `whole` includes its tag and length. @typedef {{tag: number, content: Uint8Array, whole: Uint8Array}} Value */
/** @typedef {Awaited<ReturnType<typeof readCertificate>>} Certificate */

/**
 * Split bytes into DER values. Returns none if the bytes are not DER.
 *
 * @param {Uint8Array} bytes
 */
function values(bytes) {
  /** @type {Value[]} */
  const found = [];
  for (let at = 0; at < bytes.length; ) {
    const extra = bytes[at + 1] < 0x80 ? 0 : bytes[at + 1] - 0x80;
    const from = at + 2 + extra;
    const digits = bytes.subarray(extra ? at + 2 : at + 1, from);
    const length = digits.reduce((sum, byte) => sum * 256 + byte, 0);
    const shortest = length < 0x80 ? 0 : length < 0x100 ? 1 : 2;
    if (extra !== shortest || from + length > bytes.length) return [];
    const whole = bytes.subarray(at, from + length);
    found.push({ tag: bytes[at], content: whole.subarray(from - at), whole });
    at += whole.length;
  }
  return found;
}

/** Return the items of the one SEQUENCE in `bytes`, or none. @param {Uint8Array} [bytes] */
function sequence(bytes = new Uint8Array(0)) {
  const found = values(bytes);
  return found.length === 1 && found[0].tag === SEQUENCE ? values(found[0].content) : [];
}

/** Read a certificate. Throws CodedError. @param {Uint8Array} der */
export async function readCertificate(der) {
  const require = (/** @type {unknown} */ holds) => {
    if (!holds) throw fieldError("certificate", "is not a P-256 certificate in DER");
  };
  const [signed, algorithm, signature, ...rest] = sequence(der);
  require(signature?.tag === BIT_STRING && signature.content[0] === 0 && !rest.length);
  const [version, , innerAlgorithm, issuer, , subject, keyInfo, ...more] = sequence(signed.whole);
  require(version?.tag === VERSION && keyInfo);
  require([algorithm, innerAlgorithm].every(({ whole }) => toHex(whole) === ECDSA_WITH_SHA256));
  require(toHex(keyInfo.content).startsWith(P256_KEY));
  const names = sequence(more.find(({ tag }) => tag === EXTENSIONS)?.content)
    .map(({ content }) => values(content))
    .filter(([id]) => id && toHex(id.whole) === SUBJECT_ALT_NAME);
  require(names.length <= 1);
  const uris = sequence(names[0]?.at(-1)?.content).filter(({ tag }) => tag === URI);
  const curve = { name: "ECDSA", namedCurve: "P-256" };
  const key = await crypto.subtle
    .importKey("spki", keyInfo.whole, curve, false, ["verify"])
    .catch(() => null);
  require(key);
  return {
    key,
    keyInfo: keyInfo.whole,
    issuer: issuer.whole,
    subject: subject.whole,
    signed: signed.whole,
    signature: signature.content.subarray(1),
    uris: uris.map(({ content }) => new TextDecoder().decode(content)),
  };
}

/** @param {Certificate} authority @param {Certificate} certificate */
export const hasIssued = async (authority, { issuer, signed, signature }) =>
  equal(authority.subject, issuer) && isSignedWithEcdsa(authority.key, signed, signature);

/**
 * @param {CryptoKey} key
 * @param {Uint8Array} message
 * @param {Uint8Array} signature in DER; WebCrypto takes the two numbers side by side
 */
export async function isSignedWithEcdsa(key, message, signature) {
  const [r, s, ...rest] = sequence(signature).map(scalar);
  if (!r || !s || rest.length) return false;
  return crypto.subtle.verify({ name: "ECDSA", hash: "SHA-256" }, key, concat(r, s), message);
}

/** Return a positive INTEGER in its shortest form as 32 bytes, or null. @param {Value} value */
function scalar({ tag, content }) {
  const digits = content[0] === 0 && content[1] >= 0x80 ? content.subarray(1) : content;
  const isValid = tag === INTEGER && content[0] < 0x80 && digits[0] && digits.length <= SCALAR_BYTES;
  return isValid ? concat(new Uint8Array(SCALAR_BYTES - digits.length), digits) : null;
}
