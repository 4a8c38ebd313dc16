// @ts-check
/**
 * The candidates who take part in a count, as in `quorate_counting.slate`. A withdrawn candidate is
 * struck from every answer. Under the single transferable vote, none of the above stands once for
 * each seat.
 */

import { candidatesOf, kindOf, lowestNamingScore, transfersSurplus } from "../formats/questions.js";
import { sum } from "./seats.js";

export class Slate {
  /** For each choice of the slate, its index on the ballot. @type {number[]} */
  originals = [];
  /** For each choice of the ballot, its indexes on the slate. */
  #indexes;
  #withdrawn;

  /** @param {import("../formats/questions.js").Question} question @param {number[]} withdrawn */
  constructor(question, withdrawn) {
    this.#withdrawn = candidatesOf(question).filter((choice) => withdrawn.includes(choice));
    this.#indexes = question.choices.map((name, choice) => {
      const copies = transfersSurplus(question) && name === question.none_of_the_above ? (question.seats ?? 1) : 1;
      return Array.from({ length: this.#withdrawn.includes(choice) ? 0 : copies }, () => this.originals.push(choice) - 1);
    });
    const select = (/** @type {any[] | undefined} */ byChoice) => byChoice && this.originals.map((choice) => byChoice[choice]);
    this.question = { ...question, choices: select(question.choices), list_sizes: select(question.list_sizes) };
  }

  /** Return an answer in the slate's indexes; [] if it names nobody on the slate. @param {any[]} answer */
  translate(answer) {
    const kind = kindOf(this.question);
    if (kind === "choosing") return answer.flatMap((choice) => this.#indexes[choice]);
    if (kind === "scoring") {
      const scores = this.originals.map((choice) => answer[choice]);
      return scores.some((score) => score >= lowestNamingScore(this.question)) ? scores : [];
    }
    return answer.flatMap((/** @type {number[]} */ rank) => {
      const standing = rank.map((choice) => this.#indexes[choice]).filter((indexes) => indexes.length);
      const copies = standing.flatMap((indexes) => indexes.slice(1).map((copy) => [copy]));
      return standing.length ? [standing.map(([first]) => first), ...copies] : [];
    });
  }

  /** Return the slate's result in the ballot's indexes. @param {import("./count.js").Result} result */
  restore(result) {
    const named = (/** @type {number[]} */ choices) => choices.map((choice) => this.originals[choice]);
    const spread = (/** @type {bigint[]} */ amounts) => this.#indexes.map((indexes) => sum(indexes.map((at) => amounts[at])));
    const rows = (/** @type {bigint[][]} */ table) =>
      table.length ? this.#indexes.map(([first]) => table[first] ?? table[0].map(() => 0n)) : [];
    return {
      ...result,
      counts: result.counts.length || !result.valid ? spread(result.counts) : [],
      dropped: named(result.dropped),
      elected: named(result.elected),
      grades: rows(result.grades),
      order: result.order.map(named),
      pairs: rows(result.pairs.map(spread)),
      rounds: result.rounds.map((round) => ({
        ...round,
        of: this.originals[round.of] ?? -1,
        votes: spread(round.votes),
        elected: named(round.elected),
        keep: round.keep && this.#indexes.map(([first]) => round.keep[first] ?? 0n),
      })),
      ties: result.ties.map((tie) => ({ ...tie, among: named(tie.among), chosen: named(tie.chosen) })),
      withdrawn: this.#withdrawn,
    };
  }
}
