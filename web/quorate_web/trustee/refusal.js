// @ts-check
/** The one error that the page explains to a trustee. */

import { CodedError } from "../booth/errors.js";

/** A rule forbids the step, and nothing was done. The text is `refused.CODE` in the locales. */
export class Refusal extends Error {
  /**
   * @param {string} code
   * @param {Record<string, string | number | Date>} [details] never a secret
   */
  constructor(code, details = {}) {
    super(code);
    this.name = "Refusal";
    this.code = code;
    this.details = details;
  }
}

/**
 * Throw a Refusal unless a condition holds.
 *
 * @param {unknown} condition
 * @param {string} code
 * @param {Record<string, string | number | Date>} [details]
 * @returns {asserts condition}
 */
export function ensure(condition, code, details = {}) {
  if (!condition) throw new Refusal(code, details);
}

/**
 * Parse an input, or refuse it.
 *
 * @template T
 * @param {string} code
 * @param {() => T | Promise<T>} parse
 * @param {Refusal["details"]} [details]
 */
export async function parsed(code, parse, details) {
  try {
    return await parse();
  } catch (error) {
    throw error instanceof CodedError ? new Refusal(code, details) : error;
  }
}
