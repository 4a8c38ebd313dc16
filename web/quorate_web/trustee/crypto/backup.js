// @ts-check
/**
 * A trustee's seed, encrypted: "Trustee's backup file" in docs/security/sealed-format.md.
 *
 * Nobody chooses the password, and it is too long to guess, so no slow hash is needed.
 */

import { derive, tag } from "../../booth/crypto/encoding.js";
import { CodedError } from "../../booth/errors.js";
import { utf8 } from "../../booth/formats/bytes.js";
import { ALPHABET } from "../../booth/voter/codes.js";
import { readFile, writeFile } from "../formats/files.js";
import { ensure, Refusal } from "../refusal.js";
import { isRejection, randomBytes } from "./keys.js";

const KIND = "trustee-backup";
const PASSWORD_LENGTH = 25; // 125 bits
const SALT_BYTES = 16;
const NONCE = new Uint8Array(12); // each key is used once: its salt is new

/** @typedef {{seed: Uint8Array, election: Uint8Array}} Secret */

/** Return the password of a key's backup. It is derived, so it need not be stored. @param {Secret} secret */
export async function backupPassword({ seed, election }) {
  const bytes = await derive(seed, election, tag("backup-password"));
  return Array.from(bytes.subarray(0, PASSWORD_LENGTH), (byte) => ALPHABET[byte >> 3]).join("");
}

/** @param {string} password @param {Uint8Array} salt @param {Uint8Array} election */
async function cipher(password, salt, election) {
  const raw = await derive(utf8(password), salt, tag(KIND));
  const key = await crypto.subtle.importKey("raw", raw, "AES-GCM", false, ["encrypt", "decrypt"]);
  return { key, how: { name: "AES-GCM", iv: NONCE, additionalData: election } };
}

/** Return the file. @param {Secret} secret @param {string} password */
export async function lock({ seed, election }, password) {
  const salt = randomBytes(SALT_BYTES);
  const { key, how } = await cipher(password, salt, election);
  const sealed = new Uint8Array(await crypto.subtle.encrypt(how, key, seed));
  return writeFile(KIND, { election, salt, sealed });
}

/**
 * Decrypt a file. Throws Refusal.
 *
 * @param {Uint8Array} written
 * @param {string} password
 * @returns {Promise<Secret>}
 */
export async function unlock(written, password) {
  try {
    const { kind, election, salt, sealed } = readFile(written);
    ensure(kind === KIND, "backup-file");
    const { key, how } = await cipher(password, salt, election);
    return { seed: new Uint8Array(await crypto.subtle.decrypt(how, key, sealed)), election };
  } catch (error) {
    if (error instanceof CodedError) throw new Refusal("backup-file");
    throw isRejection(error) ? new Refusal("backup-password") : error;
  }
}
