// @ts-check
/**
 * Tells a screen reader what has changed without a page load: on the site, in the booth and at meetings.
 *
 * Moving the focus is not enough: Orca drops a heading that gets it while the focused button is
 * removed. And a live region is heard only if it was there before its text, so this one always is.
 */

const DELAY_MS = 400; // a move of the focus cuts off what is being spoken
const SHOWN_MS = 20_000; // later, a reader of the page would find the words twice
const STEP = "h1, .lost, .problem, .success p, .answer, .question > legend";

// A page may load this module in two bundles.
export const liveRegion = document.getElementById("announcement") ?? addLiveRegion();
/** @type {Element[]} */
let waiting = [];
let timer = 0;

function addLiveRegion() {
  const region = document.createElement("div");
  region.id = "announcement";
  region.className = "hidden";
  region.setAttribute("aria-live", "polite");
  return document.body.appendChild(region);
}

/** Speak the words of these elements in a moment, if they are still shown. @param {Iterable<Element>} parts */
export function announce(parts) {
  clearAnnouncement();
  waiting.push(...parts);
  timer = setTimeout(() => {
    liveRegion.textContent = sentencesOf(waiting).join(" ");
    waiting = [];
    timer = setTimeout(clearAnnouncement, SHOWN_MS);
  }, DELAY_MS);
}

/** Speak a new step: its heading, and its first question, the answers under review or the outcome. */
export function announceStep() {
  const parts = [...document.querySelectorAll(`main :is(${STEP})`)];
  const laterQuestions = parts.filter((part) => part.matches("legend")).slice(1);
  announce(parts.filter((part) => !laterQuestions.includes(part)));
}

/** Move the focus to an error or an outcome, and speak it. @param {HTMLElement} element */
export function focusAndAnnounce(element) {
  element.focus();
  announce([element]);
}

export function clearAnnouncement() {
  clearTimeout(timer);
  liveRegion.textContent = "";
}

/** Return each line that is shown, with a full stop: a voice runs on without one. @param {Element[]} parts */
function sentencesOf(parts) {
  const shown = /** @type {HTMLElement[]} */ (parts.filter((part) => part.getClientRects().length > 0));
  // A holder of proxies has the same questions in each ballot.
  const texts = new Set(shown.map((part) => part.innerText.trim()));
  const lines = [...texts].flatMap((text) => text.split("\n")).map((line) => line.trim());
  return lines.filter(Boolean).map((line) => (/[.?!:…]$/.test(line) ? line : `${line}.`));
}
