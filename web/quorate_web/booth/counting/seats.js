// @ts-check
/** Ordering choices, and filling seats with tie-breaks. Amounts are BigInts; choices are indexes. */

/** @typedef {{step: string, among: number[], chosen: number[], by: string, round?: number, earlier?: number}} Tie */
/** The lot: its name in a tie, and an order with the winner first. @typedef {{name: string, order: (choices: number[]) => number[]}} Lot */

/** @param {bigint[]} amounts */
export const sum = (amounts) => amounts.reduce((total, each) => total + each, 0n);

/** Return choices by descending amount, tied ones in ballot order. @param {bigint[]} amounts @param {number[]} choices */
export const sortByAmount = (amounts, choices) => [...choices].sort((a, b) => Number(amounts[b] - amounts[a]) || a - b);

/** Return choices by descending amount, tied ones together. @param {bigint[]} amounts @param {number[]} choices */
export function groupByAmount(amounts, choices) {
  /** @type {Map<bigint, number[]>} */
  const levels = new Map();
  for (const choice of sortByAmount(amounts, choices)) levels.set(amounts[choice], [...(levels.get(amounts[choice]) ?? []), choice]);
  return [...levels.values()];
}

/**
 * Give the seats to the first choices of an order. Seats stay empty where a tie stands.
 *
 * @param {number[][]} order
 * @param {number} seats
 * @param {Lot} lot
 * @param {{name: string, measure: (among: number[]) => bigint[]}[]} [tieBreaks] tried in turn before the lot; the higher amount wins
 * @returns {{elected: number[], ties: Tie[]}}
 */
export function fillSeats(order, seats, lot, tieBreaks = []) {
  /** @type {number[]} */
  const elected = [];
  for (const among of order) {
    const vacancies = seats - elected.length;
    if (!vacancies) break;
    if (among.length <= vacancies) {
      elected.push(...among);
      continue;
    }
    for (const [at, { name, measure }] of tieBreaks.entries()) {
      const levels = groupByAmount(measure(among), among);
      if (levels.length === 1) continue;
      const chosen = levels.reduce((kept, level) => (kept.length < vacancies ? [...kept, ...level] : kept));
      const rest = fillSeats(levels, vacancies, lot, tieBreaks.slice(at + 1));
      return { elected: [...elected, ...rest.elected], ties: [{ step: "elect", among, chosen, by: name }, ...rest.ties] };
    }
    const chosen = lot.name === "none" ? [] : lot.order(among).slice(0, vacancies).sort((a, b) => a - b);
    return { elected: [...elected, ...chosen], ties: [{ step: "elect", among, chosen, by: lot.name }] };
  }
  return { elected, ties: [] };
}
