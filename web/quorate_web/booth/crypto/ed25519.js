// @ts-check
/**
 * Ed25519 (RFC 8032), as every reader of a record checks it: without cofactor, and neither the key
 * nor the signature's point is one of the 14 encodings of small order, for which anybody can sign.
 * Browsers do the first; for the second they differ, so it is a list.
 */

import { concat, fromBase64, toHex } from "../formats/bytes.js";
import { importPrivateKey } from "./private_keys.js";

const KEY_BYTES = 32;
const SIGNATURE_BYTES = 64;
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
 * A signer, whose private key cannot be exported from the browser.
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
  // Only an extractable key reveals its public half, so the signing key is imported separately.
  const open = await importPrivateKey("Ed25519", seed, true, ["sign"]);
  const { x } = await crypto.subtle.exportKey("jwk", open);
  const key = await importPrivateKey("Ed25519", seed, false, ["sign"]);
  return Object.freeze({
    publicKey: fromBase64(x ?? ""),
    sign: async (/** @type {Uint8Array} */ message) =>
      new Uint8Array(await crypto.subtle.sign("Ed25519", key, message)),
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
  let imported;
  try {
    imported = await crypto.subtle.importKey("raw", key, "Ed25519", false, ["verify"]);
  } catch (error) {
    // Some browsers refuse a key that is not on the curve. Such a key verifies nothing.
    if (error instanceof DOMException && error.name === "DataError") return false;
    throw error;
  }
  return crypto.subtle.verify("Ed25519", imported, signature, message);
}
