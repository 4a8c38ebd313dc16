// @ts-check
/** The parts that the views are made of. */

import { grouped, make } from "../../booth/ui/dom.js";
import { ensure } from "../refusal.js";
import { say } from "./i18n.js";

const MAX_FILE_BYTES = 16 << 20;

/** @typedef {import("./i18n.js").Values} Values */

/** @param {string} key @param {Values} [values] */
export const heading = (key, values) => make("h1", { tabindex: -1 }, say(key, values));

/** @param {string} key @param {Values} [values] */
export const paragraph = (key, values) => make("p", {}, say(key, values));

/** @param {string} key @param {Values} [values] */
export const hint = (key, values) => make("p", { class: "hint" }, say(key, values));

/** @param {string} key @param {Values} [values] */
export const warning = (key, values) => make("p", { class: "note warn" }, say(key, values));

/** @param {string} key @param {() => unknown} onclick @param {Values} [values] */
export const button = (key, onclick, values) => make("button", { type: "button", onclick }, say(key, values));

/** @param {string} key @param {() => unknown} onclick @param {Values} [values] */
export const plainButton = (key, onclick, values) =>
  make("button", { type: "button", class: "plain", onclick }, say(key, values));

/** Return something that opens on a click. @param {string} key @param {...(Node | Node[] | false)} content */
export const more = (key, ...content) => make("details", {}, make("summary", {}, say(key)), ...content);

/** Return characters to read aloud or write down. @param {string} label @param {string} characters @param {number} [group] */
export function codeBox(label, characters, group = 4) {
  const groups = characters.replaceAll("-", "").match(new RegExp(`.{1,${group}}`, "g")) ?? [];
  return make("dl", { class: "card code-box" }, make("dt", {}, say(label)), make("dd", {}, grouped(groups.join("-"))));
}

/** @param {string} name also the key of its label @param {"text" | "file"} type */
export const field = (name, type) =>
  make(
    "p",
    {},
    make("label", { for: name }, say(`field.${name}`)),
    make("input", { id: name, name, type, required: true, autocomplete: "off", autocorrect: "off", autocapitalize: "none", spellcheck: "false" }),
  );

/**
 * @param {string} key of its button
 * @param {(values: Record<string, any>) => unknown} submit
 * @param {...Node} fields
 */
export function form(key, submit, ...fields) {
  const onsubmit = (/** @type {SubmitEvent} */ event) => {
    event.preventDefault();
    submit(Object.fromEntries(new FormData(/** @type {HTMLFormElement} */ (event.target))));
  };
  return make("form", { class: "card", onsubmit }, fields, make("button", { type: "submit" }, say(key)));
}

/** @param {Blob} file */
export async function bytesOf(file) {
  ensure(file.size <= MAX_FILE_BYTES, "file-large");
  return new Uint8Array(await file.arrayBuffer());
}
