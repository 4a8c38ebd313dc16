// @ts-check
/**
 * A form's unsent answers, which the tab keeps through a reload and through Back.
 *
 * Rule 1. They are encrypted under the key of `tab_key.js`, and so are the names of their forms.
 * Only a site without HTTPS keeps them in the clear: it has no WebCrypto, and no secret ballot.
 * Rule 2. A draft's id names its voter, so nobody finds another voter's answers in their form.
 * Rule 3. Reads and writes run in the order of their calls, so no late write brings back a draft.
 */

import { fillIn, readEntries } from "../form/fill.js";
import { fromUtf8, utf8 } from "../formats/bytes.js";
import { readEntry, removeEntry, writeEntry } from "./storage.js";
import { renewTabKey, tabKey } from "./tab_key.js";

const NAME = "quorate-answers";
const BLOCK_BYTES = 4096;
const canEncrypt = Boolean(globalThis.crypto?.subtle);
/** @typedef {Record<string, import("../form/fill.js").Entry[]>} Drafts */
/** @type {Promise<unknown>} */
let queue = Promise.resolve();

/** Keeps one form's answers whenever the voter changes them. */
export class Draft {
  /** While it is false, nothing is written. */
  isKept = true;
  #form;
  #id;
  #needsLogin;

  /**
   * @param {HTMLElement} form a form, or the part of one that has a ballot
   * @param {string} id
   * @param {{needsLogin?: boolean}} [options] `needsLogin`: keep nothing once the booth's key has ended
   */
  constructor(form, id, { needsLogin = false } = {}) {
    this.#form = form;
    this.#id = id;
    this.#needsLogin = needsLogin;
    for (const type of ["input", "change"]) form.addEventListener(type, () => this.save());
  }

  /** Enter the kept answers in the form, and return whether there were any. */
  async restore() {
    const entries = await readDraft(this.#id);
    if (entries) fillIn(this.#form, entries);
    return Boolean(entries);
  }

  save() {
    return enqueue(async () => {
      const drafts = await read();
      const hasEnded = this.#needsLogin && !tabKey();
      if (this.isKept && !hasEnded) await write({ ...drafts, [this.#id]: readEntries(this.#form) });
    });
  }

  drop() {
    return dropDraft(this.#id);
  }
}

/** Return a draft's answers, or undefined. @param {string} id */
export const readDraft = (id) => enqueue(async () => (await read())[id]);

/** @param {string} id */
export function dropDraft(id) {
  return enqueue(async () => {
    const drafts = await read();
    delete drafts[id];
    await write(drafts);
  });
}

/** Drop some drafts, and keep those of the tab's other forms. @param {(id: string) => boolean} hasEnded */
export function dropDrafts(hasEnded) {
  return enqueue(async () => {
    const drafts = await read();
    const ended = Object.keys(drafts).filter(hasEnded);
    for (const id of ended) delete drafts[id];
    if (ended.length > 0) await write(drafts); // a write prolongs the key
  });
}

/** @param {string} electionHash in base64 @param {number} number the voter's */
export const boothDraftId = (electionHash, number) => `booth ${electionHash} ${number}`;

/** @param {string} electionHash in base64. Without it, the drafts of all secret ballots end */
export const dropBoothDrafts = (electionHash = "") => dropDrafts((id) => id.startsWith(`booth ${electionHash}`));

/** Drop all drafts of this tab: at once, since the page may be left, and again after writes under way. */
export function forgetDrafts() {
  const remove = () => removeEntry(NAME, "sessionStorage");
  remove();
  enqueue(async () => remove());
}

/** Blocked or full storage must not stop a voter. @template T @param {() => Promise<T>} task */
function enqueue(task) {
  const result = queue.then(task).catch(() => undefined);
  queue = result;
  return result;
}

/** @returns {Promise<Drafts>} */
async function read() {
  if (!canEncrypt) return JSON.parse(sessionStorage.getItem(NAME) ?? "{}");
  const key = tabKey();
  const entry = key && (await readEntry(NAME, key, "sessionStorage"));
  return entry ? JSON.parse(fromUtf8(entry)) : {};
}

/** @param {Drafts} drafts */
async function write(drafts) {
  const text = JSON.stringify(drafts);
  if (text === "{}") removeEntry(NAME, "sessionStorage");
  else if (canEncrypt) await writeEntry(NAME, renewTabKey(), padded(utf8(text)), "sessionStorage");
  else sessionStorage.setItem(NAME, text);
}

/** Add spaces, or the length would tell a blank ballot from a written name. @param {Uint8Array} json */
function padded(json) {
  const blocks = Math.ceil(json.length / BLOCK_BYTES);
  const bytes = utf8(" ".repeat(blocks * BLOCK_BYTES));
  bytes.set(json);
  return bytes;
}
