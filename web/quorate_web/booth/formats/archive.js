// @ts-check
/**
 * The record as one file: a tar archive (POSIX ustar). Its files are trusted only as far
 * as signatures cover them.
 */

import { digest } from "../crypto/encoding.js";
import { CodedError } from "../errors.js";
import { utf8 } from "./bytes.js";
import { encode } from "./canonical_json.js";

const BLOCK = 512;
const PADDED_TO = 10240;
const NEWLINE = 10;
const NAME = /^[a-z0-9-]+(\/[a-z0-9-]+)?\.(json|jsonl|list|hashes)$/;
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

/** @param {number} size @param {number} unit */
const roundUp = (size, unit) => Math.ceil(size / unit) * unit;

/** Return the name of a layer's files, without the ending. @param {number} layer @param {number} weight */
export const layerName = (layer, weight) => `layer-${layer}/weight-${weight}`;

/** @param {string} name @param {number} size */
function header(name, size) {
  const block = new Uint8Array(BLOCK);
  const fields = {
    0: name,
    100: "0000644",
    108: "0000000",
    116: "0000000",
    124: size.toString(8).padStart(11, "0"),
    136: "00000000000",
    148: " ".repeat(8),
    156: "0",
    257: "ustar",
    263: "00",
  };
  for (const [offset, text] of Object.entries(fields)) block.set(utf8(text), Number(offset));
  const checksum = block.reduce((sum, byte) => sum + byte, 0);
  block.set(utf8(`${checksum.toString(8).padStart(6, "0")}\0`), 148);
  return block;
}

/**
 * Return the one valid encoding of an archive, with its table of contents.
 *
 * @param {Uint8Array} e
 * @param {[string, Uint8Array][]} files all the others, in order
 */
export async function writeArchive(e, files) {
  const listed = await Promise.all(
    files.map(async ([name, bytes]) => ({ name, sha256: await digest(bytes), size: bytes.length })),
  );
  /** @type {[string, Uint8Array][]} */
  const all = [["record.json", encode({ election: e, files: listed, version: 1 })], ...files];
  const size = all.reduce((sum, [, bytes]) => sum + BLOCK + roundUp(bytes.length, BLOCK), 0);
  const archive = new Uint8Array(roundUp(size + 2 * BLOCK, PADDED_TO));
  let at = 0;
  for (const [name, bytes] of all) {
    archive.set(header(name, bytes.length), at);
    archive.set(bytes, at + BLOCK);
    at += BLOCK + roundUp(bytes.length, BLOCK);
  }
  return archive;
}
