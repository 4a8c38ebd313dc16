// @ts-check
/**
 * The operations of Ed25519 and X25519, by WebCrypto or else by TweetNaCl.
 *
 * Rule 1. WebCrypto goes first, since it is far faster and runs in constant time.
 * Rule 2. TweetNaCl does each operation that WebCrypto refuses. One test at the start would not do:
 * WebKitGTK has both curves, and refuses a private key that begins with a zero byte. The library is
 * loaded at the first refusal, so every operation may throw LibraryMissing.
 * Rule 3. WebCrypto verifies only if it judges `PROBE` as the nodes do. WebKitGTK does not, and
 * also crashes on some invalid keys.
 * Rule 4. Other inputs on which libraries differ are settled outside them, here and in `ed25519.js`.
 */

import { concat, fromBase64, fromHex, toHex } from "../formats/bytes.js";
import { loadTweetNaCl } from "./tweetnacl.js";

/** WebCrypto takes no view of shared memory, and the pages make none. @typedef {Uint8Array<ArrayBuffer>} Unshared */

const KEY_BYTES = 32;
/** RFC 8410. Keys are never given as JWK: one browser takes a JWK with another key's public half. */
const PKCS8_PREFIX = {
  Ed25519: fromHex("302e020100300506032b657004220420"),
  X25519: fromHex("302e020100300506032b656e04220420"),
};
/**
 * A key of mixed order, and two signatures on its own bytes. A library that does not reduce the
 * challenge refuses `valid`. One that multiplies by the cofactor accepts `invalid`.
 */
const PROBE = {
  key: fromHex("d0424b701d60255de5df705071059ccd22b8349bb4138202ebbd65e9e0ad211b"),
  valid: fromHex("1e3d24fcba9f449313c81be4dabded6a7384d968976348137cb5ac466800d91b503afd3135bb9edb2554438323e466a04671da31ac4e6af3ab1f32700bd9dd0d"),
  invalid: fromHex("37e0c4661dd7330a3db6fb5a124c37ffe6a027999959b0ef76d19b40bb3f53b432ba0d30aa0aabdbe1ea72d5420999ea77bc6167b0b2be69e0a2b9c2e31ede0a"),
};
/** Every point that makes the secret of X25519 all zeros (RFC 7748, section 6.1), without its top bit. */
const LOW_ORDER = new Set([
  "0000000000000000000000000000000000000000000000000000000000000000",
  "0100000000000000000000000000000000000000000000000000000000000000",
  "e0eb7a7c3b41b8ae1656e3faf19fc46ada098deb9c32b1fd866205165f49b800",
  "5f9c95bca3508c24b1d0b1559c83ef5b04445cc4581c8e86d8224eddd09f1157",
  "ecffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
  // 0 and 1 again, written as p and p + 1.
  "edffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
  "eeffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
]);
/** @type {Promise<boolean> | undefined} */
let agreesOnProbe;

/** Return the Ed25519 public key of a seed. @param {Uint8Array} seed @returns {Promise<Uint8Array>} */
export async function signingPublicKey(seed) {
  try {
    const { x } = await crypto.subtle.exportKey("jwk", await importPrivateKey("Ed25519", seed, "sign"));
    return fromBase64(x ?? "");
  } catch {
    const nacl = await loadTweetNaCl();
    return nacl.sign.keyPair.fromSeed(seed).publicKey;
  }
}

/** @param {Uint8Array} seed @param {Uint8Array} message @returns {Promise<Uint8Array>} */
export async function sign(seed, message) {
  try {
    return new Uint8Array(await crypto.subtle.sign("Ed25519", await importPrivateKey("Ed25519", seed, "sign"), /** @type {Unshared} */ (message)));
  } catch {
    const nacl = await loadTweetNaCl();
    return nacl.sign.detached(message, nacl.sign.keyPair.fromSeed(seed).secretKey);
  }
}

/**
 * Check a signature's equation, and nothing else. Use `isSigned` of `ed25519.js`.
 *
 * @param {Uint8Array} key
 * @param {Uint8Array} message
 * @param {Uint8Array} signature
 * @returns {Promise<boolean>}
 */
export async function verify(key, message, signature) {
  agreesOnProbe ??= runProbe().catch(() => false);
  const verdict = (await agreesOnProbe) ? await verifyNatively(key, message, signature).catch(() => null) : null;
  if (verdict !== null) return verdict;
  const nacl = await loadTweetNaCl();
  return nacl.sign.detached.verify(message, signature, key);
}

async function runProbe() {
  const { key, valid, invalid } = PROBE;
  return (await verifyNatively(key, key, valid)) && !(await verifyNatively(key, key, invalid));
}

/** @param {Uint8Array} key @param {Uint8Array} message @param {Uint8Array} signature */
async function verifyNatively(key, message, signature) {
  const imported = await crypto.subtle.importKey("raw", /** @type {Unshared} */ (key), "Ed25519", false, ["verify"]);
  return crypto.subtle.verify("Ed25519", imported, /** @type {Unshared} */ (signature), /** @type {Unshared} */ (message));
}

/**
 * Return the X25519 function of a private key. It throws an OperationError for a point of low order.
 *
 * @param {Uint8Array} secret 32 bytes
 * @returns {Promise<(publicKey: Uint8Array) => Promise<Uint8Array>>}
 */
export async function createExchange(secret) {
  const own = await importPrivateKey("X25519", secret, "deriveBits").catch(() => null);
  return async (publicKey) => {
    const point = publicKey.slice();
    point[KEY_BYTES - 1] &= 0x7f; // RFC 7748 ignores this bit; do not rely on every browser to
    // WebCrypto refuses these too. If that led to the library, one ballot could make a trustee need it.
    if (hasLowOrder(point)) throw new DOMException("the point has low order", "OperationError");
    const shared = own && (await deriveBits(own, point).catch(() => null));
    if (shared) return shared;
    const nacl = await loadTweetNaCl();
    return nacl.scalarMult(secret, point);
  };
}

/** Return whether a point of X25519, whose top bit is clear, has low order. @param {Uint8Array} point */
export function hasLowOrder(point) {
  return LOW_ORDER.has(toHex(point));
}

/** @param {CryptoKey} own @param {Unshared} point */
async function deriveBits(own, point) {
  const theirs = await crypto.subtle.importKey("raw", point, "X25519", false, []);
  return new Uint8Array(await crypto.subtle.deriveBits({ name: "X25519", public: theirs }, own, 8 * KEY_BYTES));
}

/** @param {keyof typeof PKCS8_PREFIX} curve @param {Uint8Array} secret @param {KeyUsage} usage */
function importPrivateKey(curve, secret, usage) {
  // One browser takes 31 bytes, too, and makes some key of them.
  if (secret.length !== KEY_BYTES) throw new RangeError("a private key has 32 bytes");
  return crypto.subtle.importKey("pkcs8", concat(PKCS8_PREFIX[curve], secret), curve, true, [usage]);
}
