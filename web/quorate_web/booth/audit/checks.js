// @ts-check
/** Checks that end the audit at their first finding, because later checks rely on them. */

import { CodedError } from "../errors.js";

/** @typedef {(holds: unknown) => void} Require */
/** @typedef {import("./reader.js").Finding} Finding */

export class Violation extends Error {
  /** @param {Finding} finding */
  constructor(finding) {
    super(finding.code);
    this.finding = finding;
  }
}

/**
 * Throw a Violation unless a rule about a file holds.
 *
 * @param {unknown} holds
 * @param {Finding["code"]} code
 * @param {string} file
 * @returns {asserts holds}
 */
export function check(holds, code, file) {
  if (!holds) throw new Violation({ code, details: { file }, who: [] });
}

/**
 * Run the checks of one place in the record. A failed one, or unreadable data, throws a Violation.
 *
 * @template T
 * @param {Finding["code"]} code
 * @param {{file: string, row?: number}} details
 * @param {(require: Require) => T | Promise<T>} run
 */
export async function checking(code, details, run) {
  const violation = () => new Violation({ code, details, who: [] });
  try {
    return await run((holds) => {
      if (!holds) throw violation();
    });
  } catch (error) {
    throw error instanceof CodedError ? violation() : error;
  }
}
