// @ts-check
/** Both versions of STAR, as `quorate_counting.methods.star` specifies them. */

import { fillSeats, groupByAmount, sortByAmount, sum } from "./seats.js";
import { addUp, gradeTable } from "./totals.js";

/** @typedef {import("./transfers.js").Round} Round */
/** @typedef {import("./seats.js").Tie} Tie */

/** @type {import("./count.js").Counter} */
export function countStar(question, profile, lot) {
  const { choices, method, none_of_the_above, seats = 1 } = question;
  const isOfficial = method === "star/2";
  const { counts } = addUp(question, profile, lot);
  const valid = sum(profile.map(({ weight }) => weight));
  const headToHead = (/** @type {number[]} */ among) => {
    const higher = choices.map(() => 0n);
    for (const { answer, weight } of profile) {
      for (const a of among) for (const b of among) if (answer[a] > Math.max(answer[b], 0)) higher[a] += weight;
    }
    return higher;
  };
  const preferred = { name: "head-to-head", measure: (/** @type {number[]} */ among) => headToHead(isOfficial && among.length > 2 ? [] : among) };
  const points = { name: "points", measure: () => counts };
  const fives = { name: "fives", measure: () => gradeTable(question, profile).map((row) => row[5]) };

  /** @type {[number[], Round[], Tie[]]} */
  const [elected, rounds, ties] = [[], [], []];
  while (elected.length < Math.min(seats, choices.length)) {
    const left = [...choices.keys()].filter((choice) => !elected.includes(choice));
    /** @type {Round} */
    const scores = { step: "score", of: -1, votes: counts.map((amount, choice) => (left.includes(choice) ? amount : 0n)), elected: [] };
    rounds.push(scores);
    if (isOfficial && choices.length <= seats && !none_of_the_above) {
      scores.elected = sortByAmount(counts, left);
      return { counts, elected: scores.elected, rounds };
    }
    const finalists = fillSeats(groupByAmount(counts, left), 2, lot, [preferred, fives]);
    ties.push(...finalists.ties.map((tie) => ({ ...tie, step: "runoff", round: rounds.length })));
    if (finalists.elected.length < Math.min(2, left.length)) break;

    const votes = headToHead(finalists.elected);
    const winner = fillSeats(groupByAmount(votes, finalists.elected), 1, lot, [points, fives]);
    rounds.push({ step: "runoff", of: -1, votes, lost: valid - sum(votes), elected: winner.elected });
    ties.push(...winner.ties.map((tie) => ({ ...tie, round: rounds.length })));
    if (!winner.elected.length) break;
    elected.push(...winner.elected);
  }
  return { counts, elected, rounds, ties };
}
