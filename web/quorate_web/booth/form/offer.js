// @ts-check
/**
 * A question as one voter sees it: the order of its choices, and the candidates who have withdrawn.
 * The rules are those of `quorate_counting.paper`; a test compares them.
 */

import { digest } from "../crypto/encoding.js";
import { toHex, utf8 } from "../formats/bytes.js";
import { candidatesOf, isCumulative, kindOf, lowestNamingScore, maxScoreOf, maxWriteIns, votesToSpread } from "../formats/questions.js";
import { splitAnswer, withWritten } from "../formats/written_names.js";

/** @typedef {import("../formats/questions.js").Question} Question */

/**
 * Return each question's choices in the order to show them. A shuffle moves only candidates.
 *
 * @param {{e: Uint8Array, questions: Question[]}} definition
 * @param {string} seed the voter's secret
 */
export const ordersOf = ({ e, questions }, seed) =>
  Promise.all(
    questions.map(async (question) => {
      const moved = question.shuffle ? candidatesOf(question) : [];
      const keyOf = async (/** @type {number} */ choice) =>
        toHex(await digest(utf8(`${seed}${toHex(e)}\0${question.id}\0${choice}`)));
      const keyed = await Promise.all(moved.map(async (choice) => ({ choice, key: await keyOf(choice) })));
      const shuffled = keyed.sort((a, b) => (a.key < b.key ? -1 : 1)).map(({ choice }) => choice);
      return [...new Set([...shuffled, ...question.choices.keys()])];
    }),
  );

/**
 * Return the candidates who have withdrawn, by a server's word. Anything else in it is ignored.
 *
 * @param {Question} question
 * @param {Record<string, unknown>} [claimed] by question id
 */
export function withdrawnFrom(question, claimed) {
  const choices = claimed?.[question.id];
  return Array.isArray(choices) ? candidatesOf(question).filter((each) => choices.includes(each)) : [];
}

/**
 * Return the question with bounds that the remaining choices can meet.
 *
 * @param {Question} question
 * @param {number[]} withdrawn
 * @returns {Question}
 */
export function offered(question, withdrawn) {
  if (!withdrawn.length) return question;
  const candidates = candidatesOf(question).length;
  const remaining = question.choices.length - withdrawn.length;
  const shortfall = Math.max(0, Math.min(question.min, candidates) - (candidates - withdrawn.length));
  const min = Math.max(1, question.min - shortfall);
  const votes = votesToSpread(question) - (question.min - min); // `complete` needs the rest
  return {
    ...question,
    ...(isCumulative(question) && { votes, max_per_candidate: Math.min(maxScoreOf(question), votes) }),
    min,
    max: Math.max(1, Math.min(question.max, remaining + maxWriteIns(question))),
    blank: question.blank !== false || !remaining,
  };
}

/**
 * Return the listed choices that an answer chooses, ranks or scores.
 *
 * @param {Question} question
 * @param {any[]} answer
 * @returns {number[]}
 */
export function namedChoices(question, answer) {
  const { chosen } = splitAnswer(answer);
  if (kindOf(question) !== "scoring") return chosen.flat();
  return [...chosen.keys()].filter((choice) => chosen[choice] >= lowestNamingScore(question));
}

/**
 * Return an answer to the `offered` question as one that the definition accepts: filled up with
 * withdrawn candidates, whom the count strikes out.
 *
 * @param {Question} question
 * @param {any[]} answer
 * @param {number[]} withdrawn ascending
 */
export function complete(question, answer, withdrawn) {
  const named = namedChoices(question, answer);
  const { names } = splitAnswer(answer);
  const absent = Math.max(0, question.min - named.length - names.length);
  const added = withdrawn.filter((each) => !named.includes(each)).slice(0, absent);
  if (!added.length || (!answer.length && question.blank !== false)) return answer;
  if (kindOf(question) === "ranking") return [...answer, ...added.map((choice) => [choice])];
  if (kindOf(question) === "choosing") return withWritten([...named, ...added], names);
  const lowest = lowestNamingScore(question);
  const scores = question.choices.map((_, at) => (added.includes(at) ? lowest : (answer[at] ?? lowest - 1)));
  return [...scores, ...answer.slice(scores.length)];
}
