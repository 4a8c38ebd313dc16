// @ts-check
/** The methods that add up votes: plurality, approval, score, cumulative votes, motions and yes-no-abstain. */

import { kindOf, maxScoreOf } from "../formats/questions.js";
import { fillSeats, groupByAmount } from "./seats.js";

const ABSTAIN = 1; // the middle one of the grades No, Abstain and Yes

/** @type {import("./count.js").Counter} */
export function countTotals(question, profile, lot) {
  const { counts } = addUp(question, profile, lot);
  const withVotes = [...counts.keys()].filter((choice) => counts[choice]);
  return { counts, ...fillSeats(groupByAmount(counts, withVotes), question.seats ?? 1, lot) };
}

/** @type {(...given: Parameters<import("./count.js").Counter>) => {counts: bigint[]}} */
export function addUp(question, profile) {
  const counts = question.choices.map(() => 0n);
  const isScored = kindOf(question) === "scoring";
  for (const { answer, weight } of profile) {
    for (const [at, value] of answer.entries()) {
      if (!isScored) counts[value] += weight;
      else if (value > 0) counts[at] += BigInt(value) * weight;
    }
  }
  return { counts };
}

/** @type {import("./count.js").Counter} */
export function countYesNoAbstain(question, profile) {
  const grades = gradeTable(question, profile, ABSTAIN);
  return { counts: grades.map(([, , yes]) => yes), grades };
}

/**
 * Return how many voters gave each choice each score.
 *
 * @param {import("../formats/questions.js").Question} question
 * @param {import("./count.js").Profile} profile
 * @param {number} [skipped] the score of a choice that an answer skips
 * @returns {bigint[][]}
 */
export function gradeTable(question, profile, skipped = 0) {
  const grades = question.choices.map(() => Array(maxScoreOf(question) + 1).fill(0n));
  for (const { answer, weight } of profile) {
    for (const [choice, grade] of answer.entries()) grades[choice][grade < 0 ? skipped : grade] += weight;
  }
  return grades;
}
