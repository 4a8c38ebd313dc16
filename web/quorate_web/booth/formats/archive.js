// @ts-check
/**
 * The record as one file: a tar archive (POSIX ustar). Its files are trusted only as far
 * as signatures cover them.
 */

import { CodedError } from "../errors.js";

const BLOCK = 512;
const NEWLINE = 10;
const NAME = /^[a-z0-9-]+(\/[a-z0-9-]+)?\.(json|jsonl|list)$/;
const OCTAL = /^[0-7]{11}$/;

/**
 * Return a record's files by their names. Throws CodedError if the archive is invalid or truncated.
 *
 * @param {Uint8Array} archive
 * @returns {Map<string, Uint8Array>}
 */
export function readRecord(archive) {
  /** @type {Map<string, Uint8Array>} */
  const files = new Map();
  let at = 0;
  while (at < archive.length && archive[at] !== 0) {
    const name = field(archive, at, 100);
    const size = field(archive, at + 124, 12);
    const from = at + BLOCK;
    const to = from + Number.parseInt(size, 8);
    const isFile = NAME.test(name) && OCTAL.test(size) && field(archive, at + 257, 6) === "ustar";
    if (!isFile || to > archive.length || files.has(name)) throw new CodedError("record-unreadable");
    files.set(name, archive.subarray(from, to));
    at = from + Math.ceil((to - from) / BLOCK) * BLOCK;
  }
  if (!files.size || at + 2 * BLOCK > archive.length) throw new CodedError("record-unreadable");
  return files;
}

/**
 * Return the entries of a `.jsonl` file. Throws CodedError if the last one has no end.
 *
 * @param {Uint8Array} file
 */
export function linesOf(file) {
  /** @type {Uint8Array[]} */
  const lines = [];
  for (let from = 0; from < file.length; ) {
    const end = file.indexOf(NEWLINE, from);
    if (end < 0) throw new CodedError("record-unreadable");
    lines.push(file.subarray(from, end));
    from = end + 1;
  }
  return lines;
}

/**
 * Return the entries of a list's file. Throws CodedError if it does not come out even.
 *
 * @param {Uint8Array} file
 * @param {number} length of each
 */
export function entriesOf(file, length) {
  if (file.length % length) throw new CodedError("record-unreadable");
  const count = file.length / length;
  return Array.from({ length: count }, (_, at) => file.subarray(at * length, (at + 1) * length));
}

/**
 * Return a text that ends with a zero byte, or with its field.
 *
 * @param {Uint8Array} archive
 * @param {number} from
 * @param {number} length
 */
function field(archive, from, length) {
  const bytes = archive.subarray(from, from + length);
  const end = bytes.indexOf(0);
  return String.fromCharCode(...(end < 0 ? bytes : bytes.subarray(0, end)));
}
