// @ts-check
/** The page's texts. They are part of the one file, so nothing is fetched. */

import { formatTime } from "../../booth/times.js";
import { make, verbatim } from "../../booth/ui/dom.js";
import { EN } from "../locales/en.js";
import { NAMES, TRANSLATIONS } from "../locales/translations.js";

export const LANGUAGES = NAMES;
/** @type {Record<string, Record<string, string>>} */
const TEXTS = { en: EN, ...TRANSLATIONS };

/** @typedef {Record<string, string | number | Date | string[]>} Values */

export const language = () => document.documentElement.lang;

/** Choose the first of these languages that the page has. @param {readonly string[]} wanted */
export function setLanguage(wanted) {
  const tags = wanted.map((tag) => tag.split("-")[0]);
  document.documentElement.lang = tags.find((tag) => Object.hasOwn(TEXTS, tag)) ?? "en";
}

/** Return a text without placeholders. @param {string} key */
export const plain = (key) => TEXTS[language()][key];

/** Return a text with its values filled in. Names keep their own direction. @param {string} key @param {Values} [values] */
export function say(key, values = {}) {
  const pieces = plain(key).split(/\{(\w+)\}/); // text, placeholder, text, ...
  return make("span", {}, pieces.map((piece, at) => (at % 2 ? format(values[piece]) : piece)));
}

/** @param {Values[string]} value */
function format(value) {
  if (typeof value === "number") return value.toLocaleString(language());
  if (value instanceof Date) return formatTime(value, language(), plain("date-pattern"), { start: plain("midnight") });
  return verbatim("bdi", Array.isArray(value) ? new Intl.ListFormat(language()).format(value) : value);
}

/** Return a span of time in its largest exact unit. @param {number} seconds */
export function duration(seconds) {
  if (!seconds) return plain("none");
  const units = Object.entries({ day: 86_400, hour: 3600, minute: 60, second: 1 });
  const [unit, size] = units.find(([, each]) => seconds % each === 0) ?? units[3];
  return (seconds / size).toLocaleString(language(), { style: "unit", unit, unitDisplay: "long" });
}
