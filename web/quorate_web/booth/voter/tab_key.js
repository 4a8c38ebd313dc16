// @ts-check
/**
 * The key to what a tab keeps: its login to the booth, and its unsent answers.
 *
 * It is in the cookie `booth`, so a log-out in one tab also locks the others, open or closed.
 */

import { fromBase64, toBase64 } from "../formats/bytes.js";

export const TAB_LOGIN_S = 3600; // as long as a login to the plain pages
const KEY_BYTES = 32;

/** Return the key, or null if it has ended. */
export function tabKey() {
  const encoded = /(?:^|; )booth=([\w-]{42}[AEIMQUYcgkosw048])(?:;|$)/.exec(document.cookie)?.[1];
  return encoded ? fromBase64(encoded) : null;
}

/** Return the key, which now lasts another hour. If it has ended, make a new one. */
export function renewTabKey() {
  const key = tabKey() ?? crypto.getRandomValues(new Uint8Array(KEY_BYTES));
  setCookie(toBase64(key), TAB_LOGIN_S);
  return key;
}

export const forgetTabKey = () => setCookie("", 0);

/** @param {string} value @param {number} lifetimeS */
function setCookie(value, lifetimeS) {
  const secure = location.protocol === "https:" ? "; secure" : "";
  document.cookie = `booth=${value}; path=/; max-age=${lifetimeS}; samesite=lax${secure}`;
}
