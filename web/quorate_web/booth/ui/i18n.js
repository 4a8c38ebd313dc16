// @ts-check
/**
 * Translations. When the language changes, every text is rendered again in place, so nothing that
 * was typed is lost.
 */

import { getJson } from "../api/http.js";
import { digest } from "../crypto/encoding.js";
import { CodedError, ERROR_MESSAGES } from "../errors.js";
import { toBase64, utf8 } from "../formats/bytes.js";
import { ENGLISH, formatNumber, readSample } from "../formats/numbers.js";
import { formatTime } from "../times.js";
import { VoterError } from "../voter/voter_error.js";
import { make, verbatim } from "./dom.js";

export const LANGUAGES = Object.freeze({"en": "English", "de": "Deutsch", "es": "Español", "fr": "Français", "it": "Italiano", "nl": "Nederlands", "pl": "Polski", "pt": "Português"});

/** A value of a text. `{end}` is a time that ends a period. @typedef {string | number | Date | {end: Date}} Value */
/** @typedef {Record<string, Value>} Values */

/** The texts of each language. @type {Record<string, Record<string, string>>} */
const catalogues = {};
let language = "en";
/** How each language writes times in the organisation's region. @type {Record<string, {locale: string, pattern: string}>} */
let regionalTimes = {};
/** A sample of each language's numbers, if the region has its own. @type {Record<string, string>} */
let regionalNumbers = {};
/** In each language, the texts with the organisation's word for shares. @type {Record<string, Record<string, string>>} */
let sharesTexts = {};
let sharesWord = "";
/** As `is_word` of `quorate_office.i18n.shares_word`, so that a server cannot add sentences to a warning. */
const WORD = /^[\p{L}\p{M}\p{N} ./()’-]{1,30}$/u;
/** The page hash does not cover a server's date pattern, so it may have no words of its own. */
const DATE_PATTERN = /^(EEEE|dd?|MMMM|yyyy|'de'|\[(er|º)\]|[ ,.]){1,16}$/;
const LONGEST_SYMBOL = 2;

/**
 * Take the organisation's region and its word for shares. If its texts do not load, the usual ones stay.
 *
 * @param {{regional_numbers?: typeof regionalNumbers, regional_times?: typeof regionalTimes, shares_word?: string}} site
 */
export async function setConventions(site) {
  regionalNumbers = site.regional_numbers ?? {};
  const offered = Object.entries(site.regional_times ?? {});
  regionalTimes = Object.fromEntries(offered.filter(([, style]) => DATE_PATTERN.test(style.pattern)));
  if (!site.shares_word || !WORD.test(site.shares_word)) return;
  sharesWord = site.shares_word;
  sharesTexts = await getJson("/booth/shares_texts.json", {}, "").catch(() => ({}));
}

/** Return a text in the current language, or undefined. @param {string} key */
function lookUp(key) {
  const variant = sharesTexts[language]?.[key];
  if (!variant) return catalogues[language][key];
  const isSymbol = sharesWord.length <= LONGEST_SYMBOL;
  const capitalised = isSymbol ? sharesWord : sharesWord[0].toUpperCase() + sharesWord.slice(1);
  return variant.replaceAll("{Shares}", capitalised).replaceAll("{shares}", sharesWord);
}

/**
 * Fetch the texts of one language, from another web server if this one has gone. Throws Unavailable.
 * A file that a server has `offered` serves only if the page has its hash.
 */
export async function loadCatalogues(tag = language, offered = "") {
  const hash = offered && crypto.subtle && toBase64(await digest(utf8(offered)));
  if (hash && document.querySelector(`meta[name="locales/${tag}.json"][content="${hash}"]`)) catalogues[tag] = JSON.parse(offered);
  const own = new URL(`../locales/${tag}.json`, import.meta.url);
  catalogues[tag] ??= await fetch(own)
    .then((response) => response.json())
    .catch(() => getJson(own.pathname, {}, ""));
}

/**
 * Switch the language. No text can be shown until `loadCatalogues` has fetched it.
 *
 * @param {string} wanted
 */
export function setLanguage(wanted) {
  language = wanted in LANGUAGES ? wanted : "en";
  document.documentElement.lang = language;
}

export const currentLanguage = () => language;

/** Return how to write and read numbers. A page that the server has drawn names the format of its figures. */
export function numberFormat() {
  const regional = regionalNumbers[language] ?? globalThis.document?.documentElement.dataset.numberSample;
  return readSample(regional) ?? readSample(_("{}%", _("1,234,567.8"))) ?? ENGLISH;
}

/**
 * Return a text. `count` among the values chooses between `KEY` and `KEY.one`.
 *
 * @param {string} key
 * @param {Values} [values]
 */
export const translate = (key, values = {}) =>
  template(key, values).replace(/\{(\w+)\}/g, (_, name) => written(values[name]));

/**
 * Return a text whose translation the booth shares with the other pages. Its placeholders are
 * `{}`, `{name}` or `%(name)s`.
 *
 * @param {string} english
 * @param {string | number | Record<string, string | number>} [values] by name, or the one for `{}`
 */
export const _ = (english, values = {}) =>
  inflect(lookUp(`=${english}`) ?? english, values).replace(/\{(\w*)\}|%\((\w+)\)s/g, (_all, a, b) =>
    String(typeof values === "object" ? values[a ?? b] : values),
  );

/** Return a text that follows the language. @param {() => string} words */
export const live = (words) => onLanguageChange(new Text(), (text) => (text.data = words()));

/**
 * Return a sentence about a name, which keeps its own direction and is not translated.
 *
 * @param {(values: {name: string}) => string} words
 * @param {() => string} name
 */
export const withName = (words, name) =>
  onLanguageChange(make("span"), (span) => {
    const [before, after] = words({ name: "\0" }).split("\0");
    span.replaceChildren(before, verbatim("bdi", name()), after);
  });

/**
 * Return the key of a text for one election: `KEY.officer`, if there is that and an officer holds the key.
 *
 * @param {{key_holder?: string}} definition
 * @param {string} key
 */
export const keyFor = ({ key_holder }, key) => (key_holder && `${key}.officer` in catalogues[language] ? `${key}.officer` : key);

/** The reason that a restore stores: `REASON` of `quorate_office.sealed.restored`. */
const RESTORED = "the cluster was restored from a backup, which may lack ballots";

/**
 * Return the key of a text that quotes why an election was annulled. A restore's reason has its own.
 *
 * @param {string} reason
 * @param {string} key
 */
export const keyForReason = (reason, key) => (reason === RESTORED ? "annulled.restored" : key);

/** @param {string} key @param {Values} values */
function template(key, values) {
  return inflect((values.count === 1 ? lookUp(`${key}.one`) : undefined) ?? lookUp(key) ?? sentence(key), values);
}

/**
 * Choose a translation's plural forms, as `quorate_office.i18n.plurals` does.
 *
 * @param {string} text
 * @param {string | number | Values} values
 * @returns {string}
 */
export const inflect = (text, values) =>
  text.replace(/\{(\w+), plural,((?: \w+ \{[^{}]*\})+)\}/g, (_all, name, listed) => {
    const forms = Object.fromEntries([...listed.matchAll(/(\w+) \{([^{}]*)\}/g)].map((each) => each.slice(1)));
    const [whole, decimals = ""] = written(typeof values === "object" ? values[name] : values).split(numberFormat().decimalMark);
    const rules = new Intl.PluralRules(language, { minimumFractionDigits: Math.min(decimals.length, 20) });
    return forms[rules.select(Number(`${whole.replace(/[\s.,'’]/g, "")}.${decimals}`))] ?? forms.other;
  });

/**
 * Return an error's translated message.
 *
 * @param {unknown} error
 */
export function errorMessage(error) {
  if (error instanceof CodedError) return translate(`error.${error.code}`, error.details);
  return error instanceof VoterError ? translate(error.code, error.details) : translate("broken");
}

/** Return the English sentence of a finding that has no other words. @param {string} key */
const sentence = (key) =>
  /** @type {Record<string, string>} */ (ERROR_MESSAGES)[key.replace(/^error\./, "")] ?? key;

/**
 * Return a text that follows the language. Names in it are not translated.
 *
 * @param {string} key
 * @param {Values} [values]
 */
export const localized = (key, values = {}) =>
  onLanguageChange(make("span"), (span) => {
    const pieces = template(key, values).split(/\{(\w+)\}/); // text, placeholder, text, ...
    span.replaceChildren(...pieces.map((piece, at) => (at % 2 ? inserted(values[piece]) : piece)));
  });

/** @param {Value} value */
const inserted = (value) => (typeof value === "string" ? verbatim("bdi", value) : written(value));

/**
 * Do something to a node now, and whenever another language is chosen.
 *
 * @template {Node} N
 * @param {N} node
 * @param {(node: N) => void} render
 * @returns {N}
 */
export function onLanguageChange(node, render) {
  render(node);
  /** @type {any} */ (node).retranslate = () => render(node);
  return node;
}

/**
 * Render all texts below a node again.
 *
 * @param {Node} root
 */
export function retranslate(root) {
  const walker = document.createTreeWalker(root, NodeFilter.SHOW_ELEMENT | NodeFilter.SHOW_TEXT);
  for (let node = /** @type {any} */ (root); node; node = walker.nextNode()) node.retranslate?.();
}

/** @param {Value} value */
function written(value) {
  if (typeof value === "number") return formatNumber(value, numberFormat());
  // Not `instanceof`: where something has wrapped the page's `Date`, a worker's dates fail that test.
  if (!value || typeof value === "string") return String(value ?? "");
  const { locale, pattern = _("EEEE, d MMMM yyyy") } = regionalTimes[language] ?? {};
  const keep = { date: "{date}" };
  if ("end" in value) return formatTime(value.end, language, pattern, { locale, end: _("the end of {date}", keep) });
  return formatTime(value, language, pattern, { locale, start: _("{date} (start of day)", keep) });
}
