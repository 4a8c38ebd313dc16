// @ts-check
/** Whether withheld ballots leave a question undecided, as in `quorate_counting.withheld`. A test compares the two. */

import { count } from "./count.js";
import { neededFor } from "./decision.js";
import { sortByAmount } from "./seats.js";

/** @typedef {import("../formats/questions.js").Question} Question */
/** A result in its canonical form. @typedef {Record<string, any>} Result */

/**
 * Return whether withheld votes could change a question's outcome.
 *
 * @param {Question} question
 * @param {Result} result
 * @param {bigint} votes the weight of the withheld ballots, or their number if the question counts heads
 * @param {bigint} [ballots] their number, for a majority by heads; by default, any ballot that is void by heads may be one
 */
export async function couldChange(question, result, votes, ballots = votes) {
  if (!votes || result.decision === "no-quorum") return false;
  if (!["motion", "plurality"].includes(question.method) || spreadCouldChange(question, result, votes)) return true;
  for (const choice of question.choices.keys()) {
    if (result.withdrawn?.includes(choice)) continue;
    if (outcomeOf(question, await recount(question, result, choice, votes, ballots)) !== outcomeOf(question, result)) return true;
  }
  return false;
}

/**
 * Return the winners. The canonical form omits them if they are simply those with the most votes.
 *
 * @param {Question} question
 * @param {Result} result
 * @returns {number[]}
 */
export const winnersOf = ({ seats = 1 }, { counts = [], elected }) =>
  elected ?? sortByAmount(counts.map(BigInt), [...counts.keys()].filter((choice) => counts[choice])).slice(0, seats);

/** Return whether a run-off could arise or change by votes that go to several choices. @param {Question} question @param {Result} result @param {bigint} votes */
function spreadCouldChange({ choices, majority, none_of_the_above: none, runoff = 2, seats = 1 }, { base, counts, decision, ties = [], withdrawn = [] }, votes) {
  if (ties.some((/** @type {{by: string}} */ tie) => tie.by === "all")) return true;
  if (decision !== "vacant" || !majority || !runoff) return false;
  const standing = choices.length - withdrawn.length - (none ? 1 : 0);
  return standing > seats && BigInt(none ? counts[choices.indexOf(none)] : 0) < neededFor(majority, BigInt(base ?? 0) + (majority.of ? 0n : votes));
}

/**
 * Count the totals again, with more votes for one choice.
 *
 * @param {Question} question
 * @param {Result} result
 * @param {number} choice
 * @param {bigint} votes
 * @param {bigint} ballots
 */
function recount(question, result, choice, votes, ballots) {
  const profileOf = (/** @type {Result} */ { counts }, /** @type {bigint} */ more) =>
    question.choices.map((_, each) => ({ answer: [each], weight: BigInt(counts[each]) + (each === choice ? more : 0n) }));
  const majority = question.majority ?? (question.method === "motion" ? { more_than: "1/2" } : undefined);
  const base = BigInt(result.base ?? 0) + (majority?.of ? 0n : votes); // a named base has the withheld votes already
  /** @type {Question} */
  const rules = { ...question, quorum: undefined, majority: majority && { ...majority, of: "entitled" }, ties: question.ties ?? "none" };
  const entitled = { voters: base, weight: base };
  let heads;
  if (question.heads_majority) {
    const more = ballots < BigInt(result.heads.void) ? ballots : BigInt(result.heads.void);
    heads = profileOf(result.heads, more);
    entitled.voters = BigInt(result.heads.base) + (question.heads_majority.of ? 0n : more);
    rules.heads_majority = { ...question.heads_majority, of: "entitled" };
  }
  return count(rules, profileOf(result, votes), new Uint8Array(), { entitled, voted: entitled, invalid: 0n, withdrawn: [], heads });
}

/** @param {Question} question @param {Result} result */
const outcomeOf = (question, result) =>
  question.method === "motion" ? result.decision : JSON.stringify([[...winnersOf(question, result)].sort((a, b) => a - b), result.runoff ?? []]);
