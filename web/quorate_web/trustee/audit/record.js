// @ts-check
/**
 * The audit that a record must pass before a key touches it.
 *
 * It makes every check of `quorate audit` on a record that still has a layer to open. It does not
 * recount, so it refuses a record that has an outcome and a layer to open. Whatever it does not
 * know, such as a file, a kind of row or a certificate's algorithm, is a reason to refuse.
 */

import { isOpenedByOfficer } from "../../booth/audit/meeting.js";
import { digest } from "../../booth/crypto/encoding.js";
import { merkleRoot } from "../../booth/crypto/merkle.js";
import { missingSignatures } from "../../booth/formats/announcement.js";
import { linesOf, readRecord } from "../../booth/formats/archive.js";
import { equal, toBase64 } from "../../booth/formats/bytes.js";
import { fromJson, toJson } from "../../booth/formats/canonical_json.js";
import { anything, data, integer, list, object } from "../../booth/formats/schema.js";
import { signedBy } from "../../booth/formats/signatures.js";
import * as messages from "../../booth/formats/signed_messages.js";
import { layerName, writeArchive } from "../formats/archive.js";
import { acceptance } from "../formats/files.js";
import { areAllAcceptances } from "../protocol/setup.js";
import { ensure } from "../refusal.js";
import { auditActions } from "./actions.js";
import { checking, isAttested } from "./checks.js";
import { auditAuthorizations, auditOpening, nextStep } from "./layers.js";
import { auditCertificates } from "./officers.js";
import { auditBallots, auditRoll } from "./roll.js";

/** @typedef {import("../../booth/formats/definition.js").Definition} Definition */
/** @typedef {import("./layers.js").List} List */
/**
 * `steps` and `lists` have an item for the board and for each opened layer. `turn` is the next
 * layer: 0 before the board, n + 1 after the last. `isOver`: the nodes have signed the end.
 *
 * @typedef {{definition: Definition, history: import("./actions.js").History, steps: Uint8Array[],
 *   lists: List[][], turn: number, rows: import("./roll.js").BoardRow[], boardSigners: number[],
 *   accepts: ReturnType<typeof acceptance>[], isOver: boolean}} Audited
 */

const ALWAYS = ["definition.json", "certificates.json", "announcement.json", "roll.jsonl"];
const BOARD = ["board.jsonl", "board.json"];
const OUTCOME = ["outcome.json", "outcome-signatures.json"];
const head = object({ count: integer(), root: data(32) });
const nodes = signedBy("node");
const boardFields = object({ actions: head, ballots: head, roll: head, signatures: nodes });
const announcementFields = object({
  accepts: list(acceptance),
  act: anything,
  checked: list(anything),
  nodes,
});
const finalFields = object({ act: anything, nodes });

/** @param {Uint8Array[]} entries */
const headOf = async (entries) => ({ count: entries.length, root: await merkleRoot(entries) });

class RecordFiles {
  /** @param {Map<string, Uint8Array>} files */
  constructor(files) {
    this.files = files;
  }

  /** @param {string} name */
  bytes(name) {
    const found = this.files.get(name);
    ensure(found, "archive", { where: name });
    return found;
  }

  /** @param {string} name */
  lines(name) {
    return checking("archive", name, () => linesOf(this.bytes(name)));
  }

  /** @template T @param {string} name @param {import("../../booth/formats/schema.js").Schema<T>} schema */
  json(name, schema) {
    return schema(fromJson(this.bytes(name)), name);
  }
}

/**
 * Audit a record of the accepted election. Throws Refusal at the first finding.
 *
 * @param {Uint8Array} archive
 * @param {Definition} definition the one that the trustee accepted
 * @returns {Promise<Audited>}
 */
export async function auditRecord(archive, definition) {
  const record = new RecordFiles(await checking("archive", "record.json", () => readRecord(archive)));
  ensure(equal(record.bytes("definition.json"), definition.written), "other-election");
  const officers = await auditCertificates(definition, record.bytes("certificates.json"));
  const roll = await record.lines("roll.jsonl");
  const actions = await record.lines("actions.jsonl");
  const hasBoard = record.files.has("board.json");
  const cast = hasBoard ? await record.lines("board.jsonl") : [];
  const board = hasBoard ? await auditBoard(record, definition, cast, roll, actions) : null;
  ensure(board || roll.length <= definition.roll.count, "roll", { where: "roll.jsonl" });
  const voters = await auditRoll(definition, officers, roll);
  const rows = await auditBallots(definition, voters, cast);
  const { steps, lists } = await auditSteps(record, definition, board?.message, rows);

  const facts = { definition, steps, cast: ballotFinder(voters, rows) };
  const history = await auditActions(facts, officers, actions);
  ensure(!board || history.closed?.index === board.actions.count - 1, "board", { where: "board.json" });
  ensure(!definition.meeting || (await isOpenedByOfficer(definition, actions.map(fromJson))), "actions", { where: "actions.jsonl" });
  ensure(!officers.unused.size, "certificates");
  const audited = {
    definition,
    history,
    steps,
    lists,
    rows,
    turn: steps.length,
    boardSigners: board?.signatures.map(({ by }) => by) ?? [],
    accepts: await auditAnnouncement(record, definition, history),
    isOver: await auditFinal(record, definition, history, actions),
  };
  await auditAuthorizations(audited);
  await auditArchive(archive, record, audited);
  return audited;
}

/**
 * Check that a majority signed exactly these ballots, this roll and the start of this log.
 *
 * @param {RecordFiles} record
 * @param {Definition} definition
 * @param {Uint8Array[]} cast
 * @param {Uint8Array[]} roll
 * @param {Uint8Array[]} actions
 */
const auditBoard = (record, definition, cast, roll, actions) =>
  checking("board", "board.json", async (require) => {
    const board = record.json("board.json", boardFields);
    const message = messages.board(definition.e, board);
    const here = {
      ballots: await headOf(cast),
      roll: await headOf(roll),
      actions: await headOf(actions.slice(0, board.actions.count)),
    };
    require(equal(messages.board(definition.e, here), message));
    require(await isAttested(definition, board.signatures, message));
    return { ...board, message };
  });

/**
 * Check each opened layer, for the weights that have enough ballots to be opened.
 *
 * @param {RecordFiles} record
 * @param {Definition} definition
 * @param {Uint8Array | undefined} boardMessage
 * @param {import("./roll.js").BoardRow[]} rows
 */
async function auditSteps({ files }, definition, boardMessage, rows) {
  if (!boardMessage) return { steps: [], lists: [] };
  const least = definition.small === "accept" ? 1 : definition.min_cast;
  /** @type {List[][]} */
  const lists = [[]];
  for (const { weight } of definition.classes) {
    const entries = rows.filter((row) => row.weight === weight).map((row) => row.ballot);
    if (entries.length < least) continue;
    lists[0].push({ weight, entries, root: await merkleRoot(entries), written: boardMessage });
  }
  const steps = [await digest(boardMessage)];
  for (let layer = 1; layer <= definition.trustees.length; layer++) {
    const inputs = lists[layer - 1];
    if (!inputs.every(({ weight }) => files.has(`${layerName(layer, weight)}.json`))) break;
    const opened = [];
    for (const input of inputs) opened.push(await auditOpening(definition, files, layer, input));
    lists.push(opened);
    const accounts = opened.map(({ written }) => written);
    steps.push(await nextStep(steps[layer - 1], accounts));
  }
  return { steps, lists };
}

/**
 * @param {Map<number, import("./roll.js").Voter>} voters
 * @param {import("./roll.js").BoardRow[]} rows
 * @returns {import("./actions.js").Facts["cast"]}
 */
function ballotFinder(voters, rows) {
  const ballots = new Map([...voters.values()].map(({ key }) => [toBase64(key), new Uint8Array(0)]));
  for (const { key, ballot } of rows) ballots.set(toBase64(key), ballot);
  return (key) => ballots.get(toBase64(key)) ?? null;
}

/** @param {RecordFiles} record @param {Definition} definition @param {Audited["history"]} history */
const auditAnnouncement = (record, definition, { announced }) =>
  checking("announcement", "announcement.json", async (require) => {
    const { accepts, act, checked, nodes: signed } = record.json("announcement.json", announcementFields);
    require(!(await missingSignatures(definition, record.bytes("announcement.json"))).length);
    require(definition.meeting || (checked.length === accepts.length && (await areAllAcceptances(definition, accepts))));
    require(await isAttested(definition, signed, messages.announced(definition.election, definition.e)));
    require(announced && equal(toJson(act), announced.written));
    return accepts;
  });

/**
 * Return whether the nodes have signed the confirmation or the annulment.
 *
 * @param {RecordFiles} record
 * @param {Definition} definition
 * @param {Audited["history"]} history
 * @param {Uint8Array[]} actions
 */
const auditFinal = async (record, definition, { final }, actions) =>
  record.files.has("final.json") &&
  checking("actions", "final.json", async (require) => {
    const { act, nodes: signed } = record.json("final.json", finalFields);
    require(final?.index === actions.length - 1 && equal(toJson(act), final.written));
    require(await isAttested(definition, signed, messages.final(definition.e, await headOf(actions))));
    return true;
  });

/**
 * Check that the archive has the audited files and no others, in its one valid encoding. So no
 * layer is half there, and no withheld weight was opened.
 *
 * @param {Uint8Array} archive
 * @param {RecordFiles} record
 * @param {Audited} audited
 */
async function auditArchive(archive, record, { definition, history, lists, turn, isOver }) {
  const isOpened = turn > definition.trustees.length;
  ensure(isOpened || !history.outcome, "actions", { where: "actions.jsonl" });
  const layers = lists
    .slice(1)
    .flatMap((opened, at) => opened.map(({ weight }) => layerName(at + 1, weight)));
  const names = [
    ...ALWAYS,
    ...(turn ? BOARD : []),
    ...layers.flatMap((name) => [`${name}.list`, `${name}.json`]),
    ...OUTCOME.filter((name) => isOpened && record.files.has(name)),
    ...(isOver ? ["final.json"] : []),
    "actions.jsonl",
  ];
  const expected = await writeArchive(
    definition.e,
    names.map((name) => [name, record.bytes(name)]),
  );
  ensure(equal(expected, archive), "archive", { where: "record.json" });
}
