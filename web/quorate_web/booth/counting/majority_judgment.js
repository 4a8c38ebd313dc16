// @ts-check
/** Majority judgment, as `quorate_counting.methods.majority_judgment` specifies it. */

import { fillSeats, groupByAmount, sum } from "./seats.js";
import { gradeTable } from "./totals.js";

/** @type {import("./count.js").Counter} */
export function countMajorityJudgment(question, profile, lot) {
  const grades = gradeTable(question, profile);
  const order = orderByGrades(grades);
  return { counts: [], grades, order, ...fillSeats(order, question.seats ?? 1, lot) };
}

/** Return the rows' numbers, the best first, equal ones together. @param {bigint[][]} grades */
export function orderByGrades(grades) {
  const valid = sum(grades[0]);
  const [lower, upper] = [(valid - 1n) / 2n, valid / 2n];
  const ends = grades.map((row) => row.map((_, grade) => sum(row.slice(0, grade + 1))));
  // Medians are removed from the middle outwards. Only the distances at which some grade changes matter.
  const changes = new Set([0n, ...ends.flat().flatMap((end) => [lower - end + 1n, end - upper])]);
  const distances = [...changes].filter((each) => each >= 0n && each <= lower).sort((a, b) => Number(a - b));
  const places = distances.flatMap((distance) => [lower - distance, upper + distance]);
  // There are at most ten grades, so a choice's medians are the digits of one number.
  const merits = ends.map((row) => BigInt(places.map((place) => row.findIndex((end) => end > place)).join("")));
  return groupByAmount(merits, [...merits.keys()]);
}
