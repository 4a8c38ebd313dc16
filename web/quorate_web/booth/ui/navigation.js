// @ts-check
/**
 * Navigation between steps. Each step is built once and kept, so Back shows what was typed. After a
 * ballot was sent, Back cannot return to earlier steps.
 */

import { announceStep, clearAnnouncement } from "./announce.js";
import { make } from "./dom.js";
import { retranslate } from "./i18n.js";

/** @type {HTMLElement[]} */
const steps = [];
let current = -1;
let isUnsent = false;
let isClosed = false;
/** Stands above every step. @type {HTMLElement[]} */
let banner = [];

const main = () => /** @type {HTMLElement} */ (document.getElementById("main"));
const stateNow = () => ({ ...history.state, step: current });

/**
 * Show a new step. Its first heading is what it is called.
 *
 * @param {import("./dom.js").Child[]} content
 */
export function showStep(...content) {
  if (isClosed) return;
  steps.length = current + 1;
  steps.push(make("div", {}, content));
  show(steps.length - 1);
  if (current) history.pushState(stateNow(), "");
  else history.replaceState(stateNow(), "");
}

/**
 * Show a step from which no way leads back.
 *
 * @param {import("./dom.js").Child[]} content
 */
export function showFinalStep(...content) {
  if (isClosed) return;
  steps.splice(0, steps.length, make("div", {}, content));
  show(0);
  history.pushState(stateNow(), "");
}

/**
 * Forget the steps so far, and show a banner above those that follow.
 *
 * @param {HTMLElement} above
 */
export function startSteps(above) {
  steps.length = 0;
  current = -1;
  banner = [above];
}

/** Forget the steps after this one, so that Forward leads to no review of earlier answers. */
export function dropLaterSteps() {
  steps.length = current + 1;
}

/**
 * Note in the history which election this page shows, for when it has lost its login.
 *
 * @param {string | undefined} fingerprint "" for a list of elections
 */
export function noteElection(fingerprint) {
  history.replaceState({ ...history.state, fingerprint }, "");
}

/** Return what `noteElection` noted before this page was loaded again. @returns {string | undefined} */
export const notedElection = () => history.state?.fingerprint;

/** Blank the page for good: whatever is still under way can show nothing. */
export function closeSteps() {
  isClosed = true;
  steps.length = 0;
  banner = [];
  main().replaceChildren();
  clearAnnouncement();
  document.title = "Quorate";
}

/** Return whether the step is the ballot, its review or its receipt. These fold the footer's help. */
export const isVoting = () => Boolean(main().querySelector(".question, .tick, .success ~ details"));

/** Warn before the page is closed, or no longer. @param {boolean} warns */
export function warnOnLeave(warns) {
  isUnsent = warns;
  aimElectionsLink();
}

/** "My elections" takes the login along, so it needs a new tab only while answers are unsent. */
export function aimElectionsLink() {
  document.querySelector("footer a[href='/elections']")?.setAttribute("target", isUnsent ? "_blank" : "_self");
}

/** Render all texts again in the current language. */
export function retranslateSteps() {
  for (const step of [...banner, ...steps]) retranslate(step);
  name();
}

addEventListener("popstate", (event) => {
  if (location.hash.includes("=")) return; // a letter's link: `session.js` starts afresh
  const step = event.state?.step;
  if (step === current) return;
  if (steps[step]) show(step);
  else if (steps.length) history.pushState(stateNow(), "");
});

addEventListener("beforeunload", (event) => {
  if (isUnsent && !isClosed) event.preventDefault();
});

/** @param {number} step */
function show(step) {
  current = step;
  main().replaceChildren(...banner, steps[step]);
  document.querySelector("footer details")?.toggleAttribute("open", !isVoting());
  name();
  const first = main().querySelector("h1");
  first?.setAttribute("tabindex", "-1");
  first?.focus();
  scrollTo(0, 0);
  announceStep();
}

function name() {
  document.title = main().querySelector("h1")?.textContent ?? document.title;
}
