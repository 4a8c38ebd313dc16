// @ts-check
/**
 * Candidates' photos and long statements.
 *
 * Rule 1. A file is shown only if it has the hash that the definition names.
 * Rule 2. All files are fetched at once, in the definition's order. So the server learns neither the
 * voter's order nor whose statement they read.
 */

import { digest } from "../crypto/encoding.js";
import { toHex } from "../formats/bytes.js";
import { download } from "./http.js";

/** By hash, a file's content, or null if no server has it. @typedef {Map<string, Promise<Uint8Array | null>>} Files */

const PHOTO_TYPES = Object.entries({
  "image/jpeg": /^ffd8ff/,
  "image/png": /^89504e470d0a1a0a/,
  "image/webp": /^52494646.{8}57454250/,
});

/**
 * Start fetching the files of some questions.
 *
 * @param {import("../formats/questions.js").Question[]} questions
 * @returns {Files}
 */
export function fetchAttachments(questions) {
  const details = questions.flatMap((question) => [...(question.details?.values() ?? [])]);
  const hashes = new Set(details.flatMap((each) => [each.photo ?? [], each.statement_file ?? []].flat()));
  return new Map([...hashes].map((hash) => [hash, verified(hash)]));
}

/** @param {string} hash */
const verified = (hash) =>
  download(`/attachments/${hash}`, {}, async (bytes) => toHex(await digest(bytes)) === hash).catch(() => null);

/** Return an address for a photo, or "" for any other file. @param {Uint8Array} bytes */
export function photoUrl(bytes) {
  const [type] = PHOTO_TYPES.find(([, magic]) => magic.test(toHex(bytes.subarray(0, 12)))) ?? [];
  return type ? URL.createObjectURL(new Blob([/** @type {BlobPart} */ (bytes)], { type })) : "";
}
