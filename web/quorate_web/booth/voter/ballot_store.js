// @ts-check
/**
 * The voter's ballot on their own device: the signed ciphertext, the seed, the vote and the receipt.
 *
 * Rule 1. The entry's name and key derive from the voter's code and the election. Without the code,
 * an entry shows only that this browser has held a ballot.
 * Rule 2. The entry's length does not depend on the vote.
 * Rule 3. A link to the result has the name and the key, but not the code. See `checking_link` in links.py.
 */

import { derive, tag } from "../crypto/encoding.js";
import { concat, fromBase64, fromUtf8, toBase64, toHex, utf8 } from "../formats/bytes.js";
import { fromJson, toJson } from "../formats/canonical_json.js";
import { readBallotFile, writeBallotFile } from "./ballot_file.js";
import { deriveCardCode, readCode } from "./codes.js";
import { readEntry, removeEntry, writeEntry } from "./storage.js";

/** @typedef {import("../formats/definition.js").Definition} Definition */

const ENTRY_PREFIX = "quorate-ballot-";

/**
 * Return the place of one voter's ballot in one election.
 *
 * @param {string} code as `readCode` returns it
 * @param {Definition} definition
 */
export async function openBallotStore(code, definition) {
  const { name, key } = await derivePlace(code, definition.e);
  return new BallotStore(definition, name, key);
}

/** @param {string} code @param {Uint8Array} e the election's hash */
async function derivePlace(code, e) {
  const secret = (/** @type {string} */ purpose) => derive(utf8(code.slice(0, -1)), e, tag(purpose));
  return { name: toHex(await secret("storage-name")), key: await secret("storage-key") };
}

/** Return whether this browser keeps a ballot. That needs no definition. @param {string} code @param {Uint8Array} e */
export async function hasStoredBallot(code, e) {
  const { name, key } = await derivePlace(code, e);
  return Boolean(await readEntry(ENTRY_PREFIX + name, key));
}

/** Return the place that a link names, or null if it is damaged. @param {URLSearchParams} link @param {Definition} definition */
export function linkedBallotStore(link, definition) {
  try {
    return new BallotStore(definition, link.get("ballot") ?? "", fromBase64(link.get("key") ?? ""));
  } catch {
    return null;
  }
}

/** Return the kept ballots of a voter: their own, and those for their proxies. @param {string} typed their code @param {Definition} definition */
export async function storedBallots(typed, definition) {
  const code = await readCode(typed);
  const cards = (definition.meeting?.entitled.proxies ?? []).map(([, , card]) => deriveCardCode(code, card));
  const ballots = await Promise.all([code, ...cards].map(async (each) => (await openBallotStore(await each, definition)).load()));
  return ballots.filter((ballot) => ballot !== null);
}

export class BallotStore {
  #definition;
  #name;
  #key;

  /** @param {Definition} definition @param {string} name @param {Uint8Array} key */
  constructor(definition, name, key) {
    this.#definition = definition;
    this.#name = ENTRY_PREFIX + name;
    this.#key = key;
    /** What a link to the result has behind the #. */
    this.link = { e: toBase64(definition.e), ballot: name, key: toBase64(key) };
  }

  /**
   * Keep a ballot, and return whether the browser allowed that.
   *
   * @param {import("./ballot_file.js").Ballot} ballot
   */
  async save(ballot) {
    const file = /** @type {Record<string, unknown>} */ (fromJson(await writeBallotFile(ballot)));
    delete file.definition; // it is large, and the store has it
    const padding = " ".repeat(this.#definition.padded - toJson(ballot.vote).length);
    return writeEntry(this.#name, this.#key, concat(toJson(file), utf8(padding)));
  }

  /** Return the ballot, or null if none is kept. */
  async load() {
    const entry = await readEntry(this.#name, this.#key);
    if (!entry) return null;
    return readBallotFile(toJson({ ...JSON.parse(fromUtf8(entry)), definition: fromJson(this.#definition.written) }));
  }

  remove() {
    removeEntry(this.#name);
  }
}
