// @ts-check
/**
 * The code of the voter who is logged in, so that the booth need not ask again.
 *
 * The browser keeps the code encrypted under a random key, and that key in a cookie that ends with
 * the login. The server never gets the ciphertext.
 *
 * A login to the plain pages serves every tab. Its cookie is HttpOnly, and the web server returns the
 * key only during that login. A login to the booth serves one tab, and ends when that tab is closed.
 */

import { fromBase64, fromUtf8, toBase64, utf8 } from "../formats/bytes.js";
import { readEntry, removeEntry, writeEntry } from "./storage.js";

const NAME = "quorate-login";
const TAB_LOGIN_S = 3600; // as long as a login to the plain pages
let isShared = false;

/** Return a key to send with a login, as its field `storage_key`. */
export const newStorageKey = () => toBase64(crypto.getRandomValues(new Uint8Array(32)));

/** @param {string} storageKey @param {string} name the login id @param {string} code */
export const rememberCode = (storageKey, name, code) =>
  !isShared && writeEntry(NAME, fromBase64(storageKey), utf8(JSON.stringify([name, code])));

/**
 * Return a voter's code, or "" if it is not kept for this login.
 *
 * @param {string} storageKey
 * @param {string} name
 * @returns {Promise<string>}
 */
export async function recallCode(storageKey, name) {
  const entry = storageKey && (await readEntry(NAME, fromBase64(storageKey)));
  const [owner, code] = entry ? JSON.parse(fromUtf8(entry)) : [];
  return owner === name ? code : "";
}

/** Keep a login to the booth for a reload of this tab. @param {Record<string, string>} letter the form's fields */
export async function rememberInTab(letter) {
  if (isShared) return;
  const key = tabKey() ?? newStorageKey();
  setTabKey(key, TAB_LOGIN_S);
  await writeEntry(NAME, fromBase64(key), utf8(JSON.stringify(letter)), "sessionStorage");
}

/** Return what `rememberInTab` has kept, or null. @returns {Promise<Record<string, string> | null>} */
export async function recallInTab() {
  const key = tabKey();
  const entry = key && (await readEntry(NAME, fromBase64(key), "sessionStorage"));
  return entry ? JSON.parse(fromUtf8(entry)) : null;
}

export const forgetInTab = () => removeEntry(NAME, "sessionStorage");

/** Forget every code in this browser. Other tabs, open or closed, lose the key to theirs. */
export function forgetCode() {
  removeEntry(NAME);
  forgetInTab();
  setTabKey("", 0);
}

const tabKey = () => /(?:^|; )booth=([\w-]{42}[AEIMQUYcgkosw048])(?:;|$)/.exec(document.cookie)?.[1];

/** @param {string} key @param {number} lifetimeS */
function setTabKey(key, lifetimeS) {
  const secure = location.protocol === "https:" ? "; secure" : "";
  document.cookie = `booth=${key}; path=/booth/; max-age=${lifetimeS}; samesite=lax${secure}`;
}

/** Forget the code, and keep none for as long as this page is open. */
export function treatDeviceAsShared() {
  isShared = true;
  forgetCode();
}
