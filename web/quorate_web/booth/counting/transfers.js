// @ts-check
/** Instant run-off and the Scottish single transferable vote, as in `quorate_counting.methods`. */

import { sortByAmount, sum } from "./seats.js";

/** One vote under the Scottish rules, which keep five decimals. */
export const STV_UNIT = 100_000n;

/** @typedef {{step: string, of: number, votes: bigint[], elected: number[], lost?: bigint, cut?: bigint, quota?: bigint, keep?: bigint[]}} Round */
/** @typedef {import("../formats/questions.js").Question} Question */

/** @type {import("./count.js").Counter} */
export function countInstantRunoff(question, profile, lot) {
  const state = new TransferCount(question.choices.length, profile, lot, 1n);
  const counts = [...state.votes];
  state.endRound("first", -1, []);
  while (state.continuing.length > 2) {
    const loser = state.pick("exclude", state.continuing);
    if (loser === null) break;
    state.continuing = state.continuing.filter((choice) => choice !== loser);
    state.transfer(loser, state.votes[loser]);
    state.endRound("exclude", loser, []);
  }
  const { continuing, rounds, ties } = state;
  const last = rounds[rounds.length - 1];
  const hasMajority = (/** @type {Round} */ { votes }, /** @type {number} */ choice) => votes[choice] * 2n > sum(votes);
  const picked = continuing.length > 2 ? null : state.pick("elect", continuing);
  const elected = picked === null ? continuing.filter((choice) => hasMajority(last, choice)) : [picked];
  for (const winner of elected) (rounds.find((round) => hasMajority(round, winner)) ?? last).elected = [winner];
  return { counts, elected, rounds, ties };
}

/** @type {import("./count.js").Counter} */
export function countScottishStv(question, profile, lot) {
  const { choices, seats = 1 } = question;
  const state = new TransferCount(choices.length, profile, lot, STV_UNIT);
  const counts = state.votes.map((votes) => votes / STV_UNIT);
  const quota = (sum(counts) / BigInt(seats + 1) + 1n) * STV_UNIT;

  const endStage = (/** @type {string} */ step, /** @type {number} */ of) => {
    const reached = state.continuing.filter((choice) => state.votes[choice] >= quota);
    const others = state.continuing.filter((choice) => !reached.includes(choice));
    const vacancies = seats - state.elected.length - reached.length;
    state.endRound(step, of, sortByAmount(state.votes, [...reached, ...unopposed(question, others, vacancies)]));
  };

  endStage("first", -1);
  while (state.continuing.length && state.elected.length < seats) {
    const above = state.elected.filter((choice) => state.votes[choice] > quota);
    const step = above.length ? "surplus" : "exclude";
    const source = state.pick(step, above.length ? above : contenders(question, state.continuing));
    if (source === null) break;
    state.continuing = survivors(question, state.continuing, source);
    state.transfer(source, state.votes[source] - (above.length ? quota : 0n));
    endStage(step, source);
  }
  return { counts, elected: state.elected, quota, rounds: state.rounds, ties: state.ties };
}

/** None of the above stands once for each seat. @param {Question} question @param {number[]} among */
const copiesIn = ({ choices, none_of_the_above }, among) => among.filter((choice) => choices[choice] === none_of_the_above);

/** Return who can be excluded: of the copies, only the first. @param {Question} question @param {number[]} continuing */
export const contenders = (question, continuing) => continuing.filter((choice) => copiesIn(question, continuing).indexOf(choice) < 1);

/** Return who continues without `loser`. Copies go together. @param {Question} question @param {number[]} continuing @param {number} loser */
export function survivors(question, continuing, loser) {
  const copies = copiesIn(question, continuing);
  return continuing.filter((choice) => !(copies.includes(loser) ? copies : [loser]).includes(choice));
}

/** Return who takes the vacancies because nobody else is left. @param {Question} question @param {number[]} continuing @param {number} vacancies */
export const unopposed = (question, continuing, vacancies) =>
  continuing.length <= vacancies || contenders(question, continuing).length === 1 ? continuing.slice(0, vacancies) : [];

/** The state of a count: the continuing choices, their ballots, and the rounds so far. */
class TransferCount {
  /** @type {number[]} */
  elected = [];
  /** @type {Round[]} */
  rounds = [];
  /** @type {import("./seats.js").Tie[]} */
  ties = [];
  #lost = 0n;
  #cut = 0n;
  #lot;
  /** For each choice, the ballots that count for it. @type {{ranking: number[], weight: bigint, value: bigint}[][]} */
  #piles;

  /**
   * @param {number} choices
   * @param {import("./count.js").Profile} profile
   * @param {import("./seats.js").Lot} lot
   * @param {bigint} unit the value of one vote
   */
  constructor(choices, profile, lot, unit) {
    this.continuing = [...Array(choices).keys()];
    this.#lot = lot;
    this.#piles = this.continuing.map(() => []);
    for (const { answer, weight } of profile) this.#piles[answer[0][0]].push({ ranking: answer.flat(), weight, value: unit });
    this.votes = this.#piles.map((pile) => sum(pile.map(({ weight }) => weight)) * unit);
  }

  /** Transfer a choice's ballots at a total value of `amount`. @param {number} source @param {bigint} amount */
  transfer(source, amount) {
    const held = this.votes[source];
    this.votes[source] -= amount;
    this.#cut += amount;
    for (const ballot of this.#piles[source].splice(0)) {
      const value = held ? (amount * ballot.value) / held : 0n;
      const next = ballot.ranking.find((choice) => this.continuing.includes(choice));
      this.#cut -= value * ballot.weight;
      if (next === undefined) {
        this.#lost += value * ballot.weight;
      } else {
        this.votes[next] += value * ballot.weight;
        this.#piles[next].push({ ...ballot, value });
      }
    }
  }

  /** @param {string} step @param {number} of @param {number[]} elected */
  endRound(step, of, elected) {
    this.elected.push(...elected);
    this.continuing = this.continuing.filter((choice) => !elected.includes(choice));
    this.rounds.push({ step, of, votes: [...this.votes], lost: this.#lost, cut: this.#cut, elected });
  }

  /**
   * Return the choice with the fewest votes to exclude, else with the most; null if a tie stands.
   * A tie is broken by the latest earlier round in which the votes differed, and then by the lot.
   *
   * @param {string} step
   * @param {number[]} candidates
   */
  pick(step, candidates) {
    const end = step === "exclude" ? -1 : 0;
    const extremes = (/** @type {bigint[]} */ votes, /** @type {number[]} */ choices) => {
      const extreme = votes[Number(sortByAmount(votes, choices).at(end))];
      return choices.filter((choice) => votes[choice] === extreme);
    };
    const round = this.rounds.length;
    let among = extremes(this.votes, candidates);
    for (let earlier = round - 1; earlier > 0; earlier--) {
      const chosen = extremes(this.rounds[earlier - 1].votes, among);
      if (chosen.length < among.length) this.ties.push({ step, among, chosen, by: "round", round, earlier });
      among = chosen;
    }
    if (among.length === 1) return among[0];
    const chosen = this.#lot.name === "none" ? [] : [Number(this.#lot.order(among).at(end))];
    this.ties.push({ step, among, chosen, by: this.#lot.name, round });
    return chosen[0] ?? null;
  }
}
