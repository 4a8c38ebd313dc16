// @ts-check
/** Meek's single transferable vote, as `quorate_counting.methods.meek` specifies it. */

import { sortByAmount, sum } from "./seats.js";
import { contenders, survivors, unopposed } from "./transfers.js";

/** One vote, with nine decimals. */
export const MEEK_UNIT = 1_000_000_000n;
const SURPLUS_LIMIT = 1_000n;

/** @typedef {import("./count.js").Profile} Profile */
/** @typedef {import("./transfers.js").Round & ReturnType<typeof distribute>} Round */
/** @typedef {import("./seats.js").Tie} Tie */

/** @param {bigint} dividend @param {bigint} divisor */
const divideUp = (dividend, divisor) => (dividend + divisor - 1n) / divisor;

/** @type {import("./count.js").Counter} */
export function countMeek(question, profile, lot) {
  const { choices, seats = 1 } = question;
  const keep = choices.map(() => MEEK_UNIT);
  /** @type {[number[], Round[], Tie[]]} */
  const [elected, rounds, ties] = [[], [], []];
  let hopeful = [...choices.keys()];
  let cause = { step: "first", of: -1 };
  const first = { ...cause, ...distribute(pathsOf(profile, hopeful, elected), keep, seats), elected: [] };
  while (elected.length < seats && hopeful.length) {
    const rest = unopposed(question, hopeful, seats - elected.length);
    if (rest.length) {
      if (cause.step !== "surplus") rounds.push(rounds.length ? fillRound(rounds[rounds.length - 1], cause.of, keep) : first);
      const last = rounds[rounds.length - 1];
      for (const list of [elected, last.elected]) list.push(...sortByAmount(last.votes, rest));
      break;
    }
    const { surplus, ...round } = iterate(pathsOf(profile, hopeful, elected), keep, seats, hopeful, elected);
    rounds.push({ ...cause, ...round });
    elected.push(...round.elected);
    hopeful = hopeful.filter((choice) => !elected.includes(choice));
    cause = { step: "surplus", of: -1 };
    if (round.elected.length) continue;

    const candidates = contenders(question, hopeful);
    const fewest = round.votes[sortByAmount(round.votes, candidates)[candidates.length - 1]];
    const among = candidates.filter((choice) => round.votes[choice] <= fewest + surplus);
    const chosen = among.length > 1 && lot.name === "none" ? [] : lot.order(among).slice(-1);
    if (among.length > 1) ties.push({ step: "exclude", among, chosen, by: lot.name, round: rounds.length });
    if (!chosen.length) break;
    cause = { step: "exclude", of: chosen[0] };
    const left = survivors(question, hopeful, chosen[0]);
    for (const choice of hopeful) if (!left.includes(choice)) keep[choice] = 0n;
    hopeful = left;
  }
  return { counts: first.votes.map((votes) => votes / MEEK_UNIT), elected, rounds, ties };
}

/**
 * Merge the ballots that pass through the same elected candidates to the same hopeful one.
 *
 * @param {Profile} profile
 * @param {number[]} hopeful
 * @param {number[]} elected
 * @returns {Profile}
 */
function pathsOf(profile, hopeful, elected) {
  const paths = new Map();
  for (const { answer, weight } of profile) {
    const path = [];
    for (const [choice] of answer) {
      if (hopeful.includes(choice) || elected.includes(choice)) path.push(choice);
      if (hopeful.includes(choice)) break;
    }
    paths.set(path.join(), { answer: path, weight: weight + (paths.get(path.join())?.weight ?? 0n) });
  }
  return [...paths.values()];
}

/** Return the figures of one pass. @param {Profile} paths @param {bigint[]} keep @param {number} seats */
function distribute(paths, keep, seats) {
  const votes = keep.map(() => 0n);
  let lost = 0n;
  for (const { answer, weight } of paths) {
    let value = MEEK_UNIT;
    for (const choice of answer) {
      const kept = divideUp(value * keep[choice], MEEK_UNIT);
      votes[choice] += kept * weight;
      value -= kept;
    }
    lost += value * weight;
  }
  return { votes, lost, keep: [...keep], quota: sum(votes) / BigInt(seats + 1) + 1n };
}

/**
 * Lower the factors in `keep` until the round ends, and return its last pass.
 *
 * @param {Profile} paths
 * @param {bigint[]} keep
 * @param {number} seats
 * @param {number[]} hopeful
 * @param {number[]} elected
 */
function iterate(paths, keep, seats, hopeful, elected) {
  for (let previous = null; ; ) {
    const pass = distribute(paths, keep, seats);
    const { quota, votes } = pass;
    const winners = sortByAmount(votes, hopeful.filter((choice) => votes[choice] >= quota));
    const surplus = sum(elected.map((choice) => votes[choice] - quota));
    if (winners.length || surplus < SURPLUS_LIMIT || (previous !== null && surplus >= previous)) {
      return { ...pass, elected: winners, surplus: surplus > 0n ? surplus : 0n };
    }
    previous = surplus;
    for (const choice of elected) {
      const factor = divideUp(divideUp(keep[choice] * quota, MEEK_UNIT) * MEEK_UNIT, votes[choice] || 1n);
      keep[choice] = factor < MEEK_UNIT ? factor : MEEK_UNIT;
    }
  }
}

/** Nothing is transferred after the last exclusion. @param {ReturnType<typeof distribute>} last @param {number} of @param {bigint[]} keep */
function fillRound({ lost, quota, votes }, of, keep) {
  const left = votes.map((amount, choice) => (choice === of ? 0n : amount));
  return { step: "fill", of, votes: left, lost: lost + votes[of], quota, keep, elected: [] };
}
