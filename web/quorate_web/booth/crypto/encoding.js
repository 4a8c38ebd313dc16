// @ts-check
/** Encodings of signed data: domain separation tags, integers, strings and hashes. */

import { concat, utf8 } from "../formats/bytes.js";

/**
 * Return the domain separation tag of a purpose.
 *
 * @param {string} purpose
 */
export const tag = (purpose) => utf8(`quorate/${purpose}/1\0`);

/** @param {number} number */
export const u8 = (number) => Uint8Array.of(number);

/** @param {number} number */
export function u32(number) {
  const bytes = new Uint8Array(4);
  new DataView(bytes.buffer).setUint32(0, number);
  return bytes;
}

/** @param {number | bigint} number of which the lowest 64 bits are written */
export function u64(number) {
  const bytes = new Uint8Array(8);
  new DataView(bytes.buffer).setBigUint64(0, BigInt(number));
  return bytes;
}

/**
 * Return a text, with its length in bytes before it.
 *
 * @param {string} string
 */
export function text(string) {
  const encoded = utf8(string);
  return concat(u32(encoded.length), encoded);
}

/**
 * Return the SHA-256.
 *
 * @param {Uint8Array} bytes
 */
export const digest = async (bytes) =>
  new Uint8Array(await crypto.subtle.digest("SHA-256", bytes));

/**
 * Derive 32 secret bytes from a seed with HKDF-SHA-256 (RFC 5869).
 *
 * @param {Uint8Array} seed
 * @param {Uint8Array} salt
 * @param {Uint8Array} info
 */
export async function derive(seed, salt, info) {
  const key = await crypto.subtle.importKey("raw", seed, "HKDF", false, ["deriveBits"]);
  const how = { name: "HKDF", hash: "SHA-256", salt, info };
  return new Uint8Array(await crypto.subtle.deriveBits(how, key, 256));
}
