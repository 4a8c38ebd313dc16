// @ts-check
/**
 * The code of the voter who is logged in to the plain pages, so that the booth need not ask again.
 *
 * The browser keeps the code encrypted under a random key. That key is in an HttpOnly cookie that
 * ends with the login, and the web server returns it only during that login. The server never gets
 * the ciphertext.
 */

import { fromBase64, fromUtf8, toBase64, utf8 } from "../formats/bytes.js";
import { readEntry, removeEntry, writeEntry } from "./storage.js";

const NAME = "quorate-login";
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

export const forgetCode = () => removeEntry(NAME);

/** Forget the code, and keep none for as long as this page is open. */
export function treatDeviceAsShared() {
  isShared = true;
  forgetCode();
}
