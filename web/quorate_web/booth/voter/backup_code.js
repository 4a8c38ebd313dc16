// @ts-check
/**
 * The backup code: a ballot's seed and vote as letters to write down or put into a QR code.
 *
 * The seed and the vote's JSON are written in half bytes, then regrouped into five bits a letter of
 * the codes' alphabet. The last four letters are a checksum of the sealed ballot, which detects
 * typos and another voter's code.
 */

import { digest, tag } from "../crypto/encoding.js";
import { CodedError } from "../errors.js";
import { concat, regroupBits } from "../formats/bytes.js";
import { ALPHABET, normalizeCode } from "./codes.js";

const JSON_LETTERS = "0123456789,[]-";
const END = 15;
const SEED_HALVES = 64;
const CHECK = 4;

/**
 * Return the backup code, in groups of five letters. Throws RangeError for a vote with a written name.
 *
 * @param {Uint8Array} seed
 * @param {unknown[]} vote
 * @param {Uint8Array} cast the sealed ballot
 */
export async function writeBackupCode(seed, vote, cast) {
  const parsed = Array.from(JSON.stringify(vote), (letter) => JSON_LETTERS.indexOf(letter));
  if (parsed.includes(-1)) throw new RangeError("a backup code cannot hold a written name; use the ballot file");
  const values = regroupBits([...regroupBits(seed, 8, 4), ...parsed, END], 4, 5);
  const letters = values.map((value) => ALPHABET[value]).join("");
  return (letters + (await checksum(cast))).replace(/(.{5})(?=.)/g, "$1-");
}

/**
 * Parse a backup code. Throws CodedError if it is malformed. `matchesBackupCode` checks its checksum.
 *
 * @param {string} text
 * @returns {{seed: Uint8Array, vote: unknown[]}}
 */
export function readBackupCode(text) {
  const letters = normalizeCode(text).slice(0, -CHECK);
  const values = Array.from(letters, (letter) => ALPHABET.indexOf(letter));
  if (values.includes(-1)) throw new CodedError("slip-wrong");
  const halves = regroupBits(values, 5, 4);
  const parsed = halves.slice(SEED_HALVES).map((value) => JSON_LETTERS[value] ?? ""); // "": the end
  try {
    const vote = JSON.parse(parsed.join(""));
    if (Array.isArray(vote)) {
      return { seed: Uint8Array.from(regroupBits(halves.slice(0, SEED_HALVES), 4, 8)), vote };
    }
  } catch {
    // Reported below.
  }
  throw new CodedError("slip-wrong");
}

/**
 * Return whether a backup code is that of a sealed ballot.
 *
 * @param {string} text
 * @param {Uint8Array} cast
 */
export const matchesBackupCode = async (text, cast) => normalizeCode(text).endsWith(await checksum(cast));

/** @param {Uint8Array} cast */
async function checksum(cast) {
  const hash = await digest(concat(tag("ballot-slip"), await digest(cast)));
  return Array.from(hash.subarray(0, CHECK), (byte) => ALPHABET[byte >> 3]).join("");
}
