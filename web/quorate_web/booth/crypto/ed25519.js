// @ts-check
/**
 * Ed25519 (RFC 8032), as every reader of a record checks it: without cofactor, and neither the key
 * nor the signature's point is one of the 14 encodings of small order, for which anybody can sign.
 * Browsers do the first; for the second they differ, so it is a list.
 */

import { concat, toHex } from "../formats/bytes.js";
import { sign, signingPublicKey, verify } from "./curves.js";

const KEY_BYTES = 32;
const SIGNATURE_BYTES = 64;
const GROUP_ORDER = "1000000000000000000000000000000014def9dea2f79cd65812631a5cf5d3ed"; // big-endian
const SMALL_ORDER = new Set([
  // y, little-endian, without the sign of x: both signs count.
  "0000000000000000000000000000000000000000000000000000000000000000",
  "0100000000000000000000000000000000000000000000000000000000000000",
  "26e8958fc2b227b045c3f489f2ef98f0d5dfac05d3c63339b13802886d53fc05",
  "c7176a703d4dd84fba3c0b760d10670f2a2053fa2c39ccc64ec7fd7792ac037a",
  "ecffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
  "edffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
  "eeffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
]);

/**
 * A signer, which does not hand out its private key.
 *
 * @typedef {{publicKey: Uint8Array, sign: (message: Uint8Array) => Promise<Uint8Array>}} Signer
 */

/**
 * Return a signer for the key of a seed (32 bytes).
 *
 * @param {Uint8Array} seed
 * @returns {Promise<Signer>}
 */
export async function createSigner(seed) {
  return Object.freeze({
    publicKey: await signingPublicKey(seed),
    sign: (/** @type {Uint8Array} */ message) => sign(seed, message),
  });
}

/**
 * Return whether anybody can sign for a key, however it is written.
 *
 * @param {Uint8Array} key
 */
export function hasSmallOrder(key) {
  const unsigned = concat(key.subarray(0, KEY_BYTES - 1), Uint8Array.of(key[KEY_BYTES - 1] & 0x7f));
  return SMALL_ORDER.has(toHex(unsigned));
}

/**
 * Return whether a key has signed a message.
 *
 * @param {Uint8Array} key
 * @param {Uint8Array} message
 * @param {Uint8Array} signature
 */
export async function isSigned(key, message, signature) {
  if (key.length !== KEY_BYTES || signature.length !== SIGNATURE_BYTES) return false;
  if (hasSmallOrder(key) || hasSmallOrder(signature)) return false;
  // Section 5.1.7 wants the scalar below the group's order. TweetNaCl does not check that.
  if (toHex(signature.slice(KEY_BYTES).reverse()) >= GROUP_ORDER) return false;
  return verify(key, message, signature);
}
