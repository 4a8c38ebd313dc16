// @ts-check
/** Paper marks against the electorate and the board. See `quorate_record.audit.paper`. */

import { CodedError } from "../errors.js";
import { fromUtf8, toBase64 } from "../formats/bytes.js";
import { fromJson } from "../formats/canonical_json.js";
import { data, integer, object } from "../formats/schema.js";

const FEW_ONLINE = 5;
export const markFields = { key: data(32), number: integer(1) };

/** The key of each marked number. @typedef {Map<number, Uint8Array>} Marks */
/** @typedef {import("./board.js").Board} Board */
/**
 * `exposed`: the online ballots that are opened with papers, and with too few others to hide among.
 * The last three are 0 before the board.
 *
 * @typedef {{marks: number, lateMarks: number, ballots: number, missing: number, exposed: number}} PaperReport
 */

/**
 * Return the marks in the part of the log that the board covers. `actions.js` checks their rows.
 *
 * @param {import("./reader.js").RecordReader} reader
 * @param {Board | null} board
 * @returns {Marks}
 */
export function readMarks(reader, board) {
  const { e, paper } = reader.definition;
  const marks = new Map();
  for (const row of paper ? reader.rows("actions.jsonl").slice(0, board?.actions) : []) {
    try {
      if (!fromUtf8(row).endsWith('"what":"paper"}')) continue;
      const { election, key, number } = object({ ...markFields, election: data(32) })(/** @type {any} */ (fromJson(row)).object, "paper");
      if (toBase64(election) === toBase64(e) && !marks.has(number)) marks.set(number, key);
    } catch (error) {
      if (!(error instanceof CodedError)) throw error;
    }
  }
  return marks;
}

/**
 * Return whether each mark names an entitled number without own keys, and has a new key, and
 * whether `paper-done` states the board's number of papers.
 *
 * @param {Marks} marks
 * @param {Pick<import("./election.js").Audited, "board" | "electorate" | "history">} audited with a board
 * @param {Set<string>} keys all those of the electorate
 */
export const areMarksValid = (marks, { board, electorate, history }, keys) =>
  [...marks].every(([number, key]) => electorate.has(number) && !electorate.get(number)?.hasOwnKeys && !keys.has(toBase64(key))) &&
  [null, (board?.rows ?? []).filter(({ number }) => marks.has(number)).length].includes(history.papers);

/**
 * @param {import("../formats/definition.js").Definition} definition
 * @param {Board | null} board
 * @param {import("./actions.js").History} history
 * @returns {PaperReport}
 */
export function paperReport({ min_cast }, board, { lateMarks, marks }) {
  const papers = board?.rows.filter(({ number }) => marks.has(number)) ?? [];
  const online = new Map(papers.map(({ weight }) => [weight, 0]));
  for (const { number, weight } of board?.rows ?? []) {
    if (online.has(weight) && !marks.has(number)) online.set(weight, (online.get(weight) ?? 0) + 1);
  }
  const few = [...online].filter(([weight, count]) => board?.weights.includes(weight) && count < Math.max(FEW_ONLINE, min_cast));
  const exposed = few.reduce((sum, [, count]) => sum + count, 0);
  return { marks: marks.size, lateMarks, ballots: papers.length, missing: board ? marks.size - papers.length : 0, exposed };
}
