// @ts-check
/** Shared UI components: error boxes, buttons with a busy state, and form fields. */

import { Unavailable } from "../api/http.js";
import { focusAndAnnounce } from "./announce.js";
import { make } from "./dom.js";
import { errorMessage, live, localized, translate } from "./i18n.js";

/** @param {string} key @param {import("./i18n.js").Values} [values] */
export const title = (key, values) => make("h1", {}, localized(key, values));

/** @param {string} key @param {import("./i18n.js").Values} [values] */
export const paragraph = (key, values) => make("p", {}, localized(key, values));

/** @param {string} key @param {import("./i18n.js").Values} [values] */
export const hint = (key, values) => make("p", { class: "hint" }, localized(key, values));

/** Return the green box that says that all is done. @param {Node[]} content */
export function successBox(...content) {
  const svg = (/** @type {string} */ name, /** @type {Record<string, string>} */ attributes) => {
    const element = document.createElementNS("http://www.w3.org/2000/svg", name);
    for (const [key, value] of Object.entries(attributes)) element.setAttribute(key, value);
    return element;
  };
  const tick = svg("svg", { viewBox: "0 0 48 48", "aria-hidden": "true" });
  tick.append(svg("circle", { cx: "24", cy: "24", r: "22" }), svg("path", { d: "m14 25 7 7 13-15" }));
  return make("div", { class: "success" }, tick, content);
}

/** Return a folded card. @param {string} key its summary @param {import("./dom.js").Child[]} content */
export const fold = (key, ...content) => make("details", { class: "fold" }, make("summary", {}, localized(key)), content);

/** Return a row of buttons. @param {import("./dom.js").Child[]} buttons */
export const buttonRow = (...buttons) => make("section", { class: "buttons" }, buttons);

/**
 * Return a button. While `action` goes on it can't be pressed again; what it throws is shown above it.
 *
 * @param {string} key of its label
 * @param {() => unknown} action
 * @param {string} [kind] its class
 */
export function button(key, action, kind = "") {
  const created = make(
    "button",
    { type: "button", class: kind, onclick: () => runBusy(created, action) },
    localized(key),
  );
  return created;
}

/**
 * Run an action while its button is disabled, and show any error above the button.
 *
 * @param {HTMLButtonElement} pressed
 * @param {() => unknown} action
 */
export async function runBusy(pressed, action) {
  const place = pressed.closest("form, section") ?? pressed.parentElement;
  place?.querySelector(".problem:not([data-alarm])")?.remove();
  pressed.disabled = true;
  try {
    await action();
  } catch (error) {
    const shown = errorBox(() => describeError(error));
    place?.prepend(shown);
    focusAndAnnounce(shown);
  } finally {
    pressed.disabled = false;
  }
}

/**
 * Return an error box.
 *
 * @param {() => string} words
 */
export function errorBox(words) {
  return make(
    "div",
    { class: "problem", role: "alert", tabindex: -1 },
    make("h2", {}, localized("wrong")),
    make("p", {}, live(words)),
  );
}

/** @param {unknown} error */
function describeError(error) {
  if (!(error instanceof Unavailable)) return errorMessage(error);
  return translate(error.status === 429 ? "often" : "silent");
}

/**
 * Return a field with its label and hint. With `rows` it is a text area.
 *
 * @param {string} name
 * @param {import("./dom.js").Attributes} given
 */
export function field(name, given) {
  const id = `field-${name}`;
  return make(
    "p",
    {},
    make("label", { for: id }, localized(`${name}.label`)),
    make("span", { class: "hint", id: `${id}-hint` }, localized(`${name}.hint`)),
    make(given.rows ? "textarea" : "input", {
      id,
      name,
      "aria-describedby": `${id}-hint`,
      autocorrect: "off", // none of these fields takes prose
      ...given,
    }),
  );
}
