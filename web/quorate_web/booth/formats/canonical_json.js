// @ts-check
/**
 * Canonical JSON (RFC 8785): signed or hashed data has exactly one encoding.
 *
 * Rule 1: there is no null, no fraction, and no integer of 2**53 or more.
 * Rule 2: a reader takes only the bytes that a writer makes.
 */

import { CodedError } from "../errors.js";
import { equal, fromUtf8, toBase64, utf8 } from "./bytes.js";

const DEPTH = 16; // of lists and objects in one another
const LONE_SURROGATE = /\p{Surrogate}/u;

/**
 * Return canonical JSON. Throws CodedError for a value that has none.
 *
 * @param {unknown} value
 */
export const toJson = (value) => utf8(written(value, 0));

/**
 * Parse canonical JSON. Throws CodedError for any other bytes.
 *
 * @param {Uint8Array} bytes
 * @returns {unknown}
 */
export function fromJson(bytes) {
  let value;
  try {
    value = JSON.parse(fromUtf8(bytes));
  } catch {
    throw new CodedError("json-written");
  }
  if (!equal(toJson(value), bytes)) throw new CodedError("json-written");
  return value;
}

/**
 * @param {unknown} value
 * @param {number} depth
 * @returns {string}
 */
function written(value, depth) {
  if (typeof value === "string" && !LONE_SURROGATE.test(value)) return JSON.stringify(value);
  if (typeof value === "boolean" || Number.isSafeInteger(value)) return JSON.stringify(value);
  const isNested = typeof value === "object" && value !== null && depth < DEPTH;
  if (!isNested) throw new CodedError("json-written");
  if (Array.isArray(value)) return `[${value.map((each) => written(each, depth + 1)).join(",")}]`;
  // Names are sorted by their UTF-16 units, as JavaScript does by itself.
  const fields = Object.entries(value).sort(([left], [right]) => (left < right ? -1 : 1));
  const listed = fields.map(([name, each]) => `${written(name, 0)}:${written(each, depth + 1)}`);
  return `{${listed.join(",")}}`;
}

/**
 * Return a value with its bytes in base64url.
 *
 * @param {any} value
 * @returns {unknown}
 */
function encoded(value) {
  if (value instanceof Uint8Array) return toBase64(value);
  if (Array.isArray(value)) return value.map(encoded);
  if (typeof value !== "object") return value;
  return Object.fromEntries(Object.entries(value).map(([key, each]) => [key, encoded(each)]));
}

/** Return canonical JSON of a value that may contain bytes. @param {unknown} value */
export const encode = (value) => toJson(encoded(value));
