// @ts-check
/**
 * The audit of a whole election, for "Verify this election" and the trustee's page.
 *
 * Rule 1. It refuses every record that `quorate audit` refuses.
 * Rule 2. Whatever it does not know, such as a file, a kind of row or a certificate's algorithm, is
 * a reason to refuse.
 * Rule 3. It checks the signed steps (`record.js`), then the rules, then the count. Each part relies
 * on those before it, so the audit ends with the first part that has a finding.
 */

import { assess } from "../counting/doubts.js";
import { withNewNames } from "../counting/write_ins.js";
import { layerName, writeArchive } from "../formats/archive.js";
import { equal, toBase64 } from "../formats/bytes.js";
import { fromJson, toJson } from "../formats/canonical_json.js";
import { formatFingerprint, rollFile } from "../formats/definition.js";
import { charterHash, charterOf } from "../formats/meeting.js";
import { anything, list, object } from "../formats/schema.js";
import { signedBy } from "../formats/signatures.js";
import * as messages from "../formats/signed_messages.js";
import { acceptance, areAllAcceptances } from "../formats/trustees.js";
import { auditActions } from "./actions.js";
import { auditAuthorizations } from "./authorization.js";
import { check, checking, Violation } from "./checks.js";
import { isConsistent } from "./definition.js";
import { followsTerms, isOpenedByOfficer } from "./meeting.js";
import { auditCertificates } from "./officers.js";
import { areMarksValid, paperReport, readMarks } from "./paper.js";
import { openRecord, readSteps } from "./record.js";
import { auditOutcome, headcount } from "./recount.js";
import { auditBallots, auditRoll, electorateOf } from "./roll.js";
import { isUnsigned } from "./write_ins.js";

/** The parts of the work that are done after the lists, and after the voters' signatures. */
const [AFTER_LISTS, AFTER_BALLOTS] = [0.4, 0.9];
const announcementFields = object({ accepts: list(acceptance), act: anything, checked: list(anything), nodes: signedBy("node") });

/** @typedef {import("../formats/definition.js").Definition} Definition */
/** @typedef {import("./reader.js").RecordReader} RecordReader */
/** @typedef {Awaited<ReturnType<typeof readSteps>>} Steps */
/** `part` runs from 0 to 1. @typedef {(part: number, step: "lists" | "ballots" | "count") => void} Progress */
/**
 * What officers have changed in an election with an electorate. `at` is in microseconds. Before the
 * board, a record shows no added or rekeyed entries, and no weights of ballots.
 *
 * @typedef {{added: number, rekeyed: number, disputed: number, disputedWeight: number,
 *   notices: {text: string, at: number}[]}} Corrections
 */
/**
 * A record that keeps the rules. `accepts` is null until the announcement is signed.
 *
 * @typedef {Steps & {definition: Definition, history: import("./actions.js").History, corrections: Corrections | null,
 *   paper: import("./paper.js").PaperReport | null, electorate: import("./roll.js").Electorate, accepts: ReturnType<typeof acceptance>[] | null}} Audited
 */
/**
 * `meeting`: the fingerprint of the vote's meeting, or "". `reached`: as in a `Verdict`.
 * `results` and `spellings`: see `auditOutcome`. `results` is null unless the record has a published outcome and no findings.
 * `unopened`: the ballots that a trustee lists as not opening. `invalid`: those that opened, to no vote or to a copy.
 * `assessments`: what the `doubts` mean for each result. `isMembersCopy` and `isUnsigned`: as in a `Verdict`.
 *
 * @typedef {{definition: Definition, reached: string, findings: import("./reader.js").Finding[],
 *   ballots: number, unopened: number, invalid: number, closedEarly: Date | null, meeting: string, doubts: import("../counting/doubts.js").Doubts,
 *   assessments: import("../counting/doubts.js").Assessment[], castingVotes: string[],
 *   corrections: Corrections | null, paper: Audited["paper"], results: Record<string, any>[] | null,
 *   spellings: import("./write_ins.js").Spelling[][], isMembersCopy: boolean, isUnsigned: boolean}} Report
 */

/**
 * Audit a record. `audited` is null if there are findings. Throws CodedError if it is no record.
 *
 * @param {Uint8Array} record
 * @param {Progress} [progress]
 */
export async function auditElection(record, progress = () => {}) {
  const reader = await openRecord(record, (part) => progress(part * AFTER_LISTS, "lists"));
  const { definition, findings, isMembersCopy } = reader;
  const steps = await readSteps(reader);
  const refused = { definition, findings, reached: steps.reached, audited: null, results: null, spellings: [], isMembersCopy, isUnsigned: false };
  if (findings.length) return refused;
  try {
    await auditArchive(reader, steps, record);
    const audited = await auditRules(reader, steps, (part) => progress(AFTER_LISTS + part * (AFTER_BALLOTS - AFTER_LISTS), "ballots"));
    if (!isMembersCopy) progress(AFTER_BALLOTS, "count");
    const counted = audited.outcome && (await auditOutcome(reader, audited, headcount([...audited.electorate.values()])));
    if (findings.length) return refused;
    if (!audited.outcome?.act) return { ...refused, audited };
    return { ...refused, audited, ...counted, isUnsigned: isUnsigned(reader, audited.history.review, steps.reached) };
  } catch (error) {
    if (!(error instanceof Violation)) throw error;
    findings.push(error.finding);
    return refused;
  }
}

/**
 * Audit a record, and return only what "Verify this election" shows.
 *
 * @param {Uint8Array} record
 * @param {Progress} [progress]
 * @returns {Promise<Report>}
 */
export async function verifyElection(record, progress) {
  const { audited, ...report } = await auditElection(record, progress);
  const { definition } = report;
  const { rows = [] } = audited?.board ?? {};
  const doubts = doubtsOf(audited);
  const accounts = (audited?.lists ?? []).flat().flatMap(({ account }) => account ?? []);
  return {
    ...report,
    ballots: rows.length,
    unopened: accounts.reduce((sum, { unopened }) => sum + unopened.length, 0),
    invalid: accounts.reduce((sum, { surplus }) => sum + surplus, audited?.outcome?.invalid.length ?? 0),
    corrections: audited?.corrections ?? null,
    paper: audited?.paper ?? null,
    doubts,
    assessments: await Promise.all((report.results ?? []).map((result, at) => assess(withNewNames(definition.questions[at], result), result, doubts))),
    castingVotes: [...(audited?.history.castingVotes.keys() ?? [])],
    closedEarly: audited?.history.isClosedEarly ? new Date(audited.history.ends / 1000) : null,
    meeting: definition.meeting ? formatFingerprint(await charterHash(charterOf(definition))) : "",
  };
}

/** @param {Audited | null} audited @returns {import("../counting/doubts.js").Doubts} */
function doubtsOf(audited) {
  const { rows = [], weights = [] } = audited?.board ?? {};
  const [marks, disputed] = audited?.board ? [audited.history.marks, [...audited.history.disputed]] : [new Set(), []];
  const voted = new Set(rows.map(({ number }) => number));
  const entries = (/** @type {number[]} */ numbers) => headcount(numbers.flatMap((number) => audited?.electorate.get(number) ?? []));
  return {
    withheld: headcount(rows.filter(({ weight }) => !weights.includes(weight))),
    papers: entries([...marks].filter((number) => !voted.has(number))),
    isPaperDone: audited?.history.papers !== null,
    disputed: entries(disputed),
    disputedMarks: BigInt(disputed.filter((number) => marks.has(number)).length),
  };
}

/**
 * Check that the archive has the files of its steps and no others, in its one valid encoding. So no
 * layer is half there, and no withheld weight was opened.
 *
 * @param {RecordReader} reader
 * @param {Steps} steps
 * @param {Uint8Array} archive
 */
async function auditArchive({ definition, files }, { board, lists, outcome }, archive) {
  const ifPresent = (/** @type {string} */ name) => (files.has(name) ? [name] : []);
  const openings = lists.slice(1).flatMap((opened, at) => opened.flatMap((output) => fileNamesOf(at + 1, output)));
  const names = new Set([
    "definition.json",
    "certificates.json",
    ...ifPresent("announcement.json"),
    rollFile(definition),
    ...(definition.codes && definition.meeting ? ["terms.json"] : []),
    ...(board ? ["board.jsonl", "board.json"] : []),
    ...openings,
    ...(outcome ? ["outcome.json", ...ifPresent("outcome-signatures.json")] : []),
    ...ifPresent("final.json"),
    "actions.jsonl",
  ]);
  for (const name of names) check(files.has(name), "file-missing", name);
  for (const name of files.keys()) check(names.has(name) || name === "record.json", "file-stray", name);
  const expected = await writeArchive(definition.e, [...names].map((name) => [name, files.get(name)]));
  check(equal(expected, archive), "file-other", "record.json");
}

/** @param {number} layer @param {import("./layers.js").List} output */
function fileNamesOf(layer, { leaves, weight }) {
  const name = layerName(layer, weight);
  return [leaves ? `${name}.hashes` : `${name}.list`, `${name}.json`];
}

/**
 * @param {RecordReader} reader
 * @param {Steps} found
 * @param {(part: number) => void} progress of the ballots
 * @returns {Promise<Audited>}
 */
async function auditRules(reader, found, progress) {
  const { definition } = reader;
  const { board, outcome, steps } = found;
  check(isConsistent(definition), "file-wrong", "definition.json");
  const officers = await auditCertificates(reader);
  const [roll, actions] = [reader.rows(rollFile(definition)), reader.rows("actions.jsonl")];
  check(board || roll.length === definition.roll.count, "file-other", rollFile(definition));
  const { added, keys, reissued, voters } = await auditRoll(definition, officers, roll);
  const electorate = electorateOf(definition, voters);
  const marks = readMarks(reader, board);
  if (board) await auditBallots(definition, board, electorate, marks, progress);

  // With nothing to open, the outcome names the log as of the board, which dates no layer.
  const openedAt = outcome && board?.weights.length ? outcome.actions.count : Infinity;
  const voted = new Set(board?.rows.map(({ number }) => number));
  const hasBallot = (/** @type {number} */ number) => !board || voted.has(number);
  const facts = { definition, steps, openedAt, cast: ballotFinder(definition, voters, marks, board), hasBallot };
  const history = await auditActions(facts, officers, actions);
  check(!board || areMarksValid(marks, { board, electorate, history }, keys), "paper-wrong", "actions.jsonl");
  check(!definition.codes || history.announced, "file-other", "actions.jsonl");
  check(!definition.meeting || (await isOpenedByOfficer(definition, actions.map(fromJson))), "entitled-wrong", "actions.jsonl");
  if (definition.codes && definition.meeting) {
    const terms = reader.files.get("terms.json");
    await checking("entitled-wrong", { file: "terms.json" }, async (require) => require(await followsTerms(definition, terms, actions.map(fromJson))));
  }
  check(!officers.unused.size, "file-other", "certificates.json");
  const { disputed, notices } = history;
  const disputedWeight = board ? [...disputed].reduce((sum, number) => sum + electorate.get(number).weight, 0) : 0;
  const corrections = definition.codes ? { added, rekeyed: reissued, disputed: disputed.size, disputedWeight, notices } : null;
  const paper = definition.paper ? paperReport(definition, board, history) : null;
  const audited = { ...found, definition, history, corrections, paper, electorate, accepts: await auditAnnouncement(reader, history) };
  auditOrder(reader, audited, actions.length);
  await auditAuthorizations(audited);
  return audited;
}

/**
 * In an electorate, replaced keys and marks' keys count as a voter's.
 *
 * @param {Definition} definition
 * @param {Map<number, import("./roll.js").Voter>} voters
 * @param {import("./paper.js").Marks} marks
 * @param {Steps["board"]} board
 * @returns {import("./actions.js").Facts["cast"]}
 */
function ballotFinder({ codes }, voters, marks, board) {
  const keys = [...voters.values()].flatMap(({ formerKeys, key }) => (codes ? [key, ...formerKeys] : [key]));
  const ballots = new Map([...keys, ...marks.values()].map((key) => [toBase64(key), new Uint8Array(0)]));
  for (const { key, ballot } of board?.rows ?? []) ballots.set(toBase64(key), ballot);
  return (key) => ballots.get(toBase64(key)) ?? null;
}

/**
 * Check what a voter's page leaves out: the key shares, and that no signature is invalid.
 *
 * @param {RecordReader} reader
 * @param {Audited["history"]} history
 */
async function auditAnnouncement(reader, { announced }) {
  const { definition, files } = reader;
  const file = "announcement.json";
  const written = files.get(file);
  if (!written) return null;
  return checking("file-wrong", { file }, async (require) => {
    const { accepts, act, checked, nodes } = announcementFields(fromJson(written), file);
    require(definition.meeting || (checked.length === accepts.length && (await areAllAcceptances(definition, accepts))));
    check(announced && equal(toJson(act), announced.written), "act-other", file);
    await reader.majority(file, nodes, messages.announced(definition.election, definition.e));
    return accepts;
  });
}

/**
 * Check that the nodes signed the board, the outcome and the end at the right rows of the audit log.
 *
 * @param {RecordReader} reader
 * @param {Audited} audited
 * @param {number} rows the length of the log
 */
function auditOrder({ files }, { board, history, outcome }, rows) {
  const { closed, final, outcome: published } = history;
  const annulledAt = final?.what === "annul" ? final.index : Infinity;
  check(!board || (closed?.index === board.actions - 1 && board.actions <= annulledAt), "step-misplaced", "board.json");
  check(!outcome || (board.actions <= outcome.actions.count && outcome.actions.count <= annulledAt), "step-misplaced", "outcome.json");
  check(published ? outcome?.act && equal(outcome.act.written, published.written) : !outcome?.act, "act-other", "outcome-signatures.json");
  check(!files.has("final.json") || final?.index === rows - 1, "act-other", "final.json");
}
