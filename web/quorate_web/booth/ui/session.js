// @ts-check
/**
 * One voter's session in a shared browser.
 *
 * Rule 1. A loaded page serves one voter. Their keys live only in its memory. Whatever the browser
 * stores is encrypted: see `voter/ballot_store.js` and `voter/remembered_code.js`.
 * Rule 2. Logging out, opening another link and leaving the page each blank it at once. The next
 * voter gets a newly loaded page, which no earlier request or timer can reach.
 * Rule 3. A login to the booth survives a reload, and no other way back to the page.
 */

import { endPlainLogin } from "../api/http.js";
import { forgetCode, forgetInTab, treatDeviceAsShared } from "../voter/remembered_code.js";
import { make } from "./dom.js";
import { localized } from "./i18n.js";
import { closeSteps, startSteps } from "./navigation.js";

const WEEK_S = 7 * 86_400; // longer than any login

/** Notifies the other tabs who has logged out. Safari has it since 15.4. */
const logouts = "BroadcastChannel" in globalThis ? new BroadcastChannel("quorate-logout") : null;

/** The voter whose link, login or file this page holds. @type {{name?: string, number?: number}} */
let owner = {};
/** The voter who is logged in to the plain pages in this browser, or "". */
let plainVoter = "";

/**
 * Begin a visit. Returns what the letter's link has behind the #, and removes that from the address.
 *
 * @param {string} loggedIn the voter who is logged in to the plain pages, or ""
 */
export function startSession(loggedIn) {
  const letter = letterInAddress();
  if (location.hash && !isReadLink()) history.replaceState(null, "", location.pathname + location.search);
  if (Object.keys(letter).length || !isReload()) forgetInTab();
  plainVoter = loggedIn;
  owner = { name: letter.name ?? (letter.code ? "" : loggedIn) };
  if (letter.name) logOutOthers(letter.name);

  addEventListener("hashchange", () => {
    if (Object.keys(letterInAddress()).length || isReadLink()) restart();
  });
  addEventListener("pagehide", closeSteps);
  addEventListener("pageshow", (event) => event.persisted && restart());
  logouts?.addEventListener("message", ({ data: { name, number } }) => {
    if ((name && name === owner.name) || (number && number === owner.number)) leave();
  });
  return { ...letter, name: owner.name };
}

/**
 * Name the voter on every step from now on. Back cannot return to the form with their code.
 *
 * @param {{name?: string, displayName?: string, number: number}} voter without a name if the voter has only opened their
 *   file
 */
export function identify({ name, displayName = name, number }) {
  owner = { name, number };
  if (name) logOutOthers(name);
  startSteps(
    make(
      "div",
      { class: "who" },
      displayName ? localized("who.name", { name: displayName }) : localized("who.number", { number: String(number) }),
      make("button", { type: "button", class: "plain", onclick: logOut }, localized("who.log-out")),
    ),
  );
}

function logOut() {
  logouts?.postMessage(owner);
  leave();
}

async function leave() {
  treatDeviceAsShared(); // a login that is still under way keeps nothing either
  closeSteps();
  document.getElementById("main")?.append(make("h1", {}, localized("who.logged-out")));
  const server = await endPlainLogin().catch(() => null);
  // This host's own server is gone, and the cookie voids its login instead: see session.py.
  if (server !== location.origin) document.cookie = `left=1; path=/; max-age=${WEEK_S}; samesite=strict`;
  if (server) location.replace(`${server}/booth/`);
}

/** The links to the plain pages must not lead this voter into another one's login. @param {string} name */
function logOutOthers(name) {
  if (!plainVoter || plainVoter === name) return;
  forgetCode();
  endPlainLogin().then(
    () => (plainVoter = ""),
    () => {}, // tried again when the voter logs in
  );
}

/** Return whether the voter has reloaded the page, or a browser that was short of memory has. */
function isReload() {
  const [arrival] = /** @type {PerformanceNavigationTiming[]} */ (performance.getEntriesByType("navigation"));
  return arrival?.type === "reload" || ("wasDiscarded" in document && document.wasDiscarded);
}

/** Return whether the address has only a read token, which is not personal and may stay. */
const isReadLink = () => /^#t=[\w-]*$/.test(location.hash);

function restart() {
  forgetInTab();
  closeSteps();
  location.reload();
}

/** @returns {{name?: string, code?: string, number?: string, e?: string}} */
function letterInAddress() {
  const fields = [...new URLSearchParams(location.hash.slice(1))];
  return Object.fromEntries(fields.filter(([key]) => ["name", "code", "number", "e"].includes(key)));
}
