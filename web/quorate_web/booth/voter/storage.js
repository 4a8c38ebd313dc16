// @ts-check
/**
 * Encrypted entries in the browser's storage (AES-256-GCM).
 *
 * Storage may be blocked or full. That is never an error: the caller learns that nothing was kept.
 */

import { concat, fromBase64, toBase64 } from "../formats/bytes.js";

const NONCE_BYTES = 12;

/** @typedef {"localStorage" | "sessionStorage"} Area */

/**
 * Store an entry, and return whether that worked.
 *
 * @param {string} name
 * @param {Uint8Array} key 32 secret bytes
 * @param {Uint8Array} plaintext
 * @param {Area} area
 */
export async function writeEntry(name, key, plaintext, area = "localStorage") {
  const iv = crypto.getRandomValues(new Uint8Array(NONCE_BYTES));
  const ciphertext = await crypto.subtle.encrypt({ name: "AES-GCM", iv }, await importKey(key), plaintext);
  try {
    globalThis[area].setItem(name, toBase64(concat(iv, new Uint8Array(ciphertext))));
    return true;
  } catch {
    return false;
  }
}

/**
 * Return an entry, or null if it is missing, damaged or encrypted under another key.
 *
 * @param {string} name
 * @param {Uint8Array} key
 * @param {Area} area
 */
export async function readEntry(name, key, area = "localStorage") {
  try {
    return await decrypt(fromBase64(globalThis[area].getItem(name) ?? ""), key);
  } catch {
    return null;
  }
}

/** Throws if the key is wrong. @param {Uint8Array} stored nonce and ciphertext @param {Uint8Array} key */
export async function decrypt(stored, key) {
  const algorithm = { name: "AES-GCM", iv: stored.subarray(0, NONCE_BYTES) };
  return new Uint8Array(await crypto.subtle.decrypt(algorithm, await importKey(key), stored.subarray(NONCE_BYTES)));
}

/** @param {string} name @param {Area} area */
export function removeEntry(name, area = "localStorage") {
  try {
    globalThis[area].removeItem(name);
  } catch {
    // Blocked storage has no entries.
  }
}

/** Move each entry of the local storage to the next name, which frees the first. @param {string[]} names */
export function shiftEntries(names) {
  try {
    for (let at = names.length - 1; at > 0; at--) {
      const entry = localStorage.getItem(names[at - 1]);
      if (entry) localStorage.setItem(names[at], entry);
    }
  } catch {
    // The storage is blocked or full.
  }
}

/** @param {Uint8Array} key */
const importKey = (key) => crypto.subtle.importKey("raw", key, "AES-GCM", false, ["encrypt", "decrypt"]);
