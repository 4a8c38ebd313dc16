// @ts-check
/**
 * Public-key encryption with HPKE (RFC 9180): base mode, one message, no associated data.
 *
 * The suite is always DHKEM(X25519, HKDF-SHA256), HKDF-SHA256, AES-128-GCM. The caller supplies the
 * ephemeral key, and can use it later to prove a box's content.
 */

import { concat, utf8 } from "../formats/bytes.js";
import { createExchange, hasLowOrder } from "./curves.js";
import { u8 } from "./encoding.js";

const KEM = Uint8Array.from([...utf8("KEM"), 0, 32]); // RFC 9180, section 4.1
const HPKE = Uint8Array.from([...utf8("HPKE"), 0, 32, 0, 1, 0, 1]); // section 5.1
const VERSION = utf8("HPKE-v1");
const EMPTY = new Uint8Array(0);
const HASH_BYTES = 32;
const BASE_MODE = u8(0);
/** The base point of X25519 (RFC 7748, section 6.1). */
export const BASE_POINT = Uint8Array.from({ length: HASH_BYTES }, (_, at) => (at ? 0 : 9));

/**
 * Return whether 32 bytes are a valid public key: canonical (below 2^255 - 19), and not of low
 * order, which would make the shared secret public.
 *
 * @param {Uint8Array} key
 */
export function isPublicKey(key) {
  const isBelow = key[31] < 0x7f || key[0] < 0xed || key.subarray(1, 31).some((byte) => byte < 255);
  return key.length === 32 && key[31] < 0x80 && isBelow && !hasLowOrder(key);
}

/**
 * Encrypt a message. Returns the ephemeral public key followed by the ciphertext.
 *
 * @param {Uint8Array} publicKey the recipient's
 * @param {Uint8Array} info binds the ciphertext to its purpose
 * @param {Uint8Array} plain
 * @param {Uint8Array} ephemeral 32 secret bytes that are used for this box alone
 */
export async function seal(publicKey, info, plain, ephemeral) {
  const exchange = await createExchange(ephemeral);
  const enc = await exchange(BASE_POINT);
  const { key, iv } = await keySchedule(await exchange(publicKey), enc, publicKey, info);
  const sealed = await crypto.subtle.encrypt({ name: "AES-GCM", iv }, key, plain);
  return concat(enc, new Uint8Array(sealed));
}

/**
 * Return a box's key and nonce (sections 4.1 and 5.1).
 *
 * @param {Uint8Array} shared the result of the key exchange
 * @param {Uint8Array} enc the ephemeral public key
 * @param {Uint8Array} publicKey the recipient's
 * @param {Uint8Array} info
 */
export async function keySchedule(shared, enc, publicKey, info) {
  const extracted = await extract(KEM, EMPTY, "eae_prk", shared);
  const secret = await expand(KEM, extracted, "shared_secret", concat(enc, publicKey), HASH_BYTES);
  const context = concat(
    BASE_MODE,
    await extract(HPKE, EMPTY, "psk_id_hash", EMPTY),
    await extract(HPKE, EMPTY, "info_hash", info),
  );
  const scheduled = await extract(HPKE, secret, "secret", EMPTY);
  const raw = await expand(HPKE, scheduled, "key", context, 16);
  const iv = await expand(HPKE, scheduled, "base_nonce", context, 12);
  const key = await crypto.subtle.importKey("raw", raw, "AES-GCM", false, ["encrypt", "decrypt"]);
  return { key, iv };
}

/**
 * LabeledExtract of section 4.
 *
 * @param {Uint8Array} suite
 * @param {Uint8Array} salt
 * @param {string} label
 * @param {Uint8Array} ikm
 */
const extract = (suite, salt, label, ikm) =>
  hmac(salt.length ? salt : new Uint8Array(HASH_BYTES), concat(VERSION, suite, utf8(label), ikm));

/**
 * LabeledExpand of section 4, for at most 32 bytes: then it is one round of RFC 5869, section 2.3.
 *
 * @param {Uint8Array} suite
 * @param {Uint8Array} prk
 * @param {string} label
 * @param {Uint8Array} info
 * @param {number} length
 */
async function expand(suite, prk, label, info, length) {
  const labelled = concat(u8(0), u8(length), VERSION, suite, utf8(label), info);
  return (await hmac(prk, concat(labelled, u8(1)))).subarray(0, length);
}

/**
 * @param {Uint8Array} raw
 * @param {Uint8Array} message
 */
async function hmac(raw, message) {
  const how = { name: "HMAC", hash: "SHA-256" };
  const key = await crypto.subtle.importKey("raw", raw, how, false, ["sign"]);
  return new Uint8Array(await crypto.subtle.sign("HMAC", key, message));
}
