// @ts-check
/**
 * Universal verification: anybody checks a whole election, without a code.
 *
 * It covers all that `record.js` checks, the officers' and the voters' signatures, and the count.
 * Left to `quorate audit`: the rules for changing the roll, for the audit log and for key recovery,
 * and the methods that `counting/` lacks.
 */

import { digest } from "../crypto/encoding.js";
import { equal, toBase64 } from "../formats/bytes.js";
import { fromJson, toJson } from "../formats/canonical_json.js";
import { formatFingerprint } from "../formats/definition.js";
import { charterHash, charterOf } from "../formats/meeting.js";
import { checkOfficers } from "./officers.js";
import { openRecord, readSteps } from "./record.js";
import { recount } from "./recount.js";
import { checkBallots, readElectorate } from "./roll.js";

/** The parts of the work that are done after the lists, and after the voters' signatures. */
const [AFTER_LISTS, AFTER_BALLOTS] = [0.4, 0.9];
const FILES = [
  ...["definition", "certificates", "announcement", "board", "outcome", "outcome-signatures", "final"].map((name) => `${name}.json`),
  ...["roll", "board", "actions"].map((name) => `${name}.jsonl`),
];

/**
 * `meeting`: the fingerprint of the vote's meeting, or "".
 * `reached`: as in a `Verdict`. `results`: see `recount`; null unless the record has an outcome.
 *
 * @typedef {{definition: import("../formats/definition.js").Definition, reached: string,
 *   findings: import("./reader.js").Finding[], ballots: number, closedEarly: Date | null, meeting: string,
 *   results: Awaited<ReturnType<typeof recount>> | null}} Report
 */

/**
 * Verify a record. Throws CodedError if it is none.
 *
 * @param {Uint8Array} record
 * @param {(part: number, step: "lists" | "ballots" | "count") => void} [progress] `part` runs from 0 to 1
 * @returns {Promise<Report>}
 */
export async function verifyElection(record, progress = () => {}) {
  let isReadingLists = true;
  const reader = await openRecord(record, (part) => isReadingLists && progress(part * AFTER_LISTS, "lists"));
  const { board, layers, reached, isCounted } = await readSteps(reader);
  isReadingLists = false;
  const electorate = board && (await readElectorate(reader));
  let results = null;
  if (board && electorate) {
    await checkOfficers(reader);
    await checkBallots(reader, board, electorate, (part) => progress(AFTER_LISTS + part * (AFTER_BALLOTS - AFTER_LISTS), "ballots"));
    progress(AFTER_BALLOTS, "count");
    if (isCounted) results = await recount(reader, board, layers[layers.length - 1], electorate);
  }
  const closedEarly = board && readEarlyClose(reader);
  if (board && !reader.findings.length) await checkContents(reader, board);
  const { definition, findings } = reader;
  const meeting = definition.meeting ? formatFingerprint(await charterHash(charterOf(definition))) : "";
  return { definition, reached, findings, ballots: board?.rows.length ?? 0, closedEarly, meeting, results };
}

/**
 * Return when an officer ended voting early, or null.
 *
 * @param {import("./reader.js").RecordReader} reader
 */
function readEarlyClose(reader) {
  const rows = reader.read("actions.jsonl", () => /** @type {any[]} */ (reader.rows("actions.jsonl").map(fromJson)));
  const row = rows?.find(({ what, object }) => what === "close-early" && object?.election === toBase64(reader.definition.e));
  if (row && !reader.definition.close_by_hand) reader.report("close-forbidden");
  return row ? new Date(row.at / 1000) : null;
}

/**
 * Check that the record lists its own files, and has none that the election cannot have.
 *
 * @param {import("./reader.js").RecordReader} reader
 * @param {import("./board.js").Board} board
 */
async function checkContents(reader, { weights }) {
  const { e, trustees } = reader.definition;
  const openings = trustees.flatMap((_, at) => weights.map((weight) => `layer-${at + 1}/weight-${weight}`));
  const files = [];
  for (const [name, content] of reader.files) {
    if (name === "record.json") continue;
    if (!FILES.includes(name) && !openings.includes(name.replace(/\.(json|list)$/, ""))) reader.report("file-stray", { file: name });
    files.push({ name, sha256: toBase64(await digest(content)), size: content.length });
  }
  const matches = reader.read("record.json", (listed) => equal(listed, toJson({ election: toBase64(e), files, version: 1 })));
  if (matches === false) reader.report("file-other", { file: "record.json" });
}
