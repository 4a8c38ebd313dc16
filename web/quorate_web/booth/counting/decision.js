// @ts-check
/** A question's decision rules: quorum, majority, run-off and none of the above. See `quorate_counting.decision`. */

import { candidatesOf, hasLists, isMotion, isYesOrNo, transfersSurplus } from "../formats/questions.js";
import { SPOILT } from "./lot.js";
import { fillSeats, groupByAmount, sum } from "./seats.js";

/** @typedef {import("../formats/questions.js").Question} Question */
/** @typedef {import("./count.js").Context} Context */
/** @typedef {import("./count.js").Result} Result */
/** @typedef {import("./seats.js").Lot} Lot */

const MORE_THAN_HALF = { more_than: "1/2" };

/**
 * Return a counter's result with the question's rules applied.
 *
 * @param {Question} question
 * @param {Result} counted
 * @param {Lot} lot
 * @param {Context} context
 * @returns {Result}
 */
export function decide(question, counted, lot, context) {
  const { choices, default_option, majority, none_of_the_above, quorum, seats = 1 } = question;
  const hasSpareSeats = seats > choices.length && !hasLists(question);
  if (!(quorum || majority || isYesOrNo(question) || none_of_the_above || default_option || hasSpareSeats)) return counted;
  const result = { ...counted, void: counted.void + context.invalid };
  if (isMotion(question)) {
    Object.assign(result, decideMotion(question, result, context));
  } else if (default_option) {
    const failure = hasStandingTie(result) ? "tied" : "rejected";
    result.decision = result.elected.some((choice) => candidatesOf(question).includes(choice)) ? "adopted" : failure;
  } else {
    Object.assign(result, elect(question, result, lot, context));
    result.decision = result.runoff.length ? "run-off" : "vacant";
    if (hasStandingTie(result)) result.decision = "tied";
    if (result.elected.length === seats) result.decision = "elected";
  }
  if (!quorum) return result;
  result.quorum = checkQuorum(quorum, context);
  if (result.quorum.met) return result;
  return {
    ...result,
    decision: "no-quorum",
    elected: [],
    runoff: [],
    ties: result.ties.filter((tie) => tie.round && tie.step !== "elect"),
    rounds: result.rounds.map((round) => ({ ...round, elected: [] })),
  };
}

/** @param {Result} result */
const hasStandingTie = ({ ties }) => ties.some(({ chosen }) => !chosen.length);

/**
 * Return the smallest count that meets a threshold.
 *
 * @param {{at_least?: string | number, more_than?: string | number}} threshold
 * @param {bigint} base
 */
export function neededFor({ at_least, more_than }, base) {
  const [numerator, denominator] = String(more_than ?? at_least).split("/").map(BigInt);
  const [whole, rest] = denominator ? [(base * numerator) / denominator, (base * numerator) % denominator] : [numerator, 0n];
  return whole + (rest || more_than ? 1n : 0n) || 1n;
}

/** @param {NonNullable<Question["quorum"]>} quorum @param {Context} context */
function checkQuorum(quorum, { entitled, presence, voted }) {
  const all = (/** @type {"voters" | "weight"} */ by) => {
    if (!presence) return entitled[by];
    return quorum.counts ? presence.members[by] : presence.members[by] - presence.excluded[by];
  };
  const attending = { present: [presence?.present], represented: [presence?.present, presence?.represented] };
  const counted = /** @type {import("./count.js").Headcount[]} */ (quorum.counts ? attending[quorum.counts] : [voted]);
  const attendance = (/** @type {"voters" | "weight"} */ by) => ({
    entitled: all(by),
    needed: neededFor(quorum, all(by)),
    voted: sum(counted.map((each) => each[by])),
  });
  const measures = {
    ...(quorum.by !== "weight" && { heads: attendance("voters") }),
    ...(quorum.by && { weight: attendance("weight") }),
  };
  return { ...measures, met: Object.values(measures).every((each) => each.voted >= each.needed) };
}

/**
 * Return the base of the required majority, and the votes that it takes.
 *
 * @param {Question} question
 * @param {bigint} forOrAgainst
 * @param {Result} result
 * @param {Context} context
 */
function majorityOf({ majority, weighted }, forOrAgainst, result, { entitled, presence }) {
  const by = weighted === false ? "voters" : "weight";
  const base = {
    "yes+no": forOrAgainst,
    "yes+no+invalid": forOrAgainst + result.void,
    ballots: result.valid + result.blank + result.void,
    present: (presence?.voting ?? entitled)[by],
    entitled: presence ? presence.members[by] - presence.excluded[by] : entitled[by],
  }[majority?.of ?? "yes+no"];
  return { base, needed: neededFor(majority ?? MORE_THAN_HALF, base) };
}

/** @param {Question} question @param {Result} result @param {Context} context */
function decideMotion(question, result, context) {
  const [yes, no] = result.counts;
  const { base, needed } = majorityOf(question, yes + no, result, context);
  const heads = question.heads_majority && countHeads(question, result, context);
  const missed = [{ counts: result.counts, needed }, ...(heads ? [heads] : [])].filter((each) => each.counts[0] < each.needed);
  const isTied = missed.every(({ counts: [pro, con], needed: least }) => pro > 0n && pro === con && pro === least - 1n);
  const failure = question.casting_vote && isTied ? "tied" : "rejected";
  return { base, needed, heads, decision: missed.length ? failure : "adopted" };
}

/** Count a motion again, with one vote for each voter. @param {Question} question @param {Result} result @param {Context} context */
function countHeads(question, result, context) {
  const { heads = [], invalidHeads = 0n } = context;
  const voters = (/** @type {unknown} */ given) => sum(heads.filter(({ answer }) => JSON.stringify(answer) === JSON.stringify(given)).map(({ weight }) => weight));
  const counts = question.choices.map((_, choice) => voters([choice]));
  const totals = { counts, blank: voters([]), void: voters(SPOILT) + invalidHeads };
  const byHeads = { ...question, majority: question.heads_majority, weighted: false };
  return { ...totals, ...majorityOf(byHeads, counts[0] + counts[1], { ...result, ...totals, valid: sum(counts) }, context) };
}

/** @typedef {(question: Question, result: Result, lot: Lot, context: Context) => Partial<Result>} Rule */

/** @type {Rule} */
function elect(question, result, lot, context) {
  if (isYesOrNo(question)) return electByYesVotes(question, result, lot, context);
  if (["plurality", "approval", "score", "cumulative"].includes(question.method)) return electByTotals(question, result, lot, context);
  return question.none_of_the_above ? electAheadOfNone(question, result, lot, context) : {};
}

/** @type {Rule} */
function electByYesVotes(question, result, lot, context) {
  const grades = result.grades.length ? result.grades : question.choices.map(() => [0n, 0n, 0n]);
  const majorities = grades.map(([no, , yes]) => majorityOf(question, yes + no, result, context));
  const passed = [...grades.keys()].filter((choice) => result.counts[choice] >= majorities[choice].needed);
  const fewerNoVotes = { name: "no-votes", measure: () => grades.map(([no]) => -no) };
  return {
    ...fillSeats(groupByAmount(result.counts, passed), question.seats ?? 1, lot, [fewerNoVotes]),
    ...(["ballots", "present", "entitled"].includes(question.majority?.of ?? "") && majorities[0]),
    grades,
    needed_by_choice: majorities.map(({ needed }) => needed),
  };
}

/** @type {Rule} */
function electByTotals(question, result, lot, context) {
  const { majority, runoff: perSeat = 2, seats = 1 } = question;
  const { counts } = result;
  const { base, needed } = majority ? majorityOf(question, result.valid, result, context) : result;
  const candidates = candidatesOf(question);
  const toBeat = sum(counts.filter((_, choice) => !candidates.includes(choice)));
  const passed = candidates.filter((choice) => counts[choice] > toBeat && counts[choice] >= needed);
  const seated = { base, needed, ...fillSeats(groupByAmount(counts, passed), seats, lot) };
  if (!majority || passed.length >= seats || toBeat >= needed) return seated;

  const vacancies = seats - seated.elected.length;
  const places = vacancies * perSeat;
  const runoff = [];
  const ties = [];
  for (const level of groupByAmount(counts, candidates.filter((choice) => !passed.includes(choice) && counts[choice]))) {
    if (runoff.length >= places) break;
    runoff.push(...level);
    if (runoff.length > places) ties.push({ step: "runoff", among: level, chosen: level, by: "all" });
  }
  return runoff.length > vacancies ? { ...seated, runoff: runoff.sort((a, b) => a - b), ties } : seated;
}

/** @type {Rule} */
function electAheadOfNone(question, { elected, order, rounds, ties }, lot) {
  const { choices, none_of_the_above = "", seats = 1 } = question;
  const none = choices.indexOf(none_of_the_above);
  if (order.length) return fillSeats(order.slice(0, order.findIndex((level) => level.includes(none))), seats, lot);
  if (transfersSurplus(question) || seats === 1 || !elected.includes(none)) return { elected: elected.filter((choice) => choice !== none) };
  // Seat by seat: once none of the above wins one, the later rounds decide nothing.
  const last = rounds.findIndex((round) => round.elected.includes(none)) + 1;
  return { elected: elected.slice(0, elected.indexOf(none)), rounds: rounds.slice(0, last), ties: ties.filter(({ round }) => round <= last) };
}
