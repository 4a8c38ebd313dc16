// Watches the session of a hosted desk's page, and lets the officer sign in again in place.
//
// Rule 1. Typing and clicking count as activity. So does a meeting's page that keeps itself up to
//         date: nobody touches the projector for hours.
// Rule 2. A form is not sent into a session that has ended, or may have. It waits for the sign-in.
// Rule 3. Where another desk may take over, forms and links wait until a desk has just answered. So
//         the page stays, with what was typed, and a dead connection is found out and dropped.

import { onSubmit, signIn } from "./desk-passkeys.js";

const CHECK_MS = 10_000;
const ENDED_CHECK_MS = 3000; // another window may sign in
const TRUST_MS = 2 * CHECK_MS;
const TIMEOUT_MS = 4000;
const SLOW_TIMEOUT_MS = 10_000;
const RETRY_MS = 500;
const WAITING_NOTE_MS = 1500;
const GIVE_UP_MS = 30_000;
const WARNING_S = 300;
const ended = document.getElementById("session-ended");
const ending = document.getElementById("session-ending");
const waiting = document.getElementById("desk-waiting");
const unsent = document.getElementById("desk-unsent");
const isShared = "shared" in ended.dataset;
const isLive = location.pathname.startsWith("/meeting") && document.querySelector("[data-refresh]") !== null;
let isActive = false;
let trustedUntil = Date.now() + TRUST_MS;
let timer;

/** Resolve with the desk's answer about the session; with null if there is none. */
async function ask(timeoutMs) {
  const method = isActive || isLive ? "POST" : "GET";
  isActive = false;
  try {
    const response = await fetch("/session", { method, signal: AbortSignal.timeout(timeoutMs) });
    return response.status === 403 ? { left_s: 0 } : response.ok ? await response.json() : null;
  } catch {
    return null;
  }
}

async function check(timeoutMs = TIMEOUT_MS) {
  const answer = await ask(timeoutMs);
  const left = answer?.left_s ?? 0;
  trustedUntil = Date.now() + Math.min(TRUST_MS, 1000 * (left - 1));
  if (answer) {
    ending.hidden = left === 0 || left > WARNING_S;
    if (!answer.unreachable) unsent.hidden = true;
    if (left > 0) ended.close();
    else if (!ended.open) ended.showModal();
  }
  clearTimeout(timer);
  timer = setTimeout(check, left ? CHECK_MS : ENDED_CHECK_MS);
  return answer;
}

/** Like `check`, but try again for a while, and say so. */
async function reachDesk() {
  const note = setTimeout(() => (waiting.hidden = false), WAITING_NOTE_MS);
  const began = Date.now();
  let answer = await check();
  for (let tries = 1; !answer && Date.now() - began < GIVE_UP_MS; tries++) {
    await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
    answer = await check(tries < 3 ? TIMEOUT_MS : SLOW_TIMEOUT_MS);
  }
  clearTimeout(note);
  waiting.hidden = true;
  return answer;
}

let isResending = false;
let latest = 0; // of the clicks that wait, only the last one counts

async function holdBack(event) {
  const { target: form, submitter } = event;
  if (isResending || ended.contains(form) || ending.contains(form)) return;
  if (Date.now() < trustedUntil && (!isShared || form.getAttribute("target"))) return;
  event.preventDefault();
  event.stopImmediatePropagation();
  const turn = ++latest;
  unsent.hidden = true;
  const answer = await (isShared ? reachDesk() : check());
  if (turn !== latest || answer?.left_s === 0) return;
  const isChange = form.getAttribute("method") === "post" && form.getAttribute("action") !== "/sign-out";
  unsent.hidden = !(isShared && (!answer || (answer.unreachable && isChange)));
  if (unsent.hidden) resend(form, submitter);
}

/** Submit a form, or its equal if a refresh has replaced it meanwhile. */
function resend(form, submitter) {
  const twin = form.isConnected ? form : [...document.forms].find((each) => isSameForm(each, form));
  isResending = true;
  try {
    twin?.requestSubmit(twin === form ? submitter : twin.elements[[...form.elements].indexOf(submitter)]);
  } finally {
    isResending = false;
  }
}

function isSameForm(one, other) {
  const text = (form) => [form.getAttribute("action"), ...[...form.elements].filter((it) => it.name !== "id").map((it) => `${it.name}=${it.value}`)].join("\n");
  return text(one) === text(other);
}

async function follow(event) {
  const link = event.target.closest("a[href]");
  if (!link || event.defaultPrevented || event.button || event.ctrlKey || event.metaKey || event.shiftKey || event.altKey) return;
  if (link.origin !== location.origin || link.hash || link.target || link.hasAttribute("download")) return;
  event.preventDefault();
  const turn = ++latest;
  const answer = await reachDesk();
  if (turn !== latest) return;
  if (answer) location.assign(link.href);
  else unsent.hidden = false;
}

for (const place of [ended, ending]) {
  onSubmit(place.querySelector("form"), async () => {
    await signIn();
    await check();
  });
}
ended.addEventListener("cancel", (event) => event.preventDefault());
for (const type of ["keydown", "pointerdown"]) addEventListener(type, () => (isActive = true), true);
addEventListener("submit", holdBack, true);
if (isShared) addEventListener("click", follow);
document.addEventListener("visibilitychange", () => document.hidden || check());
timer = setTimeout(check, CHECK_MS);
