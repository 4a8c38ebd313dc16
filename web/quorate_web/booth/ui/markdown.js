// @ts-check
/**
 * Descriptions and statements: text as it was typed, with a few marks of Markdown.
 *
 * `quorate_counting.publishing.markdown` has the rules and their reasons; a test compares the two.
 */

import { make } from "./dom.js";

const CONTROLS = /[\0-\x1f\x7f-\x9f\u202a-\u202e\u2066-\u2069]/g;
const LINE_BREAK = /\r\n|[\n-\r\x85\u2028\u2029]/;
const HEADING = /^#{1,6} +(\p{Lu}.*)/u;
const ITEM = /^ *([-+*\u2022]|[0-9]+[.)]|[a-z]\)| ) /; // or an indented line
const QUOTATION = /^(> [^0-9]|>$)/;
const QUOTES = "\"'\xab\xbb\u2018-\u201e";
const NOT_URL = " \xa0<>()";
const ADDRESS = String.raw`(?:https?://[^${NOT_URL}/\\?#@]+(?=[/?#)>])|mailto:)(?:[^${NOT_URL}]|\([^${NOT_URL}]*\))*`;
const SPAN = new RegExp(
  String.raw`\[(?<label>[^\[\]<]+)\]\((?<target>${ADDRESS})\)` +
    `|<(?<url>${ADDRESS})>` +
    String.raw`|<(?<mail>[\w.+-]+@[\w.-]+)>` +
    String.raw`|(?<before>^|[ \xa0(\[${QUOTES}])(?<mark>\*{2,3}|\*(?![0-9(-])|_{1,3}|\x60)` +
    String.raw`(?![ \xa0*_.,:)\]])(?<words>(?:(?!\k<mark>).)*?[^ \xa0*_\x60(\[])\k<mark>` +
    String.raw`(?=$|[ \xa0.,;:!?)\]${QUOTES}-])`,
  "gi",
);
const BARE_ADDRESS = new RegExp(
  String.raw`https?://[^\t-\r${NOT_URL}${QUOTES}/\\?#@]+` +
    String.raw`(?:[/?#](?:[^\t-\r${NOT_URL}${QUOTES}]|\([^\t-\r${NOT_URL}]*\))*)?`,
  "gi",
);

/** @typedef {import("./dom.js").Child} Child */

/** Return a link that opens in another tab and tells its site nothing. @param {string} href @param {Child[]} content */
export const externalLink = (href, ...content) =>
  make("a", { href, rel: "noopener noreferrer nofollow", target: "_blank" }, content);

/**
 * Return a question's wording. Every character stays. A web address is a link.
 *
 * @param {string} text
 * @returns {Child[]}
 */
export function withLinks(text) {
  const nodes = [];
  let offset = 0;
  for (const { 0: whole, index } of text.matchAll(BARE_ADDRESS)) {
    const address = whole.replace(/[.,;:!?\]]+$/, ""); // that belongs to the sentence
    nodes.push(text.slice(offset, index), externalLink(address, address));
    offset = index + address.length;
  }
  return [...nodes, text.slice(offset)];
}

/** Return a text as elements. @param {string} text */
export function prose(text) {
  /** @type {{tag: string, lines: Child[]}[]} */
  const blocks = [];
  for (const typed of text.replaceAll("\t", "    ").split(LINE_BREAK)) {
    const line = typed.replace(CONTROLS, "").replace(/(^|[^ ]) +$/, "$1");
    const tag = ITEM.test(line) ? "ul" : QUOTATION.test(line) ? "blockquote" : line && "p";
    if (tag !== blocks.at(-1)?.tag) blocks.push({ tag, lines: [] });
    const heading = HEADING.exec(line);
    blocks.at(-1)?.lines.push(heading ? make("strong", {}, spans(heading[1])) : spans(line));
  }
  return make("div", { class: "prose" }, blocks.filter(({ tag }) => tag).map(block));
}

/** @param {{tag: string, lines: Child[]}} parsed */
function block({ tag, lines }) {
  if (tag === "ul") return make("ul", { dir: "auto" }, lines.map((line) => make("li", {}, line)));
  const paragraph = make("p", { dir: "auto" }, lines.flatMap((line) => [make("br"), line]).slice(1));
  return tag === "p" ? paragraph : make("blockquote", {}, paragraph);
}

/** @param {string} text @returns {Child[]} */
function spans(text) {
  const nodes = [];
  let at = 0;
  for (const { 0: whole, index, groups = {} } of text.matchAll(SPAN)) {
    nodes.push(text.slice(at, index) + (groups.before ?? ""), span(groups));
    at = index + whole.length;
  }
  return [...nodes, text.slice(at)];
}

/** @param {Record<string, string>} groups */
function span({ label, target, url, mail, mark, words }) {
  if (label) return externalLink(target, spans(label));
  if (!mark) return externalLink(url ?? `mailto:${mail}`, url ?? mail);
  if (mark === "`") return make("code", {}, words);
  const inner = make(mark.length > 1 ? "strong" : "em", {}, spans(words));
  return mark.length > 2 ? make("em", {}, inner) : inner;
}
