// @ts-check
/**
 * One voter's session in a shared browser.
 *
 * Rule 1. A loaded page serves one voter. Their keys live only in its memory. Whatever the browser
 * stores is encrypted: see `voter/ballot_store.js` and `voter/remembered_code.js`.
 * Rule 2. Logging out, opening another link and leaving the page each blank it at once. The next
 * voter gets a newly loaded page, which no earlier request or timer can reach.
 * Rule 3. A login to the booth survives a reload, also that of a tab which the browser has discarded,
 * and no other way back to the page. So the booth's links open a new tab. Unsent answers end with that
 * login, even if a login to the plain pages opens the booth again.
 * Rule 4. Voters who share a browser can switch between their logins, and one of them acts at a time:
 * the other tabs are blanked. Anybody can switch, so only a voter's own link or code shows their vote.
 * Rule 5. Another voter's link or login ends the browser's logins, unless one of their voters has
 * chosen "Add another person". The device may be lent. Stored ballots stay.
 */

import { endPlainLogin, getSite, switchPlainLogin } from "../api/http.js";
import { dropBoothDrafts } from "../voter/drafts.js";
import { boothLogins, firstHandover, forgetInTab, forgetLogins, forgetTabLogin, hasSeveralVoters, isAdding, lastHandover, noteLeaving, otherTabs, rememberInTab, setAdding, takeLeavingNote, treatDeviceAsShared } from "../voter/remembered_code.js";
import { announceStep } from "./announce.js";
import { make, verbatim } from "./dom.js";
import { _, live, localized } from "./i18n.js";
import { closeSteps, noteElection, startSteps } from "./navigation.js";

const WEEK_S = 7 * 86_400; // longer than any login

/**
 * A login of this browser. Without a `letter`, it is only to the plain pages.
 *
 * @typedef {{name: string, display_name: string, letter?: Record<string, string>}} Login
 */

/** The voter whose link, login or file this page holds. @type {{name?: string, number?: number}} */
let owner = {};
/** The voter whose login to the plain pages acts, or "". */
let plainVoter = "";
/** All logins to the plain pages. @type {Login[]} */
let plainLogins = [];
let [isPaused, hidesVote] = [false, false];
let knownHandover = firstHandover;

/** Return whether somebody else may have opened this voter's page: see rule 4. */
export const isVoteHidden = () => hidesVote;

/**
 * Apply rule 5 to a link, before `startSession`. Returns whether the logins have ended.
 *
 * @param {Login[]} logins all logins to the plain pages
 */
export async function endLoginsForLink(logins) {
  plainLogins = logins;
  const { name } = letterInAddress();
  return Boolean(name) && endOtherLogins(name);
}

/** Apply rule 5. Returns whether logins have ended. @param {string} name empty for a refused code */
export async function endOtherLogins(name = "") {
  const logins = await allLogins();
  if (isAdding() || !logins.length || logins.some((each) => each.name === name)) return false;
  forgetLogins();
  otherTabs?.postMessage({ arrived: name });
  if (plainLogins.length) await endPlainLogins();
  [plainVoter, plainLogins] = ["", []];
  return true;
}

/** Let a voter in whose code is right, and return the other logins. @param {string} name */
export async function admit(name) {
  await endOtherLogins(name);
  const logins = await allLogins();
  const others = logins.filter((each) => each.name !== name);
  if (others.length === logins.length) setAdding(false);
  return others;
}

/** Read the logins to the plain pages again if they have changed, and return whether they have. */
async function followHandover() {
  const now = lastHandover();
  const site = now !== knownHandover && (await getSite().catch(() => null));
  if (site) [knownHandover, plainVoter, plainLogins] = [now, site.voter ?? "", site.logins ?? []];
  return Boolean(site);
}

/**
 * Begin a visit. Returns what the letter's link has behind the #, and removes that from the address.
 *
 * @param {string} loggedIn the voter who is logged in to the plain pages, or ""
 * @param {Login[]} logins all logins to the plain pages
 */
export function startSession(loggedIn, logins) {
  const letter = letterInAddress();
  if (location.hash && !isReadLink()) history.replaceState(null, "", location.pathname + location.search);
  const isResumed = isReload(takeLeavingNote());
  if (Object.keys(letter).length || !isResumed) forgetTabLogin();
  if (!isResumed) dropBoothDrafts();
  [plainVoter, plainLogins] = [loggedIn, logins];
  owner = { name: letter.name ?? (letter.code ? "" : loggedIn) };
  if (letter.name && plainVoter) leadPlainPagesTo(letter.name);

  addEventListener("hashchange", () => {
    if (Object.keys(letterInAddress()).length || isReadLink()) restart();
  });
  addEventListener("pagehide", closeSteps);
  addEventListener("pagehide", noteLeaving);
  addEventListener("pageshow", async (event) => {
    if (!event.persisted) return;
    forgetTabLogin();
    await dropBoothDrafts(); // the next page will count as reloaded
    restart();
  });
  otherTabs?.addEventListener("message", ({ data: { arrived } }) => {
    if (arrived !== undefined) pauseUnless(arrived);
    else if (owner.name || owner.number) leave();
  });
  // A tab that slept may have missed the message.
  document.addEventListener("visibilitychange", async () => {
    if (document.hidden) return;
    const [latest] = await boothLogins();
    if (latest) pauseUnless(latest.letter.name);
    else if (await followHandover()) pauseUnless(plainVoter);
  });
  return { ...letter, name: owner.name };
}

/**
 * Name the voter on every step from now on. Back cannot return to the form with their code.
 *
 * @param {{name?: string, displayName?: string, number: number}} voter without a name if the voter has only opened their
 *   file
 * @param {Login[]} others the logins to offer
 * @param {boolean} isRemembered the voter has not just given their code
 */
export function identify({ name, displayName = name, number }, others = [], isRemembered = false) {
  owner = { name, number };
  hidesVote = hasSeveralVoters(others.length > 0) && isRemembered;
  if (name) {
    leadPlainPagesTo(name);
    otherTabs?.postMessage({ arrived: name });
  }
  const add = name ? make("button", { type: "button", class: "plain", onclick: addPerson }, live(() => _("Add another person"))) : null;
  const who = make(
    "div",
    { class: others.length ? "who shared" : "who" },
    displayName && !others.length
      ? make("details", {}, make("summary", {}, verbatim("bdi", displayName)), add)
      : make("span", {}, displayName ? localized("who.name", { name: displayName }) : localized("who.number", { number: String(number) })),
    make("button", { type: "button", class: "plain", onclick: logOut }, localized(others.length ? "who.log-out-all" : "who.log-out")),
  );
  startSteps(make("div", { class: "banner" }, who, others.length > 0 && switches(others, add)));
}

/** Return the logins of this browser, one for each voter. @returns {Promise<Login[]>} */
async function allLogins() {
  await followHandover();
  const inBooth = (await boothLogins()).map(({ letter, displayName }) => ({ name: letter.name, display_name: displayName, letter }));
  return [...inBooth, ...plainLogins.filter(({ name }) => !inBooth.some((each) => each.name === name))];
}

/** @param {Login[]} logins @param {HTMLElement | null} more a further button */
function switches(logins, more = null) {
  const buttons = logins.map((login) =>
    make("button", { type: "button", class: "plain", onclick: () => switchTo(login) }, localized("who.switch", { name: login.display_name })),
  );
  return make("div", { class: "logins" }, buttons, more);
}

/** @param {Login} login */
async function switchTo({ name, letter }) {
  closeSteps();
  forgetInTab();
  noteElection(undefined); // the other voter may be in another one
  await switchPlainLogin(name).catch(() => {}); // another tab may have logged in since this page was loaded
  if (letter) await rememberInTab(letter);
  location.reload();
}

/** Blank the page if it has another voter than the one who acts now. @param {string} name */
async function pauseUnless(name) {
  if (isPaused || !owner.number || owner.name === name) return;
  isPaused = true;
  closeSteps();
  forgetInTab();
  const out = make("button", { type: "button", class: "plain", onclick: logOut }, localized("who.log-out-all"));
  document.getElementById("main")?.append(make("h1", {}, localized("who.paused")), switches(await allLogins()), out);
  announceStep();
}

function addPerson() {
  setAdding(true);
  forgetInTab();
  location.assign("/booth/?adding=1");
}

function logOut() {
  otherTabs?.postMessage(owner);
  leave();
}

async function leave() {
  treatDeviceAsShared(); // a login that is still under way keeps nothing either
  forgetLogins();
  closeSteps();
  noteElection(undefined);
  document.getElementById("main")?.append(make("h1", {}, localized("who.logged-out")));
  announceStep();
  const server = await endPlainLogins();
  if (server) location.replace(`${server}/booth/`);
}

/** End the logins to the plain pages, while this page stays as it is. */
export async function leavePlainPages() {
  markAsLeft(WEEK_S); // the tab may be closed before a server answers
  if ((await endPlainLogins()) === location.origin) markAsLeft(0);
  await followHandover();
}

/** @param {number} lifetimeS */
const markAsLeft = (lifetimeS) => void (document.cookie = `left=1; path=/; max-age=${lifetimeS}; samesite=strict`);

/** Return the web server that has ended them, or null. */
async function endPlainLogins() {
  const server = await endPlainLogin().catch(() => null);
  // This host's own server is gone, and the cookie voids its login instead: see session.py.
  if (server !== location.origin) markAsLeft(WEEK_S);
  return server;
}

/** The links to the plain pages must not lead this voter into another one's login. @param {string} name */
function leadPlainPagesTo(name) {
  const wanted = plainLogins.some((each) => each.name === name) ? name : "";
  if (plainVoter === wanted) return;
  switchPlainLogin(name).then(
    () => (plainVoter = wanted),
    () => {}, // tried again when the voter logs in
  );
}

/**
 * Return whether the voter has reloaded the page, or a browser that was short of memory has.
 *
 * @param {boolean} wasLeft WebKit restores a tab as if by Back, but that page was never left
 */
function isReload(wasLeft) {
  const [arrival] = /** @type {PerformanceNavigationTiming[]} */ (performance.getEntriesByType("navigation"));
  const isRestored = arrival?.type === "back_forward" && !wasLeft;
  return arrival?.type === "reload" || isRestored || ("wasDiscarded" in document && document.wasDiscarded);
}

/** Return whether the address has only a read token, which is not personal and may stay. */
const isReadLink = () => /^#t=[\w-]*$/.test(location.hash);

function restart() {
  forgetTabLogin();
  closeSteps();
  location.reload();
}

/** @returns {{name?: string, code?: string, number?: string, e?: string}} */
function letterInAddress() {
  const fields = [...new URLSearchParams(location.hash.slice(1))];
  return Object.fromEntries(fields.filter(([key]) => ["name", "code", "number", "e"].includes(key)));
}
