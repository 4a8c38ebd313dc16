// @ts-check
/**
 * The immutable definition of a sealed election, which all parties sign before it opens.
 *
 * Its hash E is printed on every letter, and fixes the keys of trustees and nodes. A page that has
 * E from the letter or its link therefore needs to trust nobody for the definition.
 */

import { hasSmallOrder } from "../crypto/ed25519.js";
import { isPublicKey } from "../crypto/hpke.js";
import { CodedError } from "../errors.js";
import { regroupBits, toHex } from "./bytes.js";
import { fromJson } from "./canonical_json.js";
import { ballotWeights, checkMeetingVote, meetingFields } from "./meeting.js";
import { ENGLISH, formatNumber } from "./numbers.js";
import { needsVersion3, needsVersion5, needsVersion6, needsWeights, question } from "./questions.js";
import { data, fieldError, flag, integer, list, matching, object, oneOf, text } from "./schema.js";
import { electionHash } from "./signed_messages.js";

const BASE32 = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";
const PRINTED_BYTES = 20;
const MAX_LATECOMERS = 100_000;
const MAX_PAPER_S = 90 * 86_400;
const LAYER_OVERHEAD_BYTES = 48; // the ephemeral key and the authentication tag

/** @type {import("./schema.js").Schema<Uint8Array>} */
const signingKey = (value, where) => {
  const key = data(32)(value, where);
  if (hasSmallOrder(key)) throw fieldError(where, "is a key that anybody can sign for");
  return key;
};

/** @type {import("./schema.js").Schema<Uint8Array>} */
const sealingKey = (value, where) => {
  const key = data(32)(value, where);
  if (!isPublicKey(key)) throw fieldError(where, "is not a valid encryption key");
  return key;
};

const name = text(256, 1);
const head = object({ count: integer(), root: data(32) });
const required = {
  auditors: list(object({ key: signingKey, name }), 0, 100),
  ca: data(32),
  classes: list(object({ holders: integer(1), weight: integer(1) }), 1, 1000),
  cluster: data(16),
  complaints: integer(),
  election: data(16),
  ends: integer(1),
  groups: list(name, 0, 200),
  min_cast: integer(1),
  min_class: integer(1),
  nodes: list(object({ name, receipt_key: signingKey }), 1, 25),
  opening_days: integer(),
  opens: integer(),
  padded: integer(64, 4096),
  questions: list(question, 1, 100),
  salt: data(16),
  small: oneOf("accept", "withhold"),
  suite: list(integer(), 3, 3),
  title: text(1000, 1),
  trustees: list(
    object({ deposit_key: sealingKey, name, opening_key: sealingKey, signing_key: signingKey }),
    1,
    7,
  ),
  version: oneOf(1, 2, 3, 4, 5, 6),
  wait_board: integer(),
  wait_last: integer(),
};
const optional = {
  close_by_hand: oneOf(true),
  description: text(4000, 1),
  key_holder: oneOf("officer"),
  meeting: meetingFields,
  other_cas: list(data(), 1, 20),
  page: data(32),
  weight_unit: matching(/^(0\.0{0,8}1|1\/([2-9]|[1-9][0-9]{1,8}))$/, 11),
};
const withRoll = object({ ...required, late_roll: flag, reissues: integer(), roll: head }, { ...optional, by_heads: oneOf(true) });
const withElectorate = object(
  { ...required, codes: oneOf("election", "lasting"), electorate: head, latecomers: integer(0, MAX_LATECOMERS) },
  { ...optional, audience: data(32), officers_see_voters: oneOf(true), paper: integer(1, MAX_PAPER_S) },
);

/**
 * @param {any} value
 * @returns {ReturnType<typeof withRoll> & Partial<ReturnType<typeof withElectorate>>}
 */
function fields(value) {
  if (value?.codes === undefined) return withRoll(value, "definition");
  const read = withElectorate(value, "definition");
  return { ...read, late_roll: false, reissues: 0, roll: read.electorate };
}

/**
 * The fields are those of docs/security/sealed-format.md, with their bytes decoded:
 * `election` is its id, 16
 * bytes; times are microseconds since 1970, waits seconds. And besides: `e`, its hash; `printed`, E
 * as it stands on letters; `written`, its own bytes; `majority`, how many nodes that is.
 * With `codes` it has an electorate, and `roll` is the head of that.
 *
 * @typedef {ReturnType<typeof fields> & {e: Uint8Array, printed: string, written: Uint8Array,
 *   majority: number}} Definition
 */

/**
 * Read a definition. Throws CodedError if it is invalid.
 *
 * @param {Uint8Array} written
 * @returns {Promise<Definition>}
 */
export async function readDefinition(written) {
  const read = fields(fromJson(written));
  const version = versionOf(read);
  if (read.version !== version) throw fieldError("definition.version", `must be ${version} for this content`);
  if (read.key_holder && read.trustees.length > 1) throw fieldError("definition.key_holder", "must be the only trustee");
  if (read.suite.join() !== "32,1,1") throw fieldError("definition.suite", "is not known here");
  if (read.by_heads && (read.meeting || read.classes.some((of) => of.weight > 1) || needsWeights(read.questions))) {
    throw fieldError("definition.by_heads", "is only for an election that uses no weights, outside a meeting");
  }
  if (read.codes && !read.meeting && !needsWeights(read.questions) && read.classes.some((of) => of.weight > 1)) {
    throw fieldError("definition.classes", "must have only the weight 1: no question uses weights");
  }
  if (read.groups.length === 0 && (read.meeting || !read.codes)) {
    throw fieldError("definition.groups", "may be empty only with an electorate, outside a meeting");
  }
  if (read.meeting && read.latecomers) throw fieldError("definition.latecomers", "must be 0 in a meeting");
  if (read.meeting?.entitled.guests && !read.codes) throw fieldError("definition.meeting", "has guests, and no electorate");
  checkMeetingVote(read);
  const keys = [
    ...read.auditors.map((each) => each.key),
    ...read.nodes.map((each) => each.receipt_key),
    ...read.trustees.flatMap((each) => [each.deposit_key, each.opening_key, each.signing_key]),
  ];
  if (new Set(keys.map(toHex)).size < keys.length) throw fieldError("definition", "has a key twice");
  const e = await electionHash(written);
  const majority = Math.floor(read.nodes.length / 2) + 1;
  return Object.freeze({ ...read, e, printed: formatFingerprint(e), written, majority });
}

/** Return the oldest version that can express a definition. @param {ReturnType<typeof fields>} read */
function versionOf({ by_heads, close_by_hand, codes, description, groups, key_holder, meeting, other_cas, questions, small, version, weight_unit }) {
  // Any election with write-ins may have version 6, for its rules of the review.
  if (version === 6 && questions.some((each) => each.write_ins)) return 6;
  if (groups.length === 0 || questions.some(needsVersion6)) return 6;
  if (questions.some(needsVersion5)) return 5;
  if (weight_unit || questions.some((each) => each.heads_majority)) return 4;
  if (codes || by_heads || (meeting && small === "accept")) return 4;
  if (close_by_hand || description || key_holder || meeting || questions.some(needsVersion3)) return 3;
  return other_cas ? 2 : 1;
}

/** Return the values of `group` that its voters have. In an electorate, these are the kinds. @param {Definition} definition */
export const voterGroups = ({ codes, groups }) => (codes ? ["member", "own-keys"] : groups);

/** Return the name of the record's file that says who may vote. @param {Definition} definition */
export const rollFile = ({ codes }) => (codes ? "electorate.jsonl" : "roll.jsonl");

/**
 * Return the weight of a ballot outside a meeting, given its voter's weight on the roll.
 *
 * @param {Definition} definition
 * @param {number} onRoll
 */
export const classOf = ({ by_heads }, onRoll) => (by_heads ? 1 : onRoll);

/**
 * Return the weight of an entitled voter's ballot, given their entry on the roll.
 *
 * @param {Definition} definition
 * @param {{number: number, weight: number}} voter
 */
export const ballotWeight = (definition, { number, weight }) =>
  (definition.meeting && ballotWeights(definition.meeting).get(number)) ?? classOf(definition, weight);

/**
 * Return a weight as the share that it stands for, as `format_weight` in `sentences.py` does.
 *
 * @param {{weight_unit?: string}} definition
 * @param {number | bigint} weight
 * @param {import("./numbers.js").NumberFormat} [format]
 */
export function formatWeight({ weight_unit: unit }, weight, format = ENGLISH) {
  if (!unit) return formatNumber(weight, format);
  if (unit.startsWith("1/")) return `${weight}${unit.slice(1)}`;
  const places = unit.length - "0.".length;
  const digits = String(weight).padStart(places + 1, "0");
  const whole = digits.slice(0, -places);
  const decimals = digits.slice(-places);
  return formatNumber(Number(decimals) === 0 ? whole : `${whole}.${decimals}`, format);
}

/**
 * Return the first 20 bytes of E, as somebody typed or copied them from a letter. Throws CodedError.
 *
 * @param {string} text
 */
export function readFingerprint(text) {
  const letters = text.replace(/[\s\p{Pd}]/gu, "").replace(/[a-z]/g, (each) => each.toUpperCase());
  if (!/^[A-Z2-7]{32}$/.test(letters)) throw new CodedError("election-printed");
  const values = Array.from(letters, (letter) => BASE32.indexOf(letter));
  return Uint8Array.from(regroupBits(values, 5, 8));
}

/**
 * Return a ballot's length after a number of layers are opened.
 *
 * @param {Definition} definition
 * @param {number} layer
 */
export const entryBytes = ({ padded, trustees }, layer) =>
  padded + LAYER_OVERHEAD_BYTES * (trustees.length - layer);

/**
 * Return 20 bytes as 32 letters and digits (RFC 4648, section 6).
 *
 * @param {Uint8Array} bytes
 */
export const toBase32 = (bytes) =>
  regroupBits(bytes, 8, 5)
    .map((value) => BASE32[value])
    .join("");

/** Return the hash of an election or a charter as people compare it. @param {Uint8Array} hash */
export const formatFingerprint = (hash) => toBase32(hash.subarray(0, PRINTED_BYTES)).replace(/(.{4})(?=.)/g, "$1-");
