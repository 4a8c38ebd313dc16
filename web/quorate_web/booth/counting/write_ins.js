// @ts-check
/**
 * Counting a question again after an officer's review of its write-ins. `quorate_counting.write_ins`
 * has the rules, and a test compares the two.
 */

import { isCumulative, maxScoreOf } from "../formats/questions.js";
import { isWrittenName, sortNames, splitAnswer } from "../formats/written_names.js";
import { countWithLot, toJsonValues, totalWriteIns } from "./count.js";
import { SPOILT, drawLot } from "./lot.js";

/** @typedef {import("../formats/questions.js").Question} Question */
/** @typedef {import("./count.js").Profile} Profile */
/** The name for each accepted spelling. @typedef {Map<string, string>} Accepted */

const MAX_NEW_NAMES = 100;

/** Return the question that a result's numbers refer to. @param {Question} question @param {Record<string, any>} result */
export const withNewNames = (question, { write_ins }) => ({ ...question, choices: [...question.choices, ...(write_ins?.names ?? [])] });

/**
 * Return the result as JSON values, or null if the review breaks a rule.
 *
 * @param {Question} question
 * @param {Profile} profile
 * @param {Uint8Array} seed of the lot
 * @param {import("./count.js").Context} context
 * @param {Accepted} accepted
 */
export async function countReviewed(question, profile, seed, context, accepted) {
  const spellings = new Set(sortNames(profile.flatMap(({ answer }) => (answer === SPOILT ? [] : splitAnswer(answer).names))));
  if (![...accepted.keys()].every((spelling) => spellings.has(spelling))) return null;

  // A new name takes the place of its first spelling, so its wording cannot steer a tie.
  const lotNumbers = new Map(question.choices.map((name, choice) => [name, choice]));
  for (const [position, spelling] of [...spellings].entries()) {
    const name = accepted.get(spelling);
    if (name !== undefined && !lotNumbers.has(name)) lotNumbers.set(name, question.choices.length + position);
  }
  const choices = [...lotNumbers.keys()];
  const names = choices.slice(question.choices.length);
  if (!areNewNames(question, names) || bringsBackWithdrawn(question, accepted, context.withdrawn)) return null;

  const places = await drawLot(question, profile, seed, [...lotNumbers.values()]);
  const { reviewed, moved } = moveVotes({ ...question, choices }, profile, accepted);
  const result = countWithLot({ ...question, choices }, reviewed, places, context);
  return { ...result, write_ins: toJsonValues({ ...totalWriteIns(profile), moved, names }) };
}

/**
 * Return the answers with choices for their spellings, and the votes that each choice has gained.
 *
 * @param {Question} question with the new names
 * @param {Profile} profile
 * @param {Accepted} accepted
 */
function moveVotes(question, profile, accepted) {
  const { choices } = question;
  const mostVotes = isCumulative(question) ? maxScoreOf(question) : 1;
  const moved = choices.map(() => 0n);
  const reviewed = profile.map(({ answer, weight }) => {
    if (answer === SPOILT || !answer.length) return { answer, weight };
    const { chosen, names: spellings, votes } = splitAnswer(answer);
    const votesByChoice = choices.map((_, choice) => (isCumulative(question) ? (chosen[choice] ?? 0) : Number(chosen.includes(choice))));
    for (const [index, spelling] of spellings.entries()) {
      const name = accepted.get(spelling);
      if (name === undefined) continue;
      const choice = choices.indexOf(name);
      const gain = Math.min(votes[index], mostVotes - votesByChoice[choice]);
      votesByChoice[choice] += gain;
      moved[choice] += BigInt(gain) * weight;
    }
    const named = [...choices.keys()].filter((choice) => votesByChoice[choice] > 0);
    if (!named.length) return { answer: SPOILT, weight };
    return { answer: isCumulative(question) ? votesByChoice : named, weight };
  });
  return { reviewed, moved };
}

/** Return whether each name is valid, and stands for another person. @param {Question} question @param {string[]} names */
function areNewNames({ choices }, names) {
  if (names.length > MAX_NEW_NAMES || !names.every(isWrittenName)) return false;
  const listedKeys = new Set(choices.map(comparisonKey));
  const newKeys = new Set(names.map(comparisonKey));
  return newKeys.size === names.length && ![...newKeys].some((key) => listedKeys.has(key));
}

/** @param {Question} question @param {Accepted} accepted @param {number[]} withdrawn */
function bringsBackWithdrawn({ choices }, accepted, withdrawn) {
  const withdrawnKeys = new Set(withdrawn.map((choice) => comparisonKey(choices[choice])));
  return [...accepted].flat().some((name) => withdrawnKeys.has(comparisonKey(name)));
}

/** Return whether a listed choice's own name is accepted for another. @param {Question} question @param {string[][]} accepted */
export function givesAwayListedName({ choices }, accepted) {
  const listedKeys = new Set(choices.map(comparisonKey));
  return accepted.some(([spelling, name]) => listedKeys.has(comparisonKey(spelling)) && comparisonKey(spelling) !== comparisonKey(name));
}

/** Return a name without ASCII's capitals, spaces and punctuation. Unicode's tables differ between browsers. @param {string} name */
const comparisonKey = (name) => name.replace(/[A-Z]/g, (letter) => letter.toLowerCase()).replace(/[^0-9a-z\P{ASCII}]/gu, "");
