// @ts-check
/** Writing the one valid encoding of a record or an opening: "Archive" in the format's specification. */

import { digest } from "../../booth/crypto/encoding.js";
import { utf8 } from "../../booth/formats/bytes.js";
import { encode } from "./files.js";

const BLOCK = 512;
const PADDED_TO = 10240;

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
 * Return an archive with its table of contents.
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
