// @ts-check
/**
 * Recounting one question of a sealed election, to the canonical result of `quorate_counting`. A
 * test compares the two on random profiles.
 */

import { hasLists } from "../formats/questions.js";
import { splitAnswer } from "../formats/written_names.js";
import { decide } from "./decision.js";
import { countHighestAverages } from "./highest_averages.js";
import { SPOILT, drawLot } from "./lot.js";
import { countMajorityJudgment } from "./majority_judgment.js";
import { MEEK_UNIT, countMeek } from "./meek.js";
import { countSchulze } from "./schulze.js";
import { sortByAmount, sum } from "./seats.js";
import { Slate } from "./slate.js";
import { countStar } from "./star.js";
import { addUp, countTotals, countYesNoAbstain } from "./totals.js";
import { STV_UNIT, countInstantRunoff, countScottishStv } from "./transfers.js";

/** @typedef {import("../formats/questions.js").Question} Question */
/** Each distinct valid answer, or `SPOILT`, with its total weight. @typedef {{answer: any, weight: bigint}[]} Profile */
/** @typedef {{voters: bigint, weight: bigint}} Headcount */
/**
 * `invalid`: the ballots that are not in the profile. `heads` and `invalidHeads`: the same with one
 * vote for each voter, for a question with `heads_majority`.
 *
 * @typedef {{entitled: Headcount, voted: Headcount, invalid: bigint, withdrawn: number[], presence?: Presence,
 *   heads?: Profile, invalidHeads?: bigint}} Context
 */
/** The attendance in a meeting. @typedef {Record<"members" | "present" | "represented" | "excluded" | "voting", Headcount>} Presence */
/** @typedef {(question: Question, profile: Profile, lot: import("./seats.js").Lot) => Partial<Result>} Counter */
/**
 * The fields of `quorate_counting.result.Result`.
 *
 * @typedef {Record<"blank" | "valid" | "void" | "quota" | "base" | "needed", bigint> &
 *   Record<"elected" | "runoff" | "dropped" | "withdrawn", number[]> &
 *   Record<"counts" | "needed_by_choice", bigint[]> & Record<"pairs" | "grades", bigint[][]> &
 *   {order: number[][], rounds: import("./transfers.js").Round[], ties: import("./seats.js").Tie[],
 *   decision: string, quorum?: {met: boolean}, heads?: {counts: bigint[], needed: bigint},
 *   write_ins?: {answers: bigint, votes: bigint}}} Result
 */

/** @type {Map<string, Counter>} */
const COUNTERS = new Map([
  ["approval", countTotals],
  ["cumulative", countTotals],
  ["dhondt", countHighestAverages],
  ["irv", countInstantRunoff],
  ["majority-judgment", countMajorityJudgment],
  ["meek", countMeek],
  ["motion", addUp],
  ["plurality", countTotals],
  ["sainte-lague", countHighestAverages],
  ["schulze", countSchulze],
  ["score", countTotals],
  ["scottish-stv", countScottishStv],
  ["star", countStar],
  ["star/2", countStar],
  ["yes-no-abstain", countYesNoAbstain],
]);
/** The units in one vote, for the methods whose rounds have decimals. @type {Record<string, bigint>} */
export const UNITS = { meek: MEEK_UNIT, "scottish-stv": STV_UNIT };

/**
 * Return a question's result as JSON values.
 *
 * @param {Question} question
 * @param {Profile} profile
 * @param {Uint8Array} seed of the lot
 * @param {Context} context
 */
export async function count(question, profile, seed, context) {
  return countWithLot(question, profile, await drawLot(question, profile, seed), context);
}

/**
 * Count like `count`, with a lot that may have been drawn from other answers.
 *
 * @param {Question} question
 * @param {Profile} profile
 * @param {number[]} places each choice's place in the lot
 * @param {Context} context
 */
export function countWithLot(question, profile, places, context) {
  const lotFor = (/** @type {number[]} */ originals) => ({
    name: question.ties ?? "lot",
    order: (/** @type {number[]} */ choices) => [...choices].sort((a, b) => places[originals[a]] - places[originals[b]] || a - b),
  });
  const total = (/** @type {Profile} */ answers) => sum(answers.map(({ weight }) => weight));
  const slate = new Slate(question, context.withdrawn);
  const given = profile.filter(({ answer }) => answer === SPOILT || answer.length);
  /** @type {Profile} */
  const standing = [];
  let onlyWritten = 0n;
  for (const { answer, weight } of given) {
    if (answer === SPOILT) continue;
    const { chosen, names } = splitAnswer(answer);
    const translated = slate.translate(chosen);
    if (translated.length) standing.push({ answer: translated, weight });
    else if (names.length) onlyWritten += weight;
  }
  const counted = slate.restore({
    ...emptyResult(slate.originals.length),
    blank: total(profile) - total(given),
    valid: total(standing),
    void: total(given) - total(standing) - onlyWritten,
    write_ins: question.write_ins ? totalWriteIns(profile) : undefined,
    ...(standing.length && COUNTERS.get(question.method)(slate.question, standing, lotFor(slate.originals))),
  });
  counted.valid += onlyWritten; // although their names count for nobody yet
  return canonicalResult(question, decide(question, counted, lotFor([...places.keys()]), context));
}

/** Return the votes for written names, if there are any. @param {Profile} profile */
export function totalWriteIns(profile) {
  const totals = { answers: 0n, votes: 0n };
  for (const { answer, weight } of profile) {
    const votes = answer === SPOILT ? [] : splitAnswer(answer).votes;
    if (votes.length) totals.answers += weight;
    totals.votes += weight * sum(votes.map(BigInt));
  }
  return totals.answers ? totals : undefined;
}

/** @param {number} choices @returns {Result} */
export function emptyResult(choices) {
  const amounts = { blank: 0n, valid: 0n, void: 0n, quota: 0n, base: 0n, needed: 0n, counts: Array(choices).fill(0n) };
  const choiceLists = { elected: [], runoff: [], dropped: [], withdrawn: [], order: [] };
  return { ...amounts, ...choiceLists, needed_by_choice: [], pairs: [], grades: [], rounds: [], ties: [], decision: "" };
}

/**
 * Return the canonical form, which omits what is empty or follows from the rest.
 *
 * @param {Question} question
 * @param {Result} result
 * @returns {Record<string, any>}
 */
export function canonicalResult(question, { blank, valid, elected, ...rest }) {
  const { id, method, seats = 1 } = question;
  const { counts, decision, quota, rounds, ties } = rest;
  const leaders = sortByAmount(counts, [...counts.keys()].filter((choice) => counts[choice])).slice(0, seats);
  const isObvious = elected.join() === leaders.join() && !ties.length && !rounds.length && !decision;
  const unit = UNITS[method];
  const figure = (/** @type {bigint} */ amount) => (unit ? `${amount / unit}.${String(unit + (amount % unit)).slice(1)}` : amount);
  const roundsJson = rounds.map((round) => ({
    step: round.step,
    votes: round.votes.map(figure),
    ...(round.of >= 0 && { of: round.of }),
    ...withoutEmpty({ elected: round.elected, cut: round.cut && figure(round.cut), lost: round.lost && figure(round.lost) }),
    ...(round.keep && { keep: round.keep.map(figure), quota: figure(round.quota) }),
  }));
  return toJsonValues({
    blank,
    id,
    ...(valid !== sum(counts) && { valid }),
    ...(!isObvious && { elected }),
    ...(hasLists(question) && { seats: counts.map((_, list) => elected.filter((each) => each === list).length) }),
    ...withoutEmpty({ ...rest, quota: quota / STV_UNIT, rounds: roundsJson }),
  });
}

/** @param {Record<string, any>} fields */
const withoutEmpty = (fields) => Object.fromEntries(Object.entries(fields).filter(([, value]) => value && value.length !== 0));

/** Replace each BigInt by a number, or by a string if a number would round it. @param {unknown} value */
export const toJsonValues = (value) =>
  JSON.parse(
    JSON.stringify(value, (_, each) => {
      if (typeof each !== "bigint") return each;
      return each <= Number.MAX_SAFE_INTEGER ? Number(each) : String(each);
    }),
  );
