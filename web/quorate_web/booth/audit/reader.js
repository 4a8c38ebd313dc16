// @ts-check
/** The record reader: its files, its findings and its progress. */

import { merkleRoot } from "../crypto/merkle.js";
import { CodedError } from "../errors.js";
import { linesOf } from "../formats/archive.js";
import { equal } from "../formats/bytes.js";
import { fromJson } from "../formats/canonical_json.js";
import { data, integer, object } from "../formats/schema.js";
import { validSigners } from "../formats/signatures.js";

/** @typedef {import("../formats/signed_messages.js").Head} Head */
/**
 * A failed check. `who`: the parties whose own signatures prove their fault.
 *
 * @typedef {{code: import("../errors.js").Code, who: string[],
 *   details: Record<string, string | number>}} Finding
 */

/** Reads a list's head. */
export const head = object({ count: integer(), root: data(32) });

export class RecordReader {
  /** @type {Finding[]} */
  findings = [];
  #progress;
  #done = 0;
  #total = 1;
  #step = "announced";

  /**
   * @param {Map<string, Uint8Array>} files
   * @param {import("../formats/definition.js").Definition} definition
   * @param {(part: number, what: string) => void} progress
   */
  constructor(files, definition, progress) {
    this.files = files;
    this.definition = definition;
    /** Whether this copy has hashes in place of the opened votes, so that nobody can recount it. */
    this.isMembersCopy = [...files.keys()].some((name) => name.endsWith(".hashes"));
    this.#progress = progress;
  }

  /**
   * @param {import("../errors.js").Code} code
   * @param {Record<string, string | number>} [details]
   * @param {string[]} [who]
   */
  report(code, details = {}, who = []) {
    this.findings.push({ code, who, details });
  }

  /**
   * Parse a file. If it is missing or invalid, report that and return null.
   *
   * @template T
   * @param {string} file
   * @param {(bytes: Uint8Array) => T} read
   */
  read(file, read) {
    const bytes = this.files.get(file);
    if (!bytes) {
      this.report("file-missing", { file });
      return null;
    }
    try {
      return read(bytes);
    } catch (error) {
      if (!(error instanceof CodedError)) throw error;
      this.report("file-wrong", { file });
      return null;
    }
  }

  /**
   * Parse a JSON file, like `read`.
   *
   * @template T
   * @param {string} file
   * @param {import("../formats/schema.js").Schema<T>} schema
   */
  json(file, schema) {
    return this.read(file, (bytes) => schema(fromJson(bytes), file));
  }

  /** Return the rows of a file, which may be missing. @param {string} file */
  rows(file) {
    return this.files.has(file) ? (this.read(file, linesOf) ?? []) : [];
  }

  /**
   * Return whether a list begins with the signed entries. If not, report that, and blame nobody.
   *
   * @param {string} file
   * @param {Uint8Array[]} entries
   * @param {Head} signed
   */
  async matchesPrefix(file, entries, signed) {
    const first = entries.slice(0, signed.count);
    const matches = first.length === signed.count && equal(await this.root(first), signed.root);
    if (!matches) this.report("file-other", { file });
    return matches;
  }

  /**
   * Return whether a list is the one that was signed, with nothing after it.
   *
   * @param {string} file
   * @param {Uint8Array[]} entries
   * @param {Head} signed
   */
  async matches(file, entries, signed) {
    if (entries.length <= signed.count) return this.matchesPrefix(file, entries, signed);
    this.report("file-other", { file });
    return false;
  }

  /**
   * Return the names of the nodes that have signed; null, and a finding, if they are no majority.
   *
   * @param {string} file
   * @param {import("../formats/signatures.js").Signed[]} signed
   * @param {Uint8Array} message
   */
  async majority(file, signed, message) {
    const { majority, nodes } = this.definition;
    const keys = nodes.map((node) => node.receipt_key);
    const by = await validSigners(signed, keys, message);
    if (by.length < signed.length) this.report("signature-invalid", { file });
    if (by.length >= majority) return by.map((number) => nodes[number - 1].name);
    this.report("nodes-few", { file, signed: by.length, nodes: nodes.length });
    return null;
  }

  /**
   * Scale the progress to the number of ballots: each is hashed twice for the board, and once in each layer.
   *
   * @param {number} ballots
   */
  expect(ballots) {
    const layers = new Set([...this.files.keys()].map((name) => /^layer-\d/.exec(name)?.[0]));
    this.#total = Math.max(1, ballots * (1 + layers.size)); // one of these is that of all other files
  }

  /** Report the progress, and the step that is read next. @param {string} step */
  beginStep(step) {
    this.#step = step;
    this.#progress(Math.min(1, this.#done / this.#total), step);
  }

  /** Return the root over some entries, and report progress. @param {Uint8Array[]} entries */
  root(entries) {
    return merkleRoot(entries, (hashed) => {
      this.#done += hashed;
      this.beginStep(this.#step);
    });
  }
}
