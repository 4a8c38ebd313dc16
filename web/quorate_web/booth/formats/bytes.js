// @ts-check
/** Byte helpers and canonical text encodings. */

import { CodedError } from "../errors.js";

const LETTERS = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
const VALUES = new Uint8Array(128).fill(255);
for (let value = 0; value < 64; value++) VALUES[LETTERS.charCodeAt(value)] = value;

const encoder = new TextEncoder();
const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/** @param {string} text */
export const utf8 = (text) => encoder.encode(text);

/**
 * Decode UTF-8. Throws CodedError if it is invalid.
 *
 * @param {Uint8Array} bytes
 */
export function fromUtf8(bytes) {
  try {
    return decoder.decode(bytes);
  } catch {
    throw new CodedError("json-written");
  }
}

/** @param {Uint8Array} bytes */
export const toHex = (bytes) =>
  Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");

/** @param {string} digits */
export const fromHex = (digits) =>
  Uint8Array.from(digits.match(/../g) ?? [], (pair) => Number.parseInt(pair, 16));

/**
 * Return bytes as they stand in JSON: base64url without padding (RFC 4648, section 5).
 *
 * @param {Uint8Array} bytes
 */
export function toBase64(bytes) {
  let text = "";
  for (let at = 0; at < bytes.length; at += 3) {
    const three = (bytes[at] << 16) | ((bytes[at + 1] ?? 0) << 8) | (bytes[at + 2] ?? 0);
    text += LETTERS[three >> 18] + LETTERS[(three >> 12) & 63];
    if (at + 1 < bytes.length) text += LETTERS[(three >> 6) & 63];
    if (at + 2 < bytes.length) text += LETTERS[three & 63];
  }
  return text;
}

/**
 * Decode canonical base64url. Throws CodedError for anything else. Browsers' decoders accept nonzero
 * padding bits, which would give one value several encodings.
 *
 * @param {string} text
 */
export function fromBase64(text) {
  const bytes = new Uint8Array(Math.floor((text.length * 3) / 4));
  let bits = 0;
  let held = 0;
  let length = 0;
  for (let at = 0; at < text.length; at++) {
    const value = VALUES[text.charCodeAt(at)] ?? 255;
    if (value === 255) throw new CodedError("bytes-written");
    held = ((held << 6) | value) & 0xffff;
    bits += 6;
    if (bits >= 8) bytes[length++] = held >> (bits -= 8);
  }
  if (bits === 6 || held & ((1 << bits) - 1)) throw new CodedError("bytes-written");
  return bytes;
}

/**
 * Regroup numbers of `from` bits into numbers of `to` bits. Leftover bits are dropped.
 *
 * @param {Iterable<number>} numbers
 * @param {number} from
 * @param {number} to
 */
export function regroupBits(numbers, from, to) {
  const bits = Array.from(numbers, (each) => each.toString(2).padStart(from, "0")).join("");
  const groups = bits.match(new RegExp(`.{${to}}`, "g")) ?? [];
  return groups.map((group) => Number.parseInt(group, 2));
}

/** @param {...Uint8Array} parts */
export function concat(...parts) {
  const whole = new Uint8Array(parts.reduce((length, part) => length + part.length, 0));
  let at = 0;
  for (const part of parts) {
    whole.set(part, at);
    at += part.length;
  }
  return whole;
}

/**
 * @param {Uint8Array} left
 * @param {Uint8Array} right
 */
export const equal = (left, right) => left.length === right.length && compare(left, right) === 0;

/**
 * Return less than 0 if `left` comes first, more if `right` does, 0 if they are the same.
 *
 * @param {Uint8Array} left
 * @param {Uint8Array} right
 */
export function compare(left, right) {
  const shorter = Math.min(left.length, right.length);
  for (let at = 0; at < shorter; at++) if (left[at] !== right[at]) return left[at] - right[at];
  return left.length - right.length;
}

/** Return whether byte strings ascend strictly. @param {Uint8Array[]} items */
export const isAscending = (items) =>
  items.every((item, at) => at === 0 || compare(items[at - 1], item) < 0);
