// Paper ballots: marking by camera, and typing papers with the Enter key.
// The last answer leaves the page as soon as the next mark is sent, so nobody mistakes it for the new one.

import { loadPage } from "./desk-refresh.js";
import { setUpScanner } from "./desk-scanner.js";

const TIMEOUT_MS = 15_000;
const ID_BYTES = 16;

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
    const id = attempts.get(text) ?? crypto.getRandomValues(new Uint8Array(ID_BYTES)).join("-");
    attempts.set(text, id);
    const page = await loadPage(form.action, new URLSearchParams({ id, name, q: text }), TIMEOUT_MS);
    const answer = page?.getElementById("answer");
    for (const part of answer ? [answer, page?.getElementById("found")] : []) if (part) document.getElementById(part.id)?.replaceWith(part);
    showOnly(answer ? "answer" : "no-answer");
    if (answer) attempts.delete(text);
    return Boolean(answer);
  });
}

/** @param {HTMLFormElement} form */
function setUpTyping(form) {
  const fields = [...form.querySelectorAll("input:not([type=hidden]), select")].filter((each) => each instanceof HTMLElement);
  fields.find((each) => each.ariaInvalid)?.focus();
  form.addEventListener("submit", () => (form.inert = true)); // keys of the next paper must not change this one
  addEventListener("pageshow", () => (form.inert = false));
  form.addEventListener("keydown", (event) => {
    const next = fields[fields.findIndex((each) => each === event.target) + 1];
    if (event.key !== "Enter" || !next || event.target instanceof HTMLButtonElement) return;
    event.preventDefault();
    next.focus();
    if (next instanceof HTMLInputElement) next.select();
  });
}

const [marking, typing] = ["find", "typing"].map((id) => document.getElementById(id));
if (marking instanceof HTMLFormElement) setUpMarking(marking);
if (typing instanceof HTMLFormElement) setUpTyping(typing);
