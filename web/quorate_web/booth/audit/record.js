// @ts-check
/**
 * Verifying a published record, which every voter's page does after each step.
 *
 * Rule 1. A step counts only if all earlier ones do and it has the required signatures: trustees
 * sign their openings, and a majority of the nodes signs the board, the outcome and the final
 * attestation. Any other step is "not yet", and `findings` say why.
 * Rule 2. A party is blamed only by its own valid signatures. A copy that differs from what was
 * signed was altered, and blames nobody.
 *
 * `election.js` adds the rest of the audit: the other signatures and the rules.
 */

import { CodedError } from "../errors.js";
import { missingSignatures } from "../formats/announcement.js";
import { readRecord } from "../formats/archive.js";
import { equal } from "../formats/bytes.js";
import { toJson } from "../formats/canonical_json.js";
import { readDefinition } from "../formats/definition.js";
import { readBoard } from "./board.js";
import { checkAbstention, findBallot, listedKeyOf, paperOf, unacceptedOf } from "./individual.js";
import { readLayers } from "./layers.js";
import { readFinalAttestation, readOutcome } from "./outcome.js";
import { RecordReader } from "./reader.js";
import { checkCount } from "./recount.js";
import { decisionsFor, isUnsigned } from "./write_ins.js";

/** @typedef {import("../voter/ballot_file.js").Ballot} Ballot */

/**
 * `e`: the hash of the record's election. `reached`: the last step that counts: `defined`,
 * `announced`, `board`, `layer-1` and so on, `outcome` (provisional), `final` or `annulled`.
 * `tracker` and `vote`: the voter's entry in the last list; "" and null until then. `evidence`: the
 * file that `quorate complain` writes. `decisions`: what the review of write-ins has made of the
 * voter's written names; null without a review. `isMembersCopy`: the result is not recounted.
 * See also `isUnsigned`, `listedKeyOf`, `paperOf` and `unacceptedOf`.
 *
 * @typedef {{e: Uint8Array, reached: string, checks: import("./individual.js").Check[],
 *   findings: import("./reader.js").Finding[], tracker: string, vote: unknown[] | null,
 *   evidence: Uint8Array | null, listedKey: string, paper: string, unaccepted: string,
 *   decisions: import("./write_ins.js").Decision[] | null, isMembersCopy: boolean, isUnsigned: boolean}} Verdict
 */

/**
 * Check a record, and look for a ballot in it. Throws CodedError if it is no record, or that of
 * another election than the ballot.
 *
 * @param {Uint8Array} record
 * @param {Ballot | null} ballot null: check only whether the board has a ballot under the number
 * @param {number} number the voter's
 * @param {(part: number, step: string) => void} [progress] `part` runs from 0 to 1
 * @param {string} [shown] see `checkCount`
 * @returns {Promise<Verdict>}
 */
export async function checkRecord(record, ballot, number, progress = () => {}, shown = undefined) {
  const reader = await openRecord(record, progress);
  const { definition } = reader;
  const { e } = definition;
  if (ballot && !equal(ballot.definition.e, e)) throw new CodedError("record-other");

  const found = await readSteps(reader);
  const hasCount = ballot && found.outcome?.act && !reader.findings.length;
  const review = hasCount ? await checkCount(reader, found, shown) : [];
  const { checks, evidence } = ballot
    ? await findBallot(reader, found, ballot, number)
    : { checks: [checkAbstention(reader, found.board, number)], evidence: null };
  const isCounted = checks.some(({ what, state }) => what === "vote" && state === "found");
  progress(1, found.reached);
  return {
    e,
    reached: found.reached,
    checks,
    findings: reader.findings,
    tracker: ballot && isCounted ? ballot.tracker : "",
    vote: ballot && isCounted ? ballot.vote : null,
    decisions: ballot && isCounted && review.length && !reader.findings.length ? decisionsFor(review, ballot) : null,
    isMembersCopy: reader.isMembersCopy,
    isUnsigned: isUnsigned(reader, review, found.reached),
    evidence,
    listedKey: ballot ? "" : await listedKeyOf(definition, found.board, number),
    paper: paperOf(reader, found.board, number),
    unaccepted: ballot ? unacceptedOf(found.board, ballot) : "",
  };
}

/**
 * Return a reader of a record. Throws CodedError if it is none.
 *
 * @param {Uint8Array} record
 * @param {(part: number, step: string) => void} progress
 */
export async function openRecord(record, progress) {
  const files = readRecord(record);
  const written = files.get("definition.json");
  if (!written) throw new CodedError("record-unreadable");
  return new RecordReader(files, await readDefinition(written), progress);
}

/** Check each step in turn, and return those that count. @param {RecordReader} reader */
export async function readSteps(reader) {
  const { definition, files } = reader;
  const nothing = { reached: "defined", board: null, lists: [], steps: [], outcome: null };
  const announcement = files.get("announcement.json");
  if (!announcement && !files.has("board.json")) {
    return (await readFinalAttestation(reader)) === "annulled" ? { ...nothing, reached: "annulled" } : nothing;
  }
  const missing = announcement ? await missingSignatures(definition, announcement) : ["unreadable"];
  if (missing.length) {
    reader.report("announcement-lacks", { file: "announcement.json", missing: missing.join(", ") });
    return nothing;
  }
  const board = await readBoard(reader);
  const announced = reader.json("announcement.json", (value) => toJson(/** @type {any} */ (value).act));
  if (board && announced && !reader.rows("actions.jsonl").some((row) => equal(row, announced))) {
    reader.report("act-other", { file: "announcement.json" });
  }
  const gap = missingStep(reader, board);
  if (gap) reader.report("file-missing", { file: gap });
  const { lists, steps } = board ? await readLayers(reader, board) : nothing;
  const layers = steps.length - 1;
  const outcome = layers === definition.trustees.length ? await readOutcome(reader, steps[layers]) : null;
  const isCounted = Boolean(outcome?.act);
  const last = await readFinalAttestation(reader);
  const opened = layers > 0 ? `layer-${layers}` : board ? "board" : "announced";
  const counted = isCounted ? "outcome" : opened;
  if (last === "final" && !isCounted) reader.report("file-missing", { file: "outcome.json" });
  const reached = last === "annulled" || (last && isCounted) ? last : counted;
  return { reached, board, lists, steps, outcome };
}

/**
 * Return the first step that is not there although a later one is; undefined if there is none.
 *
 * @param {RecordReader} reader
 * @param {import("./board.js").Board | null} board
 */
function missingStep({ definition, files }, board) {
  const opened = definition.trustees.map((_, at) => `layer-${at + 1}/`);
  const layers = board && !board.weights.length ? [] : opened; // there may be nothing to open
  const steps = ["board.json", ...layers, "outcome-signatures.json"];
  const present = steps.map((step) => [...files.keys()].some((name) => name.startsWith(step)));
  return steps.find((_, at) => !present[at] && present.includes(true, at));
}
