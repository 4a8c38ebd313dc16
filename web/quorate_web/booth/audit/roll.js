// @ts-check
/**
 * The signed roll or the electorate, and the board's rows against it. Ballots that no voter signed
 * would let their author subtract them from the result and read the rest.
 */

import { mapInBatches } from "../batches.js";
import { hasSmallOrder, isSigned } from "../crypto/ed25519.js";
import { digest, tag, u64 } from "../crypto/encoding.js";
import { merkleRoot } from "../crypto/merkle.js";
import { concat, equal, toBase64 } from "../formats/bytes.js";
import { fromJson, toJson } from "../formats/canonical_json.js";
import { classOf, entryBytes, rollFile, voterGroups } from "../formats/definition.js";
import { ballotWeights, cardGroup } from "../formats/meeting.js";
import { anything, data, integer, list, object, oneOf, text } from "../formats/schema.js";
import { isSignedByVoter } from "./board.js";
import { check, checking, Violation } from "./checks.js";
import { matchesRoll } from "./meeting.js";

/** @typedef {import("../formats/definition.js").Definition} Definition */
/** @typedef {import("./checks.js").Require} Require */
/**
 * `weight` is 1 if the definition has `by_heads`.
 *
 * @typedef {{group: string, weight: number, key: Uint8Array, version: number, isLate: boolean,
 *   formerKeys: Uint8Array[], hasOwnKeys?: boolean, isRemoved?: boolean}} Voter
 */
/** Everybody who could vote, with their ballot's key and weight, by number. @typedef {Map<number, {key: Uint8Array, weight: number, hasOwnKeys?: boolean}>} Electorate */

const positive = integer(1);
const keys = { ballot_key: data(32), login_key: data(32) };
const standing = { group: text(Number.MAX_SAFE_INTEGER), weight: positive };
const CHANGES = new Map(
  Object.entries({
    add: { ...keys, ...standing, name: data(32) },
    change: standing,
    reissue: { ...keys, version: positive },
    strike: {},
  }).map(([act, fields]) => [act, object({ act: oneOf(act), number: positive, ...fields })]),
);
const batch = object({ acts: list(anything, 1), by: data(16), seq: positive, signature: data() });
const replacement = object({
  ...keys,
  act: oneOf("replace-key"),
  number: positive,
  signatures: list(data(64), 3, 3),
  version: positive,
});

/** Return the kinds of an electorate's entries, apart from cards. @param {Definition} definition */
const personKinds = (definition) => [...voterGroups(definition), ...(definition.meeting ? ["guest"] : [])];

class Roll {
  /** @type {Map<number, Voter>} */
  voters = new Map();
  /** All login and ballot keys so far. @type {Set<string>} */
  keys = new Set();
  #previous = new Uint8Array(0);
  #seq = 0;
  #lastAdded = 0;
  /** These two count since the definition's head. In a meeting's electorate they leave out cards and added members. */
  added = 0;
  reissued = 0;

  /** @param {Definition} definition @param {import("./officers.js").Officers} officers */
  constructor(definition, officers) {
    this.definition = definition;
    this.officers = officers;
  }

  /** @param {Uint8Array} line @param {number} index */
  append(line, index) {
    const isLate = index >= this.definition.roll.count;
    return checking("roll-wrong", { file: rollFile(this.definition), row: index + 1 }, async (require) => {
      const value = /** @type {any} */ (fromJson(line));
      if (value.acts) return this.#batch(batch(value, "batch"), isLate, require);
      require(!isLate && !this.definition.codes);
      return this.#replace(replacement(value, "keys"), require);
    });
  }

  /** Return whether the voters' weights are the definition's classes, or fit its entitled set. */
  matchesClasses() {
    const { classes, meeting } = this.definition;
    const groups = voterGroups(this.definition);
    if (meeting) return matchesRoll(this.definition, new Map([...this.voters].filter(([, voter]) => !voter.isRemoved)));
    const held = new Map();
    for (const { group, weight, isRemoved } of this.voters.values()) {
      if (!isRemoved && groups.includes(group)) held.set(weight, (held.get(weight) ?? 0) + 1);
    }
    return held.size === classes.length && classes.every((of) => held.get(of.weight) === of.holders);
  }

  /** @param {ReturnType<typeof batch>} row @param {boolean} isLate @param {Require} require */
  async #batch(row, isLate, require) {
    const { cluster, codes, election, meeting } = this.definition;
    const message = concat(
      codes ? concat(tag("electorate"), cluster, meeting?.entitled.meeting ?? election) : concat(tag("roll"), cluster),
      u64(row.seq),
      await digest(this.#previous),
      await merkleRoot(row.acts.map(toJson)),
    );
    require(row.seq === ++this.#seq && (await this.officers.signed(row, message, "registrar")));
    this.#previous = message;
    for (const value of row.acts) {
      const schema = CHANGES.get(value.act);
      require(schema);
      const change = /** @type {any} */ (schema?.(value, "change"));
      if (codes) require(this.#fitsElectorate(change, isLate));
      else if (isLate && change.act !== "add") require(change.act === "reissue" && ++this.reissued <= this.definition.reissues);
      this.#change(change, isLate, require);
    }
  }

  /** Count a change of an electorate, and return whether it is allowed there. @param {any} change @param {boolean} isLate */
  #fitsElectorate({ act, group, number, weight }, isLate) {
    const { classes, latecomers = 0, meeting } = this.definition;
    const kinds = personKinds(this.definition);
    const kind = this.voters.get(number)?.group ?? "";
    if (act === "reissue" && isLate) {
      if (kinds.includes(kind)) this.reissued++;
      return true;
    }
    if (act !== "add") return meeting && !isLate && (act !== "change" || group === kind);
    if (meeting) return kinds.includes(group) || group === cardGroup(meeting);
    if (!kinds.includes(group)) return false;
    if (isLate) return ++this.added <= latecomers && classes.some((of) => of.weight === weight);
    const isAscending = number > this.#lastAdded;
    this.#lastAdded = number;
    return isAscending;
  }

  /** @param {any} change @param {boolean} isLate @param {Require} require */
  #change(change, isLate, require) {
    const { act, number, group } = change;
    const weight = classOf(this.definition, change.weight);
    if (act === "add") {
      require(!this.voters.has(number));
      const hasOwnKeys = Boolean(this.definition.codes) && group === "own-keys";
      const voter = { group, weight, key: change.ballot_key, version: 0, isLate, formerKeys: [], hasOwnKeys };
      this.voters.set(number, voter);
      this.#setKeys(voter, { ...change, version: 1 }, require);
      return;
    }
    const named = this.voters.get(number);
    const bringsBack = act === "change" && this.definition.codes && personKinds(this.definition).includes(group);
    if (named && bringsBack) named.isRemoved = false;
    const voter = this.#voter(number, require);
    if (act === "change") Object.assign(voter, { group, weight });
    else if (act === "strike") voter.isRemoved = true;
    else {
      require(!voter.hasOwnKeys);
      voter.formerKeys.push(voter.key);
      this.#setKeys(voter, change, require);
    }
  }

  /** @param {ReturnType<typeof replacement>} row @param {Require} require */
  async #replace(row, require) {
    const voter = this.#voter(row.number, require);
    const head = concat(tag("replace-key"), this.definition.cluster, u64(row.number), u64(row.version));
    const message = concat(head, row.login_key, row.ballot_key);
    for (const [at, key] of [voter.key, row.login_key, row.ballot_key].entries()) {
      require(await isSigned(key, message, row.signatures[at]));
    }
    this.#setKeys(voter, row, require);
    voter.hasOwnKeys = true;
  }

  /** @param {number} number @param {Require} require */
  #voter(number, require) {
    const voter = this.voters.get(number);
    require(voter && !voter.isRemoved);
    return /** @type {Voter} */ (voter);
  }

  /**
   * @param {Voter} voter
   * @param {{ballot_key: Uint8Array, login_key: Uint8Array, version: number}} row
   * @param {Require} require
   */
  #setKeys(voter, row, require) {
    require(row.version === ++voter.version);
    for (const key of [row.login_key, row.ballot_key]) {
      require(!hasSmallOrder(key) && !this.keys.has(toBase64(key)));
      this.keys.add(toBase64(key));
    }
    voter.key = row.ballot_key;
  }
}

/**
 * Check the roll, and return it with its voters by number.
 *
 * @param {Definition} definition
 * @param {import("./officers.js").Officers} officers
 * @param {Uint8Array[]} lines
 */
export async function auditRoll(definition, officers, lines) {
  const roll = new Roll(definition, officers);
  const frozen = lines.slice(0, definition.roll.count);
  check(frozen.length === definition.roll.count && equal(await merkleRoot(frozen), definition.roll.root), "file-other", rollFile(definition));
  for (const [index, line] of frozen.entries()) await roll.append(line, index);
  check(roll.matchesClasses(), definition.meeting ? "entitled-wrong" : "file-other", rollFile(definition));
  for (let index = frozen.length; index < lines.length; index++) {
    await roll.append(lines[index], index);
  }
  return roll;
}

/**
 * @param {Definition} definition
 * @param {Map<number, Voter>} voters
 * @returns {Electorate}
 */
export function electorateOf(definition, voters) {
  const { classes, codes, late_roll, meeting } = definition;
  const groups = voterGroups(definition);
  if (meeting) return new Map([...ballotWeights(meeting)].map(([number, weight]) => [number, { ...voters.get(number), weight }]));
  const weights = new Set(classes.map(({ weight }) => weight));
  const mayVote = (/** @type {Voter} */ { group, isLate, isRemoved, weight }) =>
    !isRemoved && groups.includes(group) && weights.has(weight) && (late_roll || codes || !isLate);
  return new Map([...voters].filter(([, voter]) => mayVote(voter)));
}

/**
 * Check that a different voter of the electorate has signed each ballot, or their mark's key.
 *
 * @param {Definition} definition
 * @param {import("./board.js").Board} board
 * @param {Electorate} electorate
 * @param {import("./paper.js").Marks} marks
 * @param {(part: number) => void} progress
 */
export async function auditBallots(definition, { rows, signers }, electorate, marks, progress) {
  const isValid = async (/** @type {import("./board.js").Row} */ row, /** @type {number} */ at) => {
    const voter = electorate.get(row.number);
    const isEntitled = voter?.weight === row.weight && equal(marks.get(row.number) ?? voter.key, row.key) && row.number > (rows[at - 1]?.number ?? 0);
    return isEntitled && row.ballot.length === entryBytes(definition, 0) && isSignedByVoter(definition, row);
  };
  const row = (await mapInBatches(rows, isValid, progress)).indexOf(false) + 1;
  if (row) throw new Violation({ code: "ballot-invalid", details: { file: "board.jsonl", row }, who: signers });
}
