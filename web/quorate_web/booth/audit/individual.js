// @ts-check
/**
 * Individual verification: finding a voter's key, their ballot on the board and in each list, and
 * their vote.
 *
 * The search runs locally on the whole record, so no server learns which ballot is the voter's. The
 * number comes from the letter, which exposes a file made with somebody else's key.
 */

import { CodedError } from "../errors.js";
import { equal, fromUtf8, toBase64 } from "../formats/bytes.js";
import { fromJson, toJson } from "../formats/canonical_json.js";
import { rollFile } from "../formats/definition.js";
import { isSignedByVoter } from "./board.js";
import { hasBallots } from "./layers.js";
import { readMarks } from "./paper.js";

/** @typedef {import("../voter/ballot_file.js").Ballot} Ballot */
/** @typedef {import("./board.js").Board} Board */
/** @typedef {import("./layers.js").List} List */

/**
 * One check. `what`:
 * - `key`: their key is their number's last one;
 * - `board`: their ballot is on the board;
 * - `withheld`: so few ballots had their weight that they stay sealed;
 * - `layer-1` and so on: it is in the list that trustee `who` made;
 * - `vote`: the same for the last trustee's, with their vote as it counts;
 * - `nobody`, for a voter who did not vote: nobody has in their name.
 *
 * @typedef {{what: string, who?: string, state: "found" | "not-yet" | "missing"}} Check
 */

/**
 * Look for a ballot in every list. If it is missing, report the party at fault and return evidence.
 *
 * @param {import("./reader.js").RecordReader} reader
 * @param {{board: Board | null, lists: List[][]}} found the validly signed steps of the record
 * @param {Ballot} ballot
 * @param {number} number the voter's, from their letter
 * @returns {Promise<{checks: Check[], evidence: Uint8Array | null}>}
 */
export async function findBallot(reader, { board, lists }, ballot, number) {
  const isOwn = lastKeyOf(reader, number) === toBase64(ballot.key);
  // Until the board stands the record has the definition's roll, without later changes.
  const missing = board ? "missing" : "not-yet";
  /** @type {Check[]} */
  const checks = [{ what: "key", state: isOwn ? "found" : missing }];
  if (!board) return { checks: [...checks, { what: "board", state: "not-yet" }], evidence: null };
  const row = board.rows.find((each) => equal(each.key, ballot.key) && equal(each.ballot, ballot.cast));
  if (!row) {
    checks.push({ what: "board", state: "missing" });
    return { checks, evidence: evidenceAgainstNodes(reader, board, ballot) };
  }
  checks.push({ what: "board", state: "found" });
  const { weight } = row;
  // The voter was given a wrong weight, which is no trustee's fault.
  const isSealedRight = weight === ballot.weight;
  if (!isSealedRight) reader.report("weight-other", { sealed: ballot.weight, weight });
  if (!board.weights.includes(weight)) {
    return { checks: [...checks, { what: "withheld", state: "found" }], evidence: null };
  }
  const { trustees } = reader.definition;
  let evidence = null;
  for (const [at, trustee] of trustees.entries()) {
    const what = at + 1 === trustees.length ? "vote" : `layer-${at + 1}`;
    const opened = lists[at + 1]?.find((each) => each.weight === weight);
    const isThere = opened && (await hasBallots(opened, [ballot.layers[at + 1]]));
    const state = isThere ? "found" : opened ? "missing" : "not-yet";
    checks.push({ what, who: trustee.name, state });
    if (opened && !isThere && isSealedRight) {
      evidence ??= evidenceAgainstTrustee(reader, trustees[opened.account.by - 1].name, ballot, at + 1);
    }
  }
  return { checks, evidence };
}

/**
 * Tell a ballot that was sealed but never accepted from one that was lost: no node has signed for it.
 *
 * @param {Board | null} board
 * @param {Ballot} ballot
 * @returns {"" | "other-cast" | "none-cast"} "" unless it is such a ballot; else whether the board has
 *   another one of the same voter
 */
export function unacceptedOf(board, { cast, number, signers }) {
  if (!board || signers.length) return "";
  const row = board.rows.find((each) => each.number === number);
  if (!row) return "none-cast";
  return equal(row.ballot, cast) ? "" : "other-cast";
}

/**
 * Return what became of a number's paper mark.
 *
 * @param {import("./reader.js").RecordReader} reader
 * @param {Board | null} board
 * @param {number} number
 * @returns {"" | "marked" | "cast" | "none"} "" without a mark, or if another key has cast; "marked" until the board
 */
export function paperOf(reader, board, number) {
  const key = readMarks(reader, board).get(number);
  if (!key || !board) return key ? "marked" : "";
  const row = board.rows.find((each) => each.number === number);
  if (!row) return "none";
  return equal(row.key, key) ? "cast" : "";
}

/**
 * Check that nobody voted in an abstainer's name. Throws CodedError for an unknown number, so that a typo
 * does not pass for good news. Before the board, it may be that of a latecomer.
 *
 * @param {import("./reader.js").RecordReader} reader
 * @param {Board | null} board
 * @param {number} number
 * @returns {Check}
 */
export function checkAbstention(reader, board, number) {
  const mayBeLate = !board && reader.definition.latecomers;
  if (!lastKeyOf(reader, number) && !mayBeLate) throw new CodedError("number-unknown", { number });
  if (!board) return { what: "nobody", state: "not-yet" };
  const hasVoted = board.rows.some((row) => row.number === number);
  return { what: "nobody", state: hasVoted ? "missing" : "found" };
}

/**
 * Return the key that has signed the ballot under a number on the board, as it is written; "" for
 * none. This is all that a voter can check without the seed.
 *
 * @param {import("../formats/definition.js").Definition} definition
 * @param {Board | null} board
 * @param {number} number
 */
export async function listedKeyOf(definition, board, number) {
  const row = board?.rows.find((each) => each.number === number);
  return row && (await isSignedByVoter(definition, row)) ? toBase64(row.key) : "";
}

/**
 * Return the last ballot key of a number on the roll, as it is written; "" for none. Who signed the
 * roll's items is left to the audit.
 *
 * @param {import("./reader.js").RecordReader} reader
 * @param {number} number
 */
function lastKeyOf(reader, number) {
  const actions = reader.read(rollFile(reader.definition), () =>
    reader.rows(rollFile(reader.definition)).flatMap((row) => {
      if (!fromUtf8(row).includes(`"number":${number},`)) return []; // reading all takes long
      const item = /** @type {any} */ (fromJson(row));
      return Array.isArray(item.acts) ? item.acts : [item];
    }),
  );
  const own = (actions ?? []).filter((action) => action.number === number && action.ballot_key);
  return String(own.at(-1)?.ballot_key ?? "");
}

/**
 * Report the nodes that signed both a receipt and a board without its ballot, and return the evidence.
 *
 * @param {import("./reader.js").RecordReader} reader
 * @param {Board} board
 * @param {Ballot} ballot
 */
function evidenceAgainstNodes(reader, board, { receipt, signers }) {
  const names = signers.map((by) => reader.definition.nodes[by - 1].name);
  const both = names.filter((name) => board.signers.includes(name));
  reader.report("ballot-not-on-board", {}, both);
  return receipt ? toJson({ kind: "receipt", receipt }) : null;
}

/**
 * Report a trustee whose output lacks the ballot, and return the evidence. `readers`: the trustees
 * who together could read the vote from it; everybody, if that is empty.
 *
 * @param {import("./reader.js").RecordReader} reader
 * @param {string} trustee who opened
 * @param {Ballot} ballot
 * @param {number} layer
 */
function evidenceAgainstTrustee(reader, trustee, ballot, layer) {
  const { e, trustees } = reader.definition;
  const readers = trustees.slice(layer).map(({ name }) => name).join(", ");
  reader.report("ballot-dropped", { trustee, layer, readers }, [trustee]);
  return toJson({
    after: toBase64(ballot.layers[layer]),
    before: toBase64(ballot.layers[layer - 1]),
    election: toBase64(e),
    ephemeral: toBase64(ballot.ephemerals[layer - 1]),
    kind: "layer",
    layer,
    weight: ballot.weight,
  });
}
