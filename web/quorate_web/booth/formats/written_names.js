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

/** Return the distinct names by code point, which is not JavaScript's own order. @param {string[]} names */
export function sortNames(names) {
  const encoded = [...new Set(names)].map((name) => ({ name, bytes: utf8(name) }));
  return encoded.sort((a, b) => compare(a.bytes, b.bytes)).map(({ name }) => name);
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
