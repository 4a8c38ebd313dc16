// @ts-check
/** The names that voters write into an answer, as in `quorate_counting.written_names`. A test compares the two. */

import { compare, isAscending, utf8 } from "./bytes.js";

export const MAX_WRITTEN_BYTES = 100;
/** Control characters, line breaks, changes of direction, and lone surrogates. */
const FORBIDDEN = /[\p{Cc}\u2028-\u202e\u2066-\u2069\p{Surrogate}]/u;

/** Return a typed name as it is cast. @param {string} text */
export function tidyName(text) {
  return text.replace(/\s+/g, " ").replace(new RegExp(FORBIDDEN, "gu"), "").normalize("NFC").trim();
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
export function withWritten(chosen, names) {
  // UTF-8 sorts by code point, which JavaScript's own order of strings does not.
  const sortedNames = [...new Set(names)].sort((a, b) => compare(utf8(a), utf8(b)));
  return [...[...chosen].sort((a, b) => a - b), ...sortedNames];
}

/**
 * Return an answer's choices, and the written names that follow them.
 *
 * @param {any[]} answer
 * @returns {{chosen: number[], names: string[]}}
 */
export function splitAnswer(answer) {
  const firstName = answer.findIndex((entry) => typeof entry === "string");
  const chosenCount = firstName < 0 ? answer.length : firstName;
  return { chosen: answer.slice(0, chosenCount), names: answer.slice(chosenCount) };
}
