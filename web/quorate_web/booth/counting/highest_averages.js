// @ts-check
/** Seats for party lists, as `quorate_counting.methods.highest_averages` specifies them. */

import { neededFor } from "./decision.js";
import { fillSeats, sum } from "./seats.js";
import { addUp } from "./totals.js";

/** @type {import("./count.js").Counter} */
export function countHighestAverages(question, profile, lot) {
  const { list_sizes, method, seats = 1, threshold } = question;
  const { counts } = addUp(question, profile, lot);
  const needed = threshold ? neededFor(threshold, sum(counts)) : 0n;
  const lists = [...counts.keys()];
  const won = lists.map(() => 0);
  const divisor = (/** @type {number} */ list) => BigInt(won[list] * (method === "dhondt" ? 1 : 2) + 1);
  const isAhead = (/** @type {number} */ a, /** @type {number} */ b) => counts[a] * divisor(b) > counts[b] * divisor(a);
  /** @type {[number[], import("./seats.js").Tie[]]} */
  const [elected, ties] = [[], []];
  while (elected.length < seats && !ties.length) {
    const open = lists.filter((list) => counts[list] && counts[list] >= needed && won[list] < (list_sizes?.[list] ?? seats));
    if (!open.length) break;
    const best = open.reduce((leader, list) => (isAhead(list, leader) ? list : leader));
    const seated = fillSeats([open.filter((list) => !isAhead(best, list))], seats - elected.length, lot);
    for (const list of seated.elected) won[list]++;
    elected.push(...seated.elected);
    ties.push(...seated.ties);
  }
  return { counts, elected, ties, base: needed && sum(counts), needed, dropped: lists.filter((list) => counts[list] < needed) };
}
