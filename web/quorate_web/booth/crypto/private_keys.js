// @ts-check
/**
 * Private keys of Ed25519 and X25519 from 32 secret bytes.
 *
 * Browsers take them as PKCS#8 only (RFC 8410), which is a fixed prefix and the bytes. They are
 * never given as JWK: one browser takes a JWK whose public half belongs to another key.
 */

import { concat, fromHex } from "../formats/bytes.js";

const PKCS8_PREFIX = {
  Ed25519: fromHex("302e020100300506032b657004220420"),
  X25519: fromHex("302e020100300506032b656e04220420"),
};
const SEED_BYTES = 32;

/**
 * @param {keyof typeof BEGINNING} kind
 * @param {Uint8Array} seed
 * @param {boolean} isExtractable
 * @param {KeyUsage[]} usages
 */
export function importPrivateKey(kind, seed, isExtractable, usages) {
  // One browser takes 31 bytes, too, and makes some key of them.
  if (seed.length !== SEED_BYTES) throw new RangeError("a private key has 32 bytes");
  const written = concat(PKCS8_PREFIX[kind], seed);
  return crypto.subtle.importKey("pkcs8", written, kind, isExtractable, usages);
}
