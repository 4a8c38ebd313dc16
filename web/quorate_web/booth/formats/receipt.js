// @ts-check
/**
 * A receipt: nodes have signed that they hold exactly this ballot.
 *
 * Each node signs one tree for a log entry; a receipt has the way from one ballot to the roots that
 * were signed. Distinct nodes are counted over all of its proofs.
 */

import { rootByPath } from "../crypto/merkle.js";
import { equal, fromBase64 } from "./bytes.js";
import { fromJson } from "./canonical_json.js";
import { data, integer, list, object } from "./schema.js";
import { signedBy, validSigners } from "./signatures.js";
import * as messages from "./signed_messages.js";

const proof = object({
  index: integer(),
  path: list(data(32), 0, 64),
  signatures: signedBy("node"),
  size: integer(1),
});
const fields = object({
  ballot: data(32),
  election: data(32),
  key: data(32),
  proofs: list(proof, 0, 25),
  signature: data(64),
});

/**
 * A receipt as it stands in JSON.
 *
 * @typedef {{ballot: string, election: string, key: string, proofs: object[],
 *   signature: string}} Receipt
 */

/**
 * Reads a receipt, and leaves it as it stands.
 *
 * @type {import("./schema.js").Schema<Receipt>}
 */
export const receiptSchema = (value, where) => {
  fields(value, where);
  return /** @type {Receipt} */ (value);
};

/**
 * Return the nodes that signed for a receipt's ballot, by their numbers in the definition.
 *
 * @param {Receipt} receipt
 * @param {import("./definition.js").Definition} definition
 */
export async function signersOf(receipt, definition) {
  const read = fields(receipt, "receipt");
  if (!equal(read.election, definition.e)) return [];
  const leaf = await messages.receiptLeaf(read);
  const keys = definition.nodes.map((node) => node.receipt_key);
  /** @type {Set<number>} */
  const found = new Set();
  for (const { index, size, path, signatures } of read.proofs) {
    const root = await rootByPath(leaf, index, size, path);
    if (!root) continue;
    const message = messages.receipts(definition.cluster, { count: size, root });
    for (const by of await validSigners(signatures, keys, message)) found.add(by);
  }
  return [...found].sort((left, right) => left - right);
}

/**
 * Parse a receipt; null if it is empty or invalid.
 *
 * @param {string} written
 */
export function readReceipt(written) {
  try {
    return written ? receiptSchema(fromJson(fromBase64(written)), "receipt") : null;
  } catch {
    return null;
  }
}
