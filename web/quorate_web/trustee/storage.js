// @ts-check
/**
 * What the browser keeps: the key and its signing log.
 *
 * Rule 1. An entry of the log is written once, in one transaction, so two tabs cannot both win.
 * Rule 2. An entry is on disk before its operation takes effect. Without storage nothing is done.
 * Rule 3. The key is encrypted under the link's token, which is not stored. Browsers may let all
 * files on a disk share their storage.
 * Rule 4. Each link has its own slot. An index lists a trustee's slots, so that deleting the key
 * also finds the copies under replaced links.
 */

import { digest, tag } from "../booth/crypto/encoding.js";
import { concat, toBase64, utf8 } from "../booth/formats/bytes.js";
import { lock, unlock } from "./crypto/backup.js";
import { Refusal } from "./refusal.js";

const DATABASE = "quorate-trustee";
const STORE = "entries";
const SLOT = "slot ";

/**
 * Run one transaction, and return its result once it is committed.
 *
 * @template T
 * @param {IDBTransactionMode} mode
 * @param {(store: IDBObjectStore) => () => T} run returns how to read the result
 * @returns {Promise<T>}
 */
const transact = (mode, run) =>
  new Promise((resolve, reject) => {
    const request = indexedDB.open(DATABASE);
    request.onupgradeneeded = () => request.result.createObjectStore(STORE);
    request.onerror = reject;
    request.onsuccess = () => {
      const transaction = request.result.transaction(STORE, mode, { durability: "strict" });
      const result = run(transaction.objectStore(STORE));
      transaction.oncomplete = () => resolve(result());
      transaction.onabort = reject;
      request.result.close(); // waits for the transaction
    };
  }).catch(() => {
    throw new Refusal("storage");
  });

/** A write-once map from names to bytes. */
export class SigningLog {
  #owner;

  /** @param {Uint8Array} owner the public signing key, so that a restored key finds its log */
  constructor(owner) {
    this.#owner = toBase64(owner);
  }

  /** Return a log of its own beside this one, for one vote of a meeting. @param {string} name */
  section(name) {
    return new SigningLog(utf8(`${this.#owner} ${name}`));
  }

  /** @param {string} name @returns {Promise<Uint8Array | undefined>} */
  get(name) {
    return transact("readonly", (store) => {
      const request = store.get([this.#owner, name]);
      return () => request.result;
    });
  }

  /** Return the values whose names begin with a prefix. @param {string} prefix @returns {Promise<Uint8Array[]>} */
  all(prefix) {
    const range = IDBKeyRange.bound([this.#owner, prefix], [this.#owner, `${prefix}\uffff`]);
    return transact("readonly", (store) => {
      const request = store.getAll(range);
      return () => request.result;
    });
  }

  /**
   * Store a value unless the entry exists, and return the stored value.
   *
   * @param {string} name
   * @param {Uint8Array} value
   * @returns {Promise<Uint8Array>}
   */
  recordOnce(name, value = new Uint8Array(0)) {
    return transact("readwrite", (store) => {
      const request = store.get([this.#owner, name]);
      // A copy: storing a view would store its whole buffer.
      request.onsuccess = () => request.result ?? store.add(value.slice(), [this.#owner, name]);
      return () => request.result ?? value;
    });
  }

  /** Delete an entry. Only `KeyStore` does that. @param {string} name */
  delete(name) {
    return transact("readwrite", (store) => {
      store.delete([this.#owner, name]);
      return () => {};
    });
  }
}

/** The key that belongs to one link and election. */
export class KeyStore {
  #token;
  #slot;
  #entries;
  #index;

  /** @param {string} token @param {Uint8Array} slot @param {SigningLog} index */
  constructor(token, slot, index) {
    this.#token = token;
    this.#slot = slot;
    this.#entries = new SigningLog(slot);
    this.#index = index;
  }

  /** @param {string} token @param {Uint8Array} electionId @param {number} trustee */
  static async open(token, electionId, trustee) {
    const slot = await digest(concat(tag("trustee-storage"), electionId, utf8(token)));
    return new KeyStore(token, slot, new SigningLog(concat(electionId, Uint8Array.of(trustee))));
  }

  async load() {
    const stored = await this.#entries.get("key");
    return stored && unlock(stored, this.#token);
  }

  /** Store a key, unless another tab was first. @param {import("./crypto/backup.js").Secret} secret */
  async save(secret) {
    await this.#index.recordOnce(SLOT + toBase64(this.#slot), this.#slot);
    await this.#entries.recordOnce("key", await lock(secret, this.#token));
    navigator.storage?.persist?.().catch(() => {}); // a request only: the backup is the safeguard
  }

  /** Return whether the trustee has stored a key here, under any link. */
  async hasCopies() {
    return (await this.#index.all(SLOT)).length > 0;
  }

  async destroy() {
    for (const slot of await this.#index.all(SLOT)) {
      await new SigningLog(slot).delete("key");
      await this.#index.delete(SLOT + toBase64(slot));
    }
    await this.#entries.recordOnce("destroyed");
  }

  async isDestroyed() {
    return Boolean(await this.#entries.get("destroyed"));
  }
}
