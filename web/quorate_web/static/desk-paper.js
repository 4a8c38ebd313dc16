// Paper ballots: marking by camera, and typing papers with the Enter key.
// The last answer leaves the page as soon as the next mark is sent, so nobody mistakes it for the new one.

import { loadPage } from "./desk-refresh.js";
import { setUpScanner } from "./desk-scanner.js";

const TIMEOUT_MS = 15_000;
const ID_BYTES = 16;

const newId = () => crypto.getRandomValues(new Uint8Array(ID_BYTES)).join("-");

/**
 * @param {Document} page
 * @param {string[]} ids
 */
function replaceParts(page, ids) {
  for (const part of ids.map((id) => page.getElementById(id))) if (part) document.getElementById(part.id)?.replaceWith(part);
}

/** @param {string} id The one of the notices to show, or "" for none. */
function showOnly(id) {
  for (const each of ["answer", "asking", "no-answer"]) document.getElementById(each)?.toggleAttribute("hidden", each !== id);
}

/** @param {HTMLFormElement} form */
function setUpMarking(form) {
  /** @type {Map<string, string>} The ids of scans without an answer. Repeating one marks nobody twice. */
  const attempts = new Map();
  const name = String(new FormData(form).get("name"));
  const search = form.querySelector("#q");
  if (search instanceof HTMLInputElement) {
    search.addEventListener("focus", () => search.select()); // the next name or scan replaces the last
    search.select();
  }
  document.addEventListener("submit", () => showOnly("asking"));
  addEventListener("pageshow", (event) => event.persisted && location.reload()); // a used form would repeat its answer
  setUpScanner(async (text) => {
    if (!attempts.has(text)) showOnly("asking");
    const id = attempts.get(text) ?? newId();
    attempts.set(text, id);
    const page = await loadPage(form.action, new URLSearchParams({ id, name, q: text }), TIMEOUT_MS);
    const answer = page?.getElementById("answer");
    if (page && answer) replaceParts(page, ["answer", "found"]);
    showOnly(answer ? "answer" : "no-answer");
    if (answer) attempts.delete(text);
    return Boolean(answer);
  });
}

/**
 * Send one paper while the teller types the next, so that no key is lost to a page that loads.
 * If that fails, the browser sends the same again, and shows the desk's answer.
 * @param {HTMLFormElement} form
 * @param {URLSearchParams} typed
 * @returns {Promise<boolean>} Whether this page stays.
 */
async function save(form, typed) {
  const page = await loadPage(form.action, typed, TIMEOUT_MS);
  if (page?.getElementById(form.id)) {
    document.querySelector(".problem")?.remove();
    for (const flaw of form.querySelectorAll(".flaw")) flaw.replaceChildren();
    for (const field of form.querySelectorAll("[aria-invalid]")) field.removeAttribute("aria-invalid");
    replaceParts(page, ["enter", "shares", "entries", "progress-card"]);
    return true;
  }
  form.inert = true;
  for (const [name, value] of typed) Object.assign(form.elements.namedItem(name) ?? {}, { value });
  if (page) location.replace(page.URL);
  else form.submit();
  return false;
}

/** @param {HTMLFormElement} form */
function setUpTyping(form) {
  const fields = [...form.querySelectorAll("input:not([type=hidden]), select")].filter((each) => each instanceof HTMLElement);
  (fields.find((each) => each.ariaInvalid) ?? fields[0])?.focus();
  let saving = Promise.resolve(true);
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    const typed = new URLSearchParams([...new FormData(form)].map(([name, value]) => [name, String(value)]));
    typed.set("id", newId());
    for (const field of fields) Object.assign(field, { value: "" });
    fields[0]?.focus();
    saving = saving.then((goesOn) => goesOn && save(form, typed));
  });
  form.addEventListener("keydown", (event) => {
    const next = fields[fields.findIndex((each) => each === event.target) + 1];
    if (event.key !== "Enter" || !next || event.target instanceof HTMLButtonElement) return;
    event.preventDefault();
    next.focus();
    if (next instanceof HTMLInputElement) next.select();
  });
}

// The second half of a double click would enter the next paper too, or confirm the count.
document.addEventListener("click", (event) => {
  if (event.detail > 1 && event.target instanceof Element && event.target.closest("button")) event.preventDefault();
});

const [marking, typing] = ["find", "typing"].map((id) => document.getElementById(id));
if (marking instanceof HTMLFormElement) setUpMarking(marking);
if (typing instanceof HTMLFormElement) setUpTyping(typing);
