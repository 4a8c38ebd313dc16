// @ts-check
/** What the parts of the audit share. The audit stops at its first finding. */

import { CodedError } from "../../booth/errors.js";
import { compare } from "../../booth/formats/bytes.js";
import { validSigners } from "../../booth/formats/signatures.js";
import { Refusal } from "../refusal.js";

/** @typedef {(holds: unknown) => void} Require */

/**
 * Run checks of one place in the record. A failed one, or unreadable data, throws a Refusal.
 *
 * @template T
 * @param {string} code
 * @param {string} where a file, or a file and a row
 * @param {(require: Require) => T | Promise<T>} run
 */
export async function checking(code, where, run) {
  try {
    return await run((holds) => {
      if (!holds) throw new Refusal(code, { where });
    });
  } catch (error) {
    throw error instanceof CodedError ? new Refusal(code, { where }) : error;
  }
}

/** Return whether byte strings ascend strictly. @param {Uint8Array[]} items */
export const isAscending = (items) =>
  items.every((item, at) => at === 0 || compare(items[at - 1], item) < 0);

/**
 * Return whether a majority of the nodes signed a message, and no listed signature is invalid.
 *
 * @param {import("../../booth/formats/definition.js").Definition} definition
 * @param {import("../../booth/formats/signatures.js").Signed[]} signed
 * @param {Uint8Array} message
 */
export async function isAttested({ nodes, majority }, signed, message) {
  const keys = nodes.map((node) => node.receipt_key);
  const valid = await validSigners(signed, keys, message);
  return valid.length === signed.length && valid.length >= majority;
}
