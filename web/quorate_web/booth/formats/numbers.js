// @ts-check
/**
 * Numbers as a language or a region writes them, like `quorate_counting.publishing.numbers`.
 *
 * A format is given by a sample: 1234567.8 percent, as the reader writes it. `Intl` does not serve,
 * since the marks of a browser's CLDR may differ from those that the server has written.
 */

/** @typedef {{decimalMark: string, groupMark: string, groupSize: number, percentSign: string}} NumberFormat */

/** The page hash does not cover a server's sample, so it may have no words of its own. */
const SAMPLE = /^(?:1\D234|(12\D34))([.,'’\u00a0\u202f])567(?!\2)([.,])8(\s?%)?$/;

/** @type {NumberFormat} */
export const ENGLISH = { decimalMark: ".", groupMark: ",", groupSize: 3, percentSign: "%" };

/** Return the format of a sample, or undefined if it is none. @returns {NumberFormat | undefined} */
export function readSample(sample = "") {
  const match = SAMPLE.exec(sample);
  if (!match) return undefined;
  const [, lakhs, groupMark, decimalMark, percentSign = "%"] = match;
  return { decimalMark, groupMark, groupSize: lakhs ? 2 : 3, percentSign };
}

/** Write a number that is given as programs write it: 1250.50. @param {number | bigint | string} number @param {NumberFormat} format */
export function formatNumber(number, { decimalMark, groupMark, groupSize }) {
  const [whole, decimals] = String(number).split(".");
  const grouped = whole.replace(new RegExp(`(\\d)(?=(\\d{${groupSize}})*\\d{3}$)`, "g"), `$1${groupMark}`);
  return decimals ? `${grouped}${decimalMark}${decimals}` : grouped;
}

/**
 * Return the first number in a text as programs write it: "1250.50" for "1,250.50", and "85" for "85/1000".
 * It is "" if its marks are not those of the format, since a reader might take it for another number.
 *
 * @param {string} text
 * @param {NumberFormat} format
 */
export function readNumber(text, format) {
  const [written = ""] = /\d+([\s.,'’]\d+)*/.exec(text) ?? [];
  const number = written.replaceAll(format.groupMark, "").replace(format.decimalMark, ".");
  const isWellFormed =
    /^\d+(\.\d+)?$/.test(number) &&
    [formatNumber(number, format), number.replace(".", format.decimalMark)].includes(written);
  return isWellFormed ? number : "";
}
