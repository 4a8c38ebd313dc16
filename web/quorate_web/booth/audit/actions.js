// @ts-check
/** The audit log, row by row, and the election's history: "Audit log" in the format's specification. */

import { givesAwayListedName } from "../counting/write_ins.js";
import { hasSmallOrder, isSigned } from "../crypto/ed25519.js";
import { digest } from "../crypto/encoding.js";
import { equal, isAscending, toBase64 } from "../formats/bytes.js";
import { fromJson, toJson } from "../formats/canonical_json.js";
import { candidatesOf } from "../formats/questions.js";
import { signersOf } from "../formats/receipt.js";
import { anything, data, integer, list, object, oneOf, table, text } from "../formats/schema.js";
import * as messages from "../formats/signed_messages.js";
import { hereFields, lostFields, threshold } from "../formats/trustees.js";
import { checking } from "./checks.js";
import { isPreamble } from "./meeting.js";
import { markFields } from "./paper.js";
import { reviewFields } from "./write_ins.js";

export const SECOND_US = 1_000_000;
const UNSIGNED_CALLS = ["annul", "creators", "register", "roll", "unregister"];
const CLUSTER_ROWS = ["close", "restored", "differs", "seen", "here"];
const BEFORE_ANNOUNCEMENT = ["freeze", "thaw"];
const [MAX_NOTICES, MAX_NOTICE_BYTES] = [20, 500];
const MAX_MARKS = 10_000;
const anyText = text(1 << 20);
const rowFields = object(
  {
    at: integer(),
    by: data(),
    id: data(),
    object: (value, where) => table(anything)(value, where) && /** @type {any} */ (value),
    signature: data(),
    what: anyText,
  },
  { officer: text(256, 1) },
);

/** @typedef {import("../formats/definition.js").Definition} Definition */
/** @typedef {ReturnType<typeof rowFields> & {written: Uint8Array, index: number}} Row */
/** @typedef {{layer: number, by: number, id: Uint8Array, message: Uint8Array, index: number, isRefuted?: boolean}} Loss */

/** The state of an election by its audit log. Hashes of evidence are in base64url. */
export class History {
  isFrozen = false;
  isThawed = false;
  isClosedEarly = false;
  /** @type {Row | null} */ announced = null;
  /** @type {Row | null} */ closed = null;
  /** @type {Row | null} */ outcome = null;
  /** The start of the time for complaints. */ complaintsFrom = 0;
  /** The first confirmation or annulment. @type {Row | null} */ final = null;
  /** @type {Loss[]} */ losses = [];
  /** @type {{layer: number, evidence: string[], index: number}[]} */ overrides = [];
  /** @type {string[]} */ differs = [];
  /** @type {{auditor: number, step: Uint8Array, time: number}[]} */ seen = [];
  /** @type {{text: string, at: number}[]} */ notices = [];
  /** The numbers whose members disown their ballots. @type {Set<number>} */ disputed = new Set();
  /** The choices that withdrew, by question id. @type {Map<string, number[]>} */ withdrawn = new Map();
  /** By question id. @type {Map<string, Row>} */ castingVotes = new Map();
  /** The review of write-ins, or nothing. @type {import("./write_ins.js").QuestionReview[]} */ review = [];
  /** The numbers that are marked for paper. @type {Set<number>} */ marks = new Set();
  /** @type {Set<string>} */ markKeys = new Set();
  lateMarks = 0;
  /** The number of papers that `paper-done` states. @type {number | null} */ papers = null;
  /** The last step that is known to be complete. */ complete = 0;

  /** @param {Definition} definition */
  constructor(definition) {
    this.ends = definition.ends;
    this.openingDays = definition.opening_days;
  }

  /** Return the losses of a layer's key that its trustee has not refuted. @param {number} layer */
  activeLosses(layer) {
    return this.losses.filter((loss) => loss.layer === layer && !loss.isRefuted);
  }

  /** Return a layer's active loss, if its substitute can still open. @param {number} layer */
  loss(layer) {
    return this.activeLosses(layer).findLast((loss) => !this.activeLosses(loss.by).length);
  }
}

/**
 * `cast` returns the board's ballot for a key: empty if there is none, null for no voter's key.
 * `hasBallot`: whether a number is on the board; true while there is none.
 * `openedAt`: the length of the log when the last layer was opened; Infinity if the record does not say.
 *
 * @typedef {{definition: Definition, steps: Uint8Array[], openedAt: number,
 *   cast: (key: Uint8Array) => Uint8Array | null, hasBallot: (number: number) => boolean}} Facts
 * @typedef {Facts & {row: Row, history: History, require: import("./checks.js").Require}} Context
 * @typedef {[Record<string, any>, (fields: any, context: Context) => unknown]} Rule
 */

/** @param {Uint8Array[]} steps @param {Uint8Array} step */
const stepNumber = (steps, step) => steps.findIndex((each) => equal(each, step));

/** Return whether online voting has not ended. @param {Context} context */
const isVoting = ({ history, row }) => !history.closed && !history.isClosedEarly && history.papers === null && row.at < history.ends;

/** Return whether the end is followed by a wait for papers. @param {Context} context */
const awaitsPaper = ({ definition, history }) => definition.paper && history.papers === null && (history.marks.size > 0 || !definition.meeting);

/** Return the earliest time of the `close` row. @param {Context} context */
const closesAt = (context) => context.history.ends + (awaitsPaper(context) ? (context.definition.paper ?? 0) * SECOND_US : 0);

/** @param {Context} context */
function takesPaper(context) {
  const { definition, history, row } = context;
  const isInTime = definition.opens <= row.at && row.at < closesAt(context) && !history.closed && !history.final;
  return definition.paper && isInTime && (isVoting(context) || awaitsPaper(context));
}

/** Each kind of row: the fields of its object, and its rule. @type {Record<string, Rule>} */
const RULES = {
  freeze: [
    { roll: object({ count: integer(), root: data(32) }) },
    ({ roll }, { definition, history, require }) => {
      require(roll.count === definition.roll.count && equal(roll.root, definition.roll.root));
      require(!history.isFrozen);
      history.isFrozen = true;
    },
  ],
  thaw: [
    {},
    (_, { history, require }) => {
      require(!history.announced);
      history.isThawed = true;
    },
  ],
  announce: [
    {},
    (_, { definition, history, row, require }) => {
      require(!history.announced && (definition.codes || definition.meeting || (history.isFrozen && !history.isThawed)));
      history.announced = row;
    },
  ],
  extend: [
    { ends: integer() },
    ({ ends }, context) => {
      const { history, require } = context;
      require(ends > history.ends && isVoting(context));
      history.ends = ends;
    },
  ],
  notice: [
    { text: text(MAX_NOTICE_BYTES, 1) },
    (fields, context) => {
      const { definition, history, row, require } = context;
      require(definition.codes && isVoting(context) && !history.final);
      require(history.notices.push({ text: fields.text, at: row.at }) <= MAX_NOTICES);
    },
  ],
  disputed: [
    { number: integer(1) },
    ({ number }, { definition, hasBallot, history, require }) => {
      require(definition.codes && !history.final && !history.disputed.has(number) && (hasBallot(number) || history.marks.has(number)));
      history.disputed.add(number);
    },
  ],
  paper: [
    markFields,
    ({ key, number }, context) => {
      const { history, require } = context;
      require(takesPaper(context) && history.marks.size < MAX_MARKS);
      require(!history.marks.has(number) && !history.markKeys.has(toBase64(key)) && !hasSmallOrder(key));
      history.marks.add(number);
      history.markKeys.add(toBase64(key));
      if (!isVoting(context)) history.lateMarks++;
    },
  ],
  "paper-done": [
    { marks: integer(), papers: integer() },
    ({ marks, papers }, context) => {
      const { history, require } = context;
      require(takesPaper(context) && !isVoting(context) && marks === history.marks.size && papers <= marks);
      history.papers = papers;
    },
  ],
  "close-early": [
    {},
    (_, context) => {
      const { definition, history, row, require } = context;
      require(definition.close_by_hand && history.announced);
      require(definition.opens <= row.at && isVoting(context));
      history.ends = row.at;
      history.isClosedEarly = true;
    },
  ],
  "withdraw-candidate": [
    { question: anyText, withdrawn: anyText },
    ({ question, withdrawn }, context) => {
      const { definition, history, require } = context;
      const asked = definition.questions.find(({ id }) => id === question);
      require(history.announced && isVoting(context));
      const [choice, earlier] = [asked?.choices.indexOf(withdrawn) ?? -1, history.withdrawn.get(question) ?? []];
      require(asked && candidatesOf(asked).includes(choice) && !earlier.includes(choice));
      history.withdrawn.set(question, [...earlier, choice]);
    },
  ],
  close: [
    {},
    (_, context) => {
      const { history, row, require } = context;
      require(!history.closed && row.at >= closesAt(context));
      history.closed = row;
    },
  ],
  restored: [
    { node: integer(1) },
    ({ node }, { definition, require }) => require(node <= definition.nodes.length),
  ],
  differs: [
    { ballot: data(), key: data(32), node: integer(1), proof: anything, signature: data(64) },
    async ({ ballot, key, node, proof, signature }, { definition, history, row, cast, require }) => {
      const onBoard = cast(key);
      require(history.closed && onBoard && !equal(onBoard, ballot));
      const hash = await digest(ballot);
      require(await isSigned(key, messages.ballot(definition.e, key, hash), signature));
      const { election, key: writtenKey, signature: signed } = row.object;
      const receipt = { ballot: toBase64(hash), election, key: writtenKey, signature: signed };
      require((await signersOf({ ...receipt, proofs: [proof] }, definition)).includes(node));
      history.differs.push(toBase64(await digest(toJson(row.object))));
    },
  ],
  seen: [
    { auditor: integer(1), signature: data(64), step: data(32), time: integer() },
    async ({ auditor, signature, step, time }, { definition, history, steps, require }) => {
      const { e, auditors, trustees } = definition;
      require(auditor <= auditors.length && [0, trustees.length - 1].includes(stepNumber(steps, step)));
      require(await isSigned(auditors[auditor - 1].key, messages.seen(e, step, time), signature));
      history.seen.push({ auditor, step, time });
    },
  ],
  lost: [
    lostFields,
    async (fields, { definition, history, row, steps, require }) => {
      const { e, cluster, trustees } = definition;
      const { layer, by, signature } = fields;
      require(threshold(definition) && by !== layer && Math.max(by, layer) <= trustees.length);
      const step = stepNumber(steps.slice(0, layer), fields.step);
      require(step >= Math.min(history.complete, layer - 1) && !history.loss(layer));
      const message = messages.lost(e, fields, row.id);
      require(await isSigned(trustees[by - 1].signing_key, message, signature));
      history.losses.push({ layer, by, id: row.id, index: row.index, message: await messages.action(cluster, row) });
      const lost = trustees.filter((_, at) => history.activeLosses(at + 1).length);
      require(lost.length <= trustees.length - threshold(definition));
    },
  ],
  here: [
    hereFields,
    async ({ layer, lost, signature }, { definition: { e, trustees }, history, require }) => {
      const loss = history.losses.find((each) => each.layer === layer && equal(each.id, lost));
      require(loss && layer > history.complete);
      const message = messages.here(e, layer, lost);
      require(await isSigned(trustees[layer - 1].signing_key, message, signature));
      /** @type {Loss} */ (loss).isRefuted = true;
    },
  ],
  "go-on": [
    { evidence: list(data(32)), layer: integer(1), step: data(32) },
    ({ evidence, layer, step }, { history, row, steps, require }) => {
      require(isAscending(evidence) && stepNumber(steps, step) === layer - 1);
      history.overrides.push({ layer, evidence: evidence.map(toBase64), index: row.index });
    },
  ],
  lengthen: [
    { opening_days: integer() },
    ({ opening_days: days }, { history, require }) => {
      require(days > history.openingDays);
      history.openingDays = days;
    },
  ],
  page: [{ hash: data(32) }, () => {}],
  outcome: [
    { hash: data(32) },
    (_, { history, row, require }) => {
      require(!history.outcome && !history.final);
      history.outcome = row;
      history.complaintsFrom = row.at;
    },
  ],
  "casting-vote": [
    { question: anyText, vote: oneOf("yes", "no") },
    ({ question }, { definition, history, row, require }) => {
      require(definition.questions.find(({ id }) => id === question)?.casting_vote);
      require(history.outcome && !history.final && !history.castingVotes.has(question));
      history.castingVotes.set(question, row);
    },
  ],
  "write-ins": [
    reviewFields,
    ({ questions }, { definition, history, row, require }) => {
      require(definition.questions.some((question) => question.write_ins));
      require(history.outcome && !history.final && !history.review.length);
      if (definition.version >= 6) {
        for (const { accepted, question: id } of questions) {
          const question = definition.questions.find((asked) => asked.id === id);
          require(!question || !givesAwayListedName(question, accepted));
        }
        history.complaintsFrom = Math.max(history.complaintsFrom, row.at);
      }
      history.review = questions;
    },
  ],
  confirm: [
    { hash: data(32) },
    (_, { definition, history, row, require }) => {
      if (history.final) return;
      const { outcome } = history;
      require(outcome && outcome.object.hash === row.object.hash);
      require(outcome && row.at >= history.complaintsFrom + definition.complaints * SECOND_US);
      history.final = row;
    },
  ],
  annul: [{ reason: anyText }, (_, { history, row }) => (history.final ??= row)],
};

/**
 * Apply a row if it is about this election. An unknown kind is refused. So is a row about anything
 * else, if the election has an electorate.
 *
 * @param {Context} context
 */
async function apply(context) {
  const { definition, history, row, require } = context;
  const isEarly = BEFORE_ANNOUNCEMENT.includes(row.what);
  const [field, own] = isEarly ? ["id", definition.election] : ["election", definition.e];
  if (row.object[field] !== toBase64(own)) {
    require(!definition.codes || (!history.announced && isPreamble(definition, row)));
    return;
  }
  require(!definition.codes || (!isEarly && (history.announced || row.what === "announce")));
  require(Object.hasOwn(RULES, row.what));
  require(CLUSTER_ROWS.includes(row.what) ? !row.by.length && !row.id.length : row.signature.length);
  const [schema, rule] = RULES[row.what];
  const fields = /** @type {any} */ (object({ ...schema, [field]: data() })(row.object, row.what));
  await rule(fields, context);
}

/**
 * Check the audit log, and return the election's history.
 *
 * @param {Facts} facts
 * @param {import("./officers.js").Officers} officers
 * @param {Uint8Array[]} lines
 */
export async function auditActions(facts, officers, lines) {
  const history = new History(facts.definition);
  const ids = new Set();
  const [election, ...steps] = [facts.definition.e, ...facts.steps].map(toBase64);
  for (const [index, written] of lines.entries()) {
    await checking("action-wrong", { file: "actions.jsonl", row: index + 1 }, async (require) => {
      const row = { ...rowFields(fromJson(written), "row"), written, index };
      require([row.by, row.id].every(({ length }) => length === 0 || length === 16));
      require(!ids.has(toBase64(row.id)) && (row.id.length || !row.officer));
      if (row.id.length) ids.add(toBase64(row.id));
      if (row.signature.length) {
        const message = await messages.action(facts.definition.cluster, row);
        require(row.id.length && (await officers.signed(row, message)));
      } else {
        require(!row.by.length || (row.id.length && UNSIGNED_CALLS.includes(row.what)));
        officers.unused.delete(toBase64(row.by));
      }
      if (index >= facts.openedAt) history.complete = facts.definition.trustees.length;
      await apply({ ...facts, history, row, require });
      if (row.object.election === election) history.complete = Math.max(history.complete, steps.indexOf(row.object.step));
    });
  }
  return history;
}
