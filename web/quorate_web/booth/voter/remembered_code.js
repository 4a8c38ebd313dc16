// @ts-check
/**
 * The codes of the voters who are logged in, so that the booth need not ask again.
 *
 * The browser keeps the code encrypted under a random key, and that key in a cookie that ends with
 * the login. The server never gets the ciphertext.
 *
 * A login to the plain pages serves every tab. Its cookie is HttpOnly, and the web server returns the
 * key only during that login. A login to the booth serves one tab. For an hour, a voter who was added
 * in the same browser can also switch to it.
 */

import { fromBase64, fromUtf8, toBase64, utf8 } from "../formats/bytes.js";
import { dropBoothDrafts, forgetDrafts } from "./drafts.js";
import { readEntry, removeEntry, shiftEntries, writeEntry } from "./storage.js";
import { forgetTabKey, renewTabKey, TAB_LOGIN_S, tabKey } from "./tab_key.js";

const NAME = "quorate-login";
const LEFT = "quorate-left";
const BOOTH_LOGINS = "quorate-booth";
const SEVERAL = "quorate-several";
const [MAX_LOGINS, ADDING_S] = [4, 600]; // as in session.py
/** The entries of the plain pages' logins, the latest first. Some are of logins that were replaced. */
const ENTRIES = Array.from({ length: 2 * MAX_LOGINS }, (_, at) => (at ? `${NAME}-${at}` : NAME));
let isShared = false;

/**
 * A login to the booth. `letter` has the form's fields, and `until` is in milliseconds since 1970.
 *
 * @typedef {{letter: Record<string, string>, displayName: string, until: number}} BoothLogin
 */

/** Tells the other tabs who has `arrived`, or else that all have logged out. Safari has it since 15.4. */
export const otherTabs = "BroadcastChannel" in globalThis ? new BroadcastChannel("quorate-logout") : null;

/** Return a key to send with a login, as its field `storage_key`. */
export const newStorageKey = () => toBase64(crypto.getRandomValues(new Uint8Array(32)));

/** @typedef {import("./sign_in.js").Invitation} Invitation */

/**
 * @param {string} storageKey
 * @param {string} name the login id
 * @param {string} code
 * @param {Invitation[]} invitations of a sign-in. A member who goes on needs them on a shared device too
 */
export async function rememberCode(storageKey, name, code, invitations = []) {
  if (isShared && !invitations.length) return;
  shiftEntries(ENTRIES);
  await writeEntry(NAME, fromBase64(storageKey), utf8(JSON.stringify([name, code, invitations])));
}

/**
 * Return what is kept of a voter for this login. `code` is that of the election, or "".
 *
 * @param {string} storageKey
 * @param {string} name
 * @param {string} election the name of an election or a meeting
 * @param {boolean} isMeeting only a meeting's code outlasts a sign-in, as its login does
 * @returns {Promise<{code: string, number?: string, e?: string, invitations: Invitation[]}>}
 */
export async function recallLetter(storageKey, name, election, isMeeting = false) {
  for (const each of storageKey ? ENTRIES : []) {
    const entry = await readEntry(each, fromBase64(storageKey));
    /** @type {[string?, string?, Invitation[]?]} */
    const [owner, code = "", invitations = []] = entry ? JSON.parse(fromUtf8(entry)) : [];
    if (owner !== name) continue;
    const own = invitations.find((it) => it.election === election);
    if (!(isMeeting && own) && invitations.some((it) => it.until <= Date.now())) return { code: "", invitations };
    const lasting = election ? invitations.find((it) => !it.electorate) : undefined;
    const meeting = invitations.find((it) => it.election === election.replace(/-\d+$/, "")); // a vote is named after it
    return { code: (meeting ?? lasting)?.code ?? code, invitations, ...own };
  }
  return { code: "", invitations: [] };
}

/**
 * Keep a login to the booth, for a reload of this tab and for a switch from another voter.
 *
 * @param {BoothLogin["letter"]} letter
 * @param {string} displayName
 */
export async function rememberBoothLogin(letter, displayName) {
  const others = (await boothLogins()).filter((each) => each.letter.name !== letter.name);
  if (isShared) return;
  const logins = [{ letter, displayName, until: Date.now() + TAB_LOGIN_S * 1000 }, ...others].slice(0, MAX_LOGINS);
  await rememberInTab(letter);
  const key = tabKey();
  if (key) await writeEntry(BOOTH_LOGINS, key, utf8(JSON.stringify(logins)));
}

/** Return the logins to the booth that have not ended, the latest first. @returns {Promise<BoothLogin[]>} */
export async function boothLogins() {
  const key = tabKey();
  const entry = key && (await readEntry(BOOTH_LOGINS, key));
  return entry ? JSON.parse(fromUtf8(entry)).filter((/** @type {BoothLogin} */ each) => each.until > Date.now()) : [];
}

/** Let this tab log in with a letter when it is reloaded. @param {BoothLogin["letter"]} letter */
export async function rememberInTab(letter) {
  await writeEntry(NAME, renewTabKey(), utf8(JSON.stringify(letter)), "sessionStorage");
}

/** Return what `rememberInTab` has kept, or null. @returns {Promise<Record<string, string> | null>} */
export async function recallInTab() {
  const key = tabKey();
  const entry = key && (await readEntry(NAME, key, "sessionStorage"));
  return entry ? JSON.parse(fromUtf8(entry)) : null;
}

/** End this tab's login. The answers on its ordinary ballots do not depend on that. */
export function forgetTabLogin() {
  removeEntry(NAME, "sessionStorage");
  removeEntry(LEFT, "sessionStorage");
}

/** End this tab's login, and its unsent answers. */
export function forgetInTab() {
  forgetTabLogin();
  forgetDrafts();
}

/** Note that the page with this tab's login is left. A page that the browser discards never gets here. */
export function noteLeaving() {
  try {
    if (sessionStorage.getItem(NAME)) sessionStorage.setItem(LEFT, "1");
  } catch {
    removeEntry(NAME, "sessionStorage"); // without the note, the login must not stay either
  }
}

/** Drop the answers of a booth that was left for this page. The booth cannot: it may only be reloading. */
export function dropAnswersOfLeftBooth() {
  try {
    if (sessionStorage.getItem(LEFT) !== null) dropBoothDrafts();
  } catch {
    // Blocked storage has no entries.
  }
}

/** Return whether `noteLeaving` has run since the last call. */
export function takeLeavingNote() {
  try {
    const hasLeft = sessionStorage.getItem(LEFT) !== null;
    sessionStorage.removeItem(LEFT);
    return hasLeft;
  } catch {
    return true; // storage is blocked
  }
}

/** Forget every code in this browser. Other tabs, open or closed, lose the key to theirs. */
export function forgetCode() {
  for (const each of ENTRIES) removeEntry(each);
  forgetBoothLogins();
}

export function forgetBoothLogins() {
  removeEntry(BOOTH_LOGINS);
  forgetInTab();
  forgetTabKey();
}

/** Return whether a voter has chosen "Add another person": see rule 5 in session.py. */
export const isAdding = () => /(?:^|; )adding=1/.test(document.cookie);

/** @param {boolean} isOn */
export function setAdding(isOn) {
  document.cookie = `adding=1; path=/; max-age=${isOn ? ADDING_S : 0}; samesite=lax`;
}

/** Return whether several voters have been logged in at once since the last log-out. @param {boolean} areNow */
export function hasSeveralVoters(areNow) {
  try {
    if (areNow) localStorage.setItem(SEVERAL, "1");
    return localStorage.getItem(SEVERAL) !== null;
  } catch {
    return areNow; // storage is blocked
  }
}

/** Forget all that this browser knows of logins, because they end. */
export function forgetLogins() {
  forgetCode();
  removeEntry(SEVERAL);
  removeEntry("quorate-instructions", "sessionStorage"); // of meeting-instructions.js
  setAdding(false);
}

export const isDeviceShared = () => isShared;

/** Forget the code, and keep none for as long as this page is open. */
export function treatDeviceAsShared() {
  isShared = true;
  forgetCode();
}

/** Return when the plain pages last changed their voter. */
export const lastHandover = () => /(?:^|; )(?:__Host-|__Secure-)?handover=(\d+)/.exec(document.cookie)?.[1];

/** As it was before this page asked who is logged in. */
export const firstHandover = lastHandover();
