// @ts-check
/** How far a result is from another outcome, as in `quorate_counting.margins`. A test compares the two. */

import { candidatesOf, hasLists, isCumulative, isMotion, maxScoreOf } from "../formats/questions.js";
import { count } from "./count.js";
import { neededFor } from "./decision.js";
import { orderByGrades } from "./majority_judgment.js";
import { sortByAmount, sum } from "./seats.js";

/** @typedef {import("../formats/questions.js").Question} Question */
/** A result in its canonical form. @typedef {Record<string, any>} Result */
/** Votes that a count lacks: of ballots that it has as void, of those that it never got, and the most that one choice can gain from unreviewed names. @typedef {{void: bigint, absent: bigint, written?: bigint}} Further */
/** Whether the outcome certainly stays the same with that many more votes. @typedef {(question: Question, result: Result, more: bigint) => boolean} Lead */

/** @type {(string | undefined)[]} */
const BASES_WITH_VOID = ["yes+no+invalid", "ballots"];
/** @type {NonNullable<Question["majority"]>} */
const HALF = { more_than: "1/2" };

/** Read an amount, in the method's units if it has decimals. @param {number | string} [written] */
const amount = (written = 0) => BigInt(String(written).replace(".", ""));
/** @param {(number | string)[]} [written] */
const amounts = (written = []) => written.map(amount);
/** @param {bigint[]} values */
const least = (values) => values.reduce((a, b) => (a < b ? a : b));
/** @param {bigint[]} values */
const most = (values) => values.reduce((a, b) => (a > b ? a : b), 0n);
/** @param {Result} result */
const validOf = ({ counts, valid }) => (valid === undefined ? sum(amounts(counts)) : amount(valid));
/** @param {Question} question @param {Result} result */
const standing = ({ choices }, { withdrawn = [] }) => [...choices.keys()].filter((each) => !withdrawn.includes(each));
/** @param {Question} question @param {Result} result */
const losersOf = (question, result) => standing(question, result).filter((each) => !winnersOf(question, result).includes(each));
/** Return a majority's base with further votes. @param {Question["majority"]} majority @param {bigint} base @param {Further} votes */
const baseWith = (majority, base, votes) => base + (majority?.of ? 0n : votes.void) + (!majority?.of || BASES_WITH_VOID.includes(majority.of) ? votes.absent : 0n);

/**
 * Return the winners. The canonical form omits them if they are simply those with the most votes.
 *
 * @param {Question} question
 * @param {Result} result
 * @returns {number[]}
 */
export const winnersOf = ({ seats = 1 }, { counts = [], elected }) =>
  elected ?? sortByAmount(counts.map(BigInt), [...counts.keys()].filter((choice) => counts[choice])).slice(0, seats);

/**
 * Return whether further votes could change an outcome, or null if the totals do not tell.
 *
 * @param {Question} question
 * @param {Result} result
 * @param {Further} votes
 * @param {Further} heads the same ballots, for a majority by heads
 */
export async function couldAddUp(question, result, votes, heads) {
  const holds = LEADS.get(question.method);
  if (holds) return validOf(result) ? (holds(question, result, votes.void + votes.absent) ? false : null) : true;
  if (question.method === "yes-no-abstain") return !yesVotesHold(question, result, votes);
  if (spreadCouldChange(question, result, votes)) return true;
  if (!question.write_ins) return recountCouldChange(question, result, votes, heads);
  // One unlisted candidate is enough: if several could take a seat, one with all the votes can.
  const withUnlisted = { ...question, choices: [...question.choices, ""] };
  return recountCouldChange(withUnlisted, { ...result, counts: [...(result.counts ?? []), 0] }, votes, heads);
}

/** Return whether the outcome changes if all further votes go to any one choice. @param {Question} question @param {Result} result @param {Further} votes @param {Further} heads */
async function recountCouldChange(question, result, votes, heads) {
  const blank = !isMotion(question) && BASES_WITH_VOID.includes(question.majority?.of) ? [-1] : [];
  for (const choice of [...standing(question, result), ...blank]) {
    const trial = await recount(question, result, choice, votes, heads);
    if (outcomeOf(question, trial) !== outcomeOf(question, result)) return true;
    const isOneShort = [trial, trial.heads ?? trial].every(({ counts, needed }) => amounts(counts)[0] + 1n >= amount(needed));
    if (question.casting_vote && votes.absent && result.decision === "rejected" && isOneShort) return true;
  }
  return false;
}

/** Return whether a run-off could arise or change by votes that go to several choices. @param {Question} question @param {Result} result @param {Further} votes */
function spreadCouldChange({ choices, majority, none_of_the_above: none, runoff = 2, seats = 1, write_ins }, { base, counts, decision, ties = [], withdrawn = [] }, votes) {
  if (ties.some((/** @type {{by: string}} */ tie) => tie.by === "all")) return true;
  if (decision !== "vacant" || !majority || !runoff) return false;
  const candidates = choices.length - withdrawn.length - (none ? 1 : 0);
  return (write_ins || candidates > seats) && amount(none ? counts[choices.indexOf(none)] : 0) < neededFor(majority, baseWith(majority, amount(base), votes));
}

/**
 * Count the totals again, with the further votes for one choice.
 *
 * @param {Question} question
 * @param {Result} result
 * @param {number} choice
 * @param {Further} votes
 * @param {Further} byHeads
 */
function recount(question, result, choice, votes, byHeads) {
  const profileOf = (/** @type {Result} */ { counts }, /** @type {bigint} */ more) =>
    amounts(counts)
      .map((got, each) => ({ answer: [each], weight: got + (each === choice ? more : 0n) }))
      .filter(({ weight }) => weight);
  const majority = question.majority ?? (isMotion(question) ? HALF : undefined);
  const base = baseWith(majority, amount(result.base), votes);
  const isScore = question.method === "score" || isCumulative(question);
  const method = isScore ? "approval" : question.method;
  /** @type {Question} */
  const rules = { ...question, method, quorum: undefined, majority: majority && { ...majority, of: "entitled" }, ties: question.ties ?? "none" };
  const entitled = { voters: base, weight: base };
  let heads;
  if (question.heads_majority) {
    heads = profileOf(result.heads, byHeads.void + byHeads.absent);
    entitled.voters = baseWith(question.heads_majority, amount(result.heads.base), byHeads);
    rules.heads_majority = { ...question.heads_majority, of: "entitled" };
  }
  const more = (votes.void + votes.absent) * BigInt(isScore ? maxScoreOf(question) : 1) + (votes.written ?? 0n);
  return count(rules, profileOf(result, more), new Uint8Array(), { entitled, voted: entitled, invalid: 0n, withdrawn: [], heads });
}

/** @param {Question} question @param {Result} result */
const outcomeOf = (question, result) =>
  isMotion(question) ? result.decision : JSON.stringify([[...winnersOf(question, result)].sort((a, b) => a - b), result.runoff ?? []]);

/** @param {Question} question @param {Result} result @param {Further} votes */
function yesVotesHold(question, result, votes) {
  const { majority = HALF, seats = 1 } = question;
  const [more, counts, winners] = [votes.void + votes.absent, amounts(result.counts), winnersOf(question, result)];
  const passes = (/** @type {number} */ choice, /** @type {bigint} */ moreYes) => {
    const [no, , yes] = amounts(result.grades[choice]);
    const base = majority.of === "yes+no+invalid" ? yes + no + amount(result.void) : majority.of ? amount(result.base) : yes + no;
    return yes + moreYes >= neededFor(majority, baseWith(majority, base, votes));
  };
  const last = winners.length === seats ? least(winners.map((each) => counts[each])) : 0n;
  return winners.every((each) => passes(each, 0n)) && losersOf(question, result).every((each) => !passes(each, more) || counts[each] + more < last);
}

/** @param {Question} question @param {Result} result @param {(one: number, other: number) => boolean} beats */
function orderHolds(question, result, beats) {
  const { choices, none_of_the_above: none, seats = 1 } = question;
  const [winners, losers] = [winnersOf(question, result), losersOf(question, result)];
  const rivals = winners.length < seats ? losers.filter((each) => candidatesOf(question).includes(each)) : [];
  return rivals.every((each) => none && beats(choices.indexOf(none), each)) && winners.every((one) => losers.every((other) => beats(one, other)));
}

/** @type {Lead} */
const gradesHold = (question, result, more) =>
  orderHolds(question, result, (one, other) => {
    const [ahead, behind] = [amounts(result.grades[one]), amounts(result.grades[other])];
    ahead[0] += more;
    behind[behind.length - 1] += more;
    return orderByGrades([ahead, behind]).join(";") === "0;1";
  });

/** @type {Lead} */
function pairsHold(question, result, more) {
  const { choices, default_option, option_quorum = 0, ratios } = question;
  /** @type {bigint[][]} */
  const pairs = result.pairs.map(amounts);
  const passes = (/** @type {number} */ option, /** @type {bigint} */ morePro, /** @type {bigint} */ moreCon) => {
    if (!default_option || !candidatesOf(question).includes(option)) return true;
    const fallback = choices.indexOf(default_option);
    const [pro, con] = [pairs[option][fallback] + morePro, pairs[fallback][option] + moreCon];
    const [high, low] = (ratios?.get(choices[option]) ?? "1:1").split(":").map(BigInt);
    return pro > con && pro * low >= con * high && pro >= option_quorum;
  };
  const stay = winnersOf(question, result).every((each) => passes(each, 0n, more));
  return stay && orderHolds(question, result, (one, other) => pairs[one][other] > pairs[other][one] + more || !passes(other, more, 0n));
}

/** @type {Lead} */
function transfersHold(question, result, more) {
  if (!losersOf(question, result).length) return true;
  const { seats = 1 } = question;
  const [first, second] = result.rounds;
  const unit = 10n ** BigInt(String(first.votes[0]).split(".")[1]?.length ?? 0);
  if (seats === 1 && question.ties !== "none") return exclusionsHold(question, result, more * unit);
  const hasQuota = (/** @type {number} */ each) => amount(result.counts[each]) * BigInt(seats + 1) > validOf(result) + more;
  const follows = second?.step === "surplus" && (first.elected ?? []).every(hasQuota);
  const enough = (amount(result.quota) * unit || amount(second?.quota)) + BigInt(seats) * more * unit;
  const isSafe = (/** @type {number} */ each) => hasQuota(each) || (follows && second.elected?.includes(each) && amount(second.votes[each]) > enough);
  return result.elected.length === seats && result.elected.every(isSafe);
}

/** @type {Lead} */
function exclusionsHold(question, result, more) {
  let [left, certain] = [standing(question, result), amounts(result.rounds[0].votes)];
  for (const round of result.rounds) {
    left = left.filter((each) => each !== round.of);
    const held = left.map((each) => certain[each]);
    if (sum(certain) - sum(held) + more < least(held)) certain = amounts(round.votes);
    if (2n * most(certain) > sum(certain) + more) return true;
  }
  return false;
}

/** @type {Lead} */
function runoffsHold(question, result, more) {
  const [points, gain] = [amounts(result.counts), BigInt(maxScoreOf(question)) * more];
  const far = most([2n * validOf(result) + 3n * more, gain]);
  if (question.ties !== "none" && orderHolds(question, result, (one, other) => points[one] - points[other] > far)) return true;
  let left = standing(question, result);
  for (const { elected: [winner] = [], step, votes } of result.rounds) {
    if (step !== "runoff" || winner === undefined) continue;
    left = left.filter((each) => each !== winner);
    const second = least([points[winner], most(left.map((each) => points[each]))]);
    const rivals = left.filter((each) => points[each] + gain >= second).length;
    if (rivals > 1 || (rivals && 2n * amount(votes[winner]) - sum(amounts(votes)) <= more)) return false;
  }
  return (result.ties ?? []).every((/** @type {{chosen: number[]}} */ { chosen }) => chosen.length);
}

/** @type {Map<string, Lead>} */
const LEADS = new Map([
  ["irv", transfersHold],
  ["majority-judgment", gradesHold],
  ["meek", transfersHold],
  ["schulze", pairsHold],
  ["scottish-stv", transfersHold],
  ["star", runoffsHold],
  ["star/2", runoffsHold],
]);

/**
 * Return whether changing or removing votes could give another outcome, or null if the totals do not tell.
 *
 * @param {Question} question
 * @param {Result} result
 * @param {bigint} votes
 * @param {bigint} ballots their number, for a majority by heads
 */
export function couldTurn(question, result, votes, ballots) {
  const { default_option, method, seats = 1 } = question;
  const [counts, winners] = [amounts(result.counts), winnersOf(question, result)];
  if (isMotion(question)) {
    const leadOf = (/** @type {Result} */ each) => amount(each.counts[0]) - amount(each.needed);
    const spare = [[leadOf(result), votes], ...(result.heads ? [[leadOf(result.heads), ballots]] : [])];
    if (spare.every(([lead]) => lead >= 0n)) return spare.some(([lead, doubtful]) => doubtful > lead);
    return spare.every(([lead, doubtful]) => lead + doubtful + BigInt(question.casting_vote ?? 0) >= 0n);
  }
  if (winners.length !== seats || hasLists(question)) return null;
  if (["approval", "plurality"].includes(method)) {
    const last = least(winners.map((each) => counts[each]));
    if (question.write_ins) counts.push(0n); // an unlisted candidate
    return last - votes < (amount(result.needed) || 1n) || counts.some((got, each) => !winners.includes(each) && last - got <= 2n * votes);
  }
  if (seats > 1 || default_option) return null;
  const [[winner], losers] = [winners, losersOf(question, result)];
  const beats = (/** @type {number} */ each) => amount(result.pairs[winner][each]) - amount(result.pairs[each][winner]) > 2n * votes;
  if (method === "irv" && 2n * counts[winner] - validOf(result) > 2n * votes) return false;
  return method === "schulze" && losers.length && losers.every(beats) ? false : null;
}
