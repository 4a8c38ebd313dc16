// @ts-check
/** The Schulze method with winning votes, as `quorate_counting.methods.schulze` specifies it. */

import { candidatesOf } from "../formats/questions.js";
import { fillSeats, sum } from "./seats.js";

/** @type {import("./count.js").Counter} */
export function countSchulze(question, profile, lot) {
  const pairs = pairwiseMatrix(question, profile);
  const dropped = droppedOptions(question, pairs);
  let left = [...pairs.keys()].filter((choice) => !dropped.includes(choice));
  const paths = strongestPaths(pairs, left, sum(profile.map(({ weight }) => weight)));
  const order = [];
  while (left.length) {
    const level = left.filter((b) => left.every((a) => paths[a][b] <= paths[b][a]));
    order.push(level);
    left = left.filter((choice) => !level.includes(choice));
  }
  return { counts: [], order, pairs, dropped, ...fillSeats(order, question.seats ?? 1, lot) };
}

/**
 * Return how many voters prefer each choice (row) to each other one (column).
 *
 * @param {import("../formats/questions.js").Question} question
 * @param {import("./count.js").Profile} profile
 */
function pairwiseMatrix({ choices, no_opinion }, profile) {
  const pairs = choices.map(() => choices.map(() => 0n));
  for (const { answer, weight } of profile) {
    const behind = new Set(no_opinion ? answer.flat() : choices.keys());
    for (const rank of answer) {
      for (const choice of rank) behind.delete(choice);
      for (const choice of rank) for (const other of behind) pairs[choice][other] += weight;
    }
  }
  return pairs;
}

/**
 * Return the options that fail against the default option.
 *
 * @param {import("../formats/questions.js").Question} question
 * @param {bigint[][]} pairs
 */
function droppedOptions(question, pairs) {
  const { choices, default_option, option_quorum = 0, ratios } = question;
  if (!default_option) return [];
  const fallback = choices.indexOf(default_option);
  return candidatesOf(question).filter((option) => {
    const [pro, con] = [pairs[option][fallback], pairs[fallback][option]];
    const [more, fewer] = (ratios?.get(choices[option]) ?? "1:1").split(":").map(BigInt);
    return !(pro > con && pro * fewer >= con * more && pro >= option_quorum);
  });
}

/**
 * Return the strength of the strongest path between each two choices (Floyd-Warshall).
 *
 * @param {bigint[][]} pairs
 * @param {number[]} among
 * @param {bigint} valid
 */
function strongestPaths(pairs, among, valid) {
  const paths = pairs.map((row, a) => row.map((pro, b) => (pro > pairs[b][a] ? pro * (valid + 1n) + valid - pairs[b][a] : 0n)));
  for (const over of among) {
    for (const a of among) {
      for (const b of among) {
        const weakest = paths[a][over] < paths[over][b] ? paths[a][over] : paths[over][b];
        if (weakest > paths[a][b]) paths[a][b] = weakest;
      }
    }
  }
  return paths;
}
