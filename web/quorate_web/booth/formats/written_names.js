// @ts-check
/** The names that voters write into an answer, as in `quorate_counting.written_names`. A test compares the two. */

import { compare, isAscending, utf8 } from "./bytes.js";

export const MAX_WRITTEN_BYTES = 100;
/** Control characters, line breaks, changes of direction, and lone surrogates. */
const FORBIDDEN = /[\p{Cc}\u2028-\u202e\u2066-\u2069\p{Surrogate}]/u;
/** Joiners are not among these: Persian and Indic names need them. */
const INVISIBLE = /[\u00ad\u200b\u200e\u200f\u2060\ufeff]/g;
// oxlint-disable-next-line no-control-regex -- Python takes these four separators for spaces too
const SPACES = /[\p{White_Space}\x1c-\x1f]+/gu;

/** Return typed text in NFC, with single spaces and without invisible characters. @param {string} text */
export function tidyName(text) {
  const onOneLine = text.replace(SPACES, " ");
  const visible = onOneLine.replace(new RegExp(FORBIDDEN, "gu"), "").replace(INVISIBLE, "");
  return visible.replace(SPACES, " ").trim().normalize("NFC");
}

/** Return whether a name may stand in an answer. @param {string} name */
export function isWrittenName(name) {
  if (!name || name.startsWith(" ") || name.endsWith(" ") || FORBIDDEN.test(name)) return false;
  return utf8(JSON.stringify(name)).length - '""'.length <= MAX_WRITTEN_BYTES;
}

/** Return whether these are valid names, in the order of an answer. @param {unknown[]} names */
export const areWrittenNames = (names) =>
  names.every((name) => typeof name === "string" && isWrittenName(name)) && isAscending(names.map(String).map(utf8));

/**
 * Return the answer with these choices and tidied names.
 *
 * @param {number[]} chosen
 * @param {string[]} names
 */
export const withWritten = (chosen, names) => [...[...chosen].sort((a, b) => a - b), ...sortNames(names)];

/**
 * Return the cumulative answer with these votes. It is blank if it gives none.
 *
 * @param {number[]} votesByChoice
 * @param {{name: string, votes: number}[]} written tidied; the votes for a repeated name add up
 */
export function withWrittenVotes(votesByChoice, written) {
  /** @type {Map<string, number>} */
  const votesByName = new Map();
  for (const { name, votes } of written) {
    if (name && votes !== 0) votesByName.set(name, (votesByName.get(name) ?? 0) + votes);
  }
  if (!votesByName.size && votesByChoice.every((votes) => votes === 0)) return [];
  const pairs = sortNames([...votesByName.keys()]).map((name) => [name, votesByName.get(name)]);
  return [...votesByChoice, ...pairs];
}

/** Return the distinct names by code point, which is not JavaScript's own order. @param {string[]} names */
export function sortNames(names) {
  const encoded = [...new Set(names)].map((name) => ({ name, bytes: utf8(name) }));
  return encoded.sort((a, b) => compare(a.bytes, b.bytes)).map(({ name }) => name);
}

/**
 * Return an answer's entries for the listed choices, the written names that follow them, and each
 * name's votes. A name has one vote, unless it stands in a pair with its cumulative votes.
 *
 * @param {any[]} answer
 * @returns {{chosen: number[], names: string[], votes: number[]}}
 */
export function splitAnswer(answer) {
  const firstName = answer.findIndex((entry) => typeof (Array.isArray(entry) ? entry[0] : entry) === "string");
  const chosenCount = firstName < 0 ? answer.length : firstName;
  const pairs = answer.slice(chosenCount).map((entry) => (Array.isArray(entry) ? entry : [entry, 1]));
  return { chosen: answer.slice(0, chosenCount), names: pairs.map(([name]) => name), votes: pairs.map(([, votes]) => votes) };
}
