// @ts-check
/** The board: every ballot that was cast, signed by a majority of the nodes when voting closed. */

import { isSigned } from "../crypto/ed25519.js";
import { digest } from "../crypto/encoding.js";
import { CodedError } from "../errors.js";
import { fromBase64, fromUtf8 } from "../formats/bytes.js";
import { rollFile } from "../formats/definition.js";
import { object } from "../formats/schema.js";
import { signedBy } from "../formats/signatures.js";
import * as messages from "../formats/signed_messages.js";
import { head } from "./reader.js";

const ROW = new RegExp(
  '^\\{"ballot":"([\\w-]+)","key":"([\\w-]{43})","number":([1-9]\\d{0,15}),' +
    '"signature":"([\\w-]{86})","weight":([1-9]\\d{0,15})\\}$',
);
const fields = object({ actions: head, ballots: head, roll: head, signatures: signedBy("node") });

/** @typedef {{ballot: Uint8Array, key: Uint8Array, number: number, signature: Uint8Array, weight: number}} Row */

/**
 * `message`: the bytes that `signers` signed; `weights`: the weights whose ballots are opened, ascending;
 * `actions`: the length of the audit log that they signed.
 *
 * @typedef {{actions: number, rows: Row[], message: Uint8Array, signers: string[], weights: number[]}} Board
 */

/**
 * Read the board; null if there is none yet, or if it differs from the signed one.
 *
 * @param {import("./reader.js").RecordReader} reader
 * @returns {Promise<Board | null>}
 */
export async function readBoard(reader) {
  const { definition, files } = reader;
  const roll = reader.rows(rollFile(definition));
  if (!files.has("board.json")) {
    await reader.matchesPrefix(rollFile(definition), roll, definition.roll);
    return null;
  }
  const parsed = reader.json("board.json", fields);
  const written = reader.rows("board.jsonl");
  if (!parsed) return null;
  reader.beginStep("board");
  reader.expect(parsed.ballots.count);
  const message = messages.board(definition.e, parsed);
  const signers = await reader.majority("board.json", parsed.signatures, message);
  const whole = [
    await reader.matches("board.jsonl", written, parsed.ballots),
    await reader.matches(rollFile(definition), roll, parsed.roll),
    await reader.matchesPrefix("actions.jsonl", reader.rows("actions.jsonl"), parsed.actions),
  ];
  const rows = reader.read("board.jsonl", () => written.map(rowOf));
  if (!signers || !rows || whole.includes(false)) return null;
  return { actions: parsed.actions.count, rows, message, signers, weights: weightsOf(rows, definition) };
}

/**
 * Return the ballots of one weight, in the rows' order.
 *
 * @param {Board} board
 * @param {number} weight
 */
export const castWith = (board, weight) =>
  board.rows.filter((row) => row.weight === weight).map((row) => row.ballot);

/**
 * Return whether a row's key has signed its ballot.
 *
 * @param {import("../formats/definition.js").Definition} definition
 * @param {Row} row
 */
export const isSignedByVoter = async ({ e }, { ballot, key, signature }) =>
  isSigned(key, messages.ballot(e, key, await digest(ballot)), signature);

/**
 * Parse a row. There is one for each voter, so a regular expression does it.
 *
 * @param {Uint8Array} written
 * @returns {Row}
 */
function rowOf(written) {
  const found = ROW.exec(fromUtf8(written));
  if (!found) throw new CodedError("record-unreadable");
  const [, ballot, key, number, signature, weight] = found;
  return { ballot: fromBase64(ballot), key: fromBase64(key), number: Number(number), signature: fromBase64(signature), weight: Number(weight) };
}

/**
 * Return the weights that are opened: with fewer ballots than the definition asks for, they may
 * have to stay sealed.
 *
 * @param {Row[]} rows
 * @param {import("../formats/definition.js").Definition} definition
 */
function weightsOf(rows, { small, min_cast: minimum }) {
  /** @type {Map<number, number>} */
  const counts = new Map();
  for (const { weight } of rows) counts.set(weight, (counts.get(weight) ?? 0) + 1);
  const opened = [...counts].filter(([, count]) => small === "accept" || count >= minimum);
  return opened.map(([weight]) => weight).sort((left, right) => left - right);
}
