// @ts-check
/**
 * Descriptions and statements, in the subset of Markdown of `quorate_office.markdown`.
 *
 * The library only parses, and is loaded only for an election that has such a text. Elements come
 * from a fixed table and text is inserted as text, so no input can carry a script or load anything.
 */

import { make } from "./dom.js";

const RULES = "autolink backticks blockquote emphasis entity escape heading link list newline";
const LINK = /^(https?:\/\/[^\0- \x7f-\xa0/\\?#@]+([/?#]|$)|mailto:)[^\0- \x7f-\xa0]*$/i;
const CONTROLS = /[\0-\x08\x0b-\x1f\x7f-\x9f\u202a-\u202e\u2066-\u2069]/g;

/** @typedef {{type: string, nesting: number, content: string, children: Token[] | null, attrGet: (name: string) => string | null}} Token */

/** @type {{parse: (text: string, environment: {}) => Token[]} | undefined} */
let parser;

/** Return a link that opens in another tab and tells its site nothing. @param {string} href */
export const externalLink = (href) =>
  make("a", { href, rel: "noopener noreferrer nofollow", target: "_blank" });

/** @type {Record<string, (token: Token) => HTMLElement>} */
const ELEMENTS = {
  blockquote_open: () => make("blockquote"),
  bullet_list_open: () => make("ul", { dir: "auto" }),
  em_open: () => make("em"),
  heading_open: () => make("p", { dir: "auto" }, make("strong")),
  link_open(token) {
    const href = token.attrGet("href") ?? ""; // the library does not validate an empty one
    return LINK.test(href) ? externalLink(href) : make("span");
  },
  list_item_open: () => make("li"),
  ordered_list_open: (token) => make("ol", { dir: "auto", start: token.attrGet("start") ?? 1 }),
  paragraph_open: () => make("p", { dir: "auto" }),
  strong_open: () => make("strong"),
};

/**
 * Load the parser if an election needs it. If that fails, texts are shown as they were typed.
 *
 * @param {Pick<import("../api/election.js").Definition, "description" | "questions">} definition
 */
export async function loadMarkdown({ description, questions }) {
  if (parser || !(description || questions.some((each) => each.description || each.details))) return;
  if (!(await import("../vendor/markdown-it.js").catch(() => null))) return;
  const unchanged = (/** @type {string} */ text) => text;
  parser = Object.assign(/** @type {any} */ (globalThis).markdownit("zero").enable(RULES.split(" ")), {
    normalizeLink: unchanged,
    normalizeLinkText: unchanged,
    validateLink: (/** @type {string} */ url) => LINK.test(url),
  });
}

/** Return a text as elements. @param {string} text */
export function prose(text) {
  const whole = make("div", { class: "prose" });
  const clean = (/** @type {string} */ content) => content.replaceAll("\t", " ").replace(CONTROLS, "");
  if (!parser) whole.append(...text.split("\n").map((line) => make("p", { dir: "auto" }, clean(line))));
  /** @type {Element[]} */
  const path = [whole];
  for (const token of parser?.parse(text, {}).flatMap((each) => each.children ?? [each]) ?? []) {
    const parent = path[path.length - 1];
    if (token.nesting > 0) {
      const element = parent.appendChild(ELEMENTS[token.type](token));
      path.push(element.firstElementChild ?? element);
    } else if (token.nesting < 0) path.pop();
    else if (token.type === "hardbreak") parent.append(make("br"));
    else if (token.type === "code_inline") parent.append(make("code", {}, clean(token.content)));
    else parent.append(token.type === "softbreak" ? " " : clean(token.content));
  }
  return whole;
}
