// @ts-check
/**
 * Strict parsing of JSON: exactly the specified fields, each of its type.
 *
 * A schema is a function that takes a JSON value and its path, and returns the value with its bytes
 * decoded. For anything else it throws a CodedError that names the path.
 */

import { CodedError } from "../errors.js";
import { fromBase64, utf8 } from "./bytes.js";

/**
 * @template T
 * @typedef {(value: unknown, where: string) => T} Schema
 */

/**
 * Return the error to throw for a field.
 *
 * @param {string} where
 * @param {string} reason in English words that follow it
 */
export const fieldError = (where, reason) => new CodedError("member-wrong", { where, reason });

/**
 * @param {number} [minimum]
 * @param {number} [maximum]
 * @returns {Schema<number>}
 */
export const integer =
  (minimum = 0, maximum = Number.MAX_SAFE_INTEGER) =>
  (value, where) => {
    if (typeof value === "number" && Number.isInteger(value) && minimum <= value && value <= maximum) {
      return value;
    }
    throw fieldError(where, `must be a whole number from ${minimum} to ${maximum}`);
  };

/**
 * @param {number} maximum bytes
 * @param {number} [minimum]
 * @returns {Schema<string>}
 */
export const text =
  (maximum, minimum = 0) =>
  (value, where) => {
    if (typeof value !== "string") throw fieldError(where, "must be a text");
    const size = utf8(value).length;
    if (size >= minimum && size <= maximum) return value;
    throw fieldError(where, `has ${size} bytes, not ${minimum} to ${maximum}`);
  };

/**
 * Bytes, of an exact length if one is given.
 *
 * @param {number} [length]
 * @returns {Schema<Uint8Array>}
 */
export const data = (length) => (value, where) => {
  if (typeof value !== "string") throw fieldError(where, "must be bytes in base64url");
  const bytes = fromBase64(value);
  if (length === undefined || bytes.length === length) return bytes;
  throw fieldError(where, `must have ${length} bytes, not ${bytes.length}`);
};

/** @type {Schema<boolean>} */
export const flag = (value, where) => {
  if (typeof value === "boolean") return value;
  throw fieldError(where, "must be true or false");
};

/**
 * One of some values, as they are written.
 *
 * @template {string | number} T
 * @param {...T} values
 * @returns {Schema<T>}
 */
export const oneOf =
  (...values) =>
  (value, where) => {
    const found = values.find((each) => each === value);
    if (found !== undefined) return found;
    throw fieldError(where, `must be ${values.join(" or ")}`);
  };

/**
 * @template T
 * @param {Schema<T>} each
 * @param {number} [minimum] number of entries
 * @param {number} [maximum]
 * @returns {Schema<T[]>}
 */
export const list =
  (each, minimum = 0, maximum = Number.MAX_SAFE_INTEGER) =>
  (value, where) => {
    if (!Array.isArray(value)) throw fieldError(where, "must be a list");
    if (value.length >= minimum && value.length <= maximum) {
      return value.map((entry, at) => each(entry, `${where}[${at}]`));
    }
    throw fieldError(where, `has ${value.length} entries, not ${minimum} to ${maximum}`);
  };

/**
 * An object with these fields and no others. `optional`: those that may be missing.
 *
 * @template {Record<string, Schema<any>>} M
 * @template {Record<string, Schema<any>>} [O={}]
 * @param {M} fields
 * @param {O} [optional]
 * @returns {Schema<{[K in keyof M]: ReturnType<M[K]>} & {[K in keyof O]?: ReturnType<O[K]>}>}
 */
export const object = (fields, optional) => (value, where) => {
  if (typeof value !== "object" || value === null || Array.isArray(value)) {
    throw fieldError(where, "must be an object");
  }
  const known = new Map(Object.entries({ ...fields, ...optional }));
  const absent = Object.keys(fields).find((name) => !Object.hasOwn(value, name));
  if (absent !== undefined) throw fieldError(`${where}.${absent}`, "is missing");
  const read = Object.entries(value).map(([name, each]) => {
    const schema = known.get(name);
    if (!schema) throw fieldError(`${where}.${name}`, "is no member of this object");
    return [name, schema(each, `${where}.${name}`)];
  });
  return Object.fromEntries(read);
};

/**
 * An object whose fields all have one shape, whatever their names. It is read as a Map.
 *
 * @template T
 * @param {Schema<T>} each
 * @returns {Schema<Map<string, T>>}
 */
export const table = (each) => (value, where) => {
  if (typeof value !== "object" || value === null || Array.isArray(value)) {
    throw fieldError(where, "must be an object");
  }
  return new Map(Object.entries(value).map(([name, one]) => [name, each(one, `${where}.${name}`)]));
};

/**
 * A text that matches a pattern.
 *
 * @param {RegExp} pattern
 * @param {number} maximum bytes
 * @returns {Schema<string>}
 */
export const matching = (pattern, maximum) => (value, where) => {
  if (pattern.test(text(maximum, 1)(value, where))) return /** @type {string} */ (value);
  throw fieldError(where, "has the wrong form");
};

/** Whatever JSON had. @type {Schema<any>} */
export const anything = (value) => value;
