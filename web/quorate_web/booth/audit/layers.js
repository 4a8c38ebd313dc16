// @ts-check
/**
 * Checking the decryption mix net, layer by layer.
 *
 * Each trustee is accountable for what they signed: the input and output lists and their summary.
 * Only voters can verify that the decryption was honest, each for their own ballot.
 */

import { isSigned } from "../crypto/ed25519.js";
import { digest } from "../crypto/encoding.js";
import { merkleRoot } from "../crypto/merkle.js";
import { entriesOf, layerName } from "../formats/archive.js";
import { compare, concat, equal, isAscending, toBase64 } from "../formats/bytes.js";
import { encode } from "../formats/canonical_json.js";
import { entryBytes } from "../formats/definition.js";
import { data, integer, list, object } from "../formats/schema.js";
import { signedBy } from "../formats/signatures.js";
import { opening } from "../formats/signed_messages.js";
import { castWith } from "./board.js";

const accountFields = object({
  after: data(32),
  before: data(32),
  by: integer(1, 7),
  copies: list(object({ count: integer(2), entry: data() })),
  helpers: signedBy("trustee"),
  kept: integer(),
  layer: integer(1, 7),
  signature: data(64),
  surplus: integer(),
  taken: integer(),
  unopened: list(data()),
  weight: integer(1),
});

/** @typedef {ReturnType<typeof accountFields>} Account */
/**
 * The ballots of one weight after a step. `written` is what the next layer's signature covers.
 * The board has no account.
 *
 * @typedef {{weight: number, entries: Uint8Array[], root: Uint8Array, written: Uint8Array,
 *   account?: Account}} List
 */

/**
 * Return what a trustee signs about one weight.
 *
 * @param {Uint8Array} e
 * @param {Omit<Account, "signature" | "helpers">} account
 * @param {List} input
 */
export async function accountMessage(e, account, input) {
  const unopened = await merkleRoot(account.unopened);
  const copies = await merkleRoot(account.copies.map(encode));
  return opening(e, account, { unopened, copies }, input.written);
}

/** @param {Uint8Array} previous @param {Uint8Array[]} accounts */
export const nextStep = (previous, accounts) => digest(concat(previous, ...accounts));

/** Return whether `items` holds each of `some`, as often. @param {Uint8Array[]} items @param {Uint8Array[]} some */
function containsAll(items, some) {
  if (!some.length) return true;
  const counts = new Map();
  for (const key of items.map(toBase64)) counts.set(key, (counts.get(key) ?? 0) + 1);
  return some.map(toBase64).every((key) => counts.set(key, counts.get(key) - 1).get(key) >= 0);
}

/**
 * Read the opened layers in order, up to the first that differs from the signed one. Return the
 * lists and the hash of each step: the board's, then one for each layer.
 *
 * @param {import("./reader.js").RecordReader} reader
 * @param {import("./board.js").Board} board
 */
export async function readLayers(reader, board) {
  /** @type {List[][]} */
  const lists = [[]];
  for (const weight of board.weights) {
    const entries = castWith(board, weight);
    lists[0].push({ weight, entries, root: await reader.root(entries), written: board.message });
  }
  const steps = [await digest(board.message)];
  for (let layer = 1; layer <= reader.definition.trustees.length; layer++) {
    const inputs = lists[layer - 1];
    if (inputs.length && !inputs.some(({ weight }) => reader.files.has(`${layerName(layer, weight)}.json`))) break;
    reader.beginStep(`layer-${layer}`);
    const opened = [];
    for (const input of inputs) opened.push(await readOpening(reader, layer, input));
    if (opened.includes(null)) break;
    lists.push(opened);
    steps.push(await nextStep(steps[layer - 1], opened.map(({ written }) => written)));
  }
  return { lists, steps };
}

/**
 * @param {import("./reader.js").RecordReader} reader
 * @param {number} layer
 * @param {List} input
 * @returns {Promise<List | null>}
 */
async function readOpening(reader, layer, input) {
  const { definition, files } = reader;
  const { weight } = input;
  const name = layerName(layer, weight);
  const file = `${name}.json`;
  const account = reader.json(file, accountFields);
  const entries = reader.read(`${name}.list`, (bytes) => entriesOf(bytes, entryBytes(definition, layer)));
  const written = files.get(file);
  if (!account || !entries || !written) return null;
  const trustee = account.layer === layer && account.weight === weight && definition.trustees[account.by - 1];
  if (!trustee || !(await isSigned(trustee.signing_key, await accountMessage(definition.e, account, input), account.signature))) {
    reader.report("opening-unsigned", { file });
    return null;
  }
  if (!(await reader.matches(`${name}.list`, entries, { count: entries.length, root: account.after }))) return null;
  if (!addsUp(account, input, entries)) reader.report("opening-wrong", { file }, [trustee.name]);
  return { weight, entries, root: account.after, written, account };
}

/** Return whether an account explains every input. @param {Account} account @param {List} input @param {Uint8Array[]} output */
function addsUp({ before, copies, kept, surplus, taken, unopened }, input, output) {
  const copied = copies.map(({ entry }) => entry);
  return (
    equal(before, input.root) &&
    taken === input.entries.length &&
    kept === output.length &&
    taken === kept + unopened.length + surplus &&
    surplus === copies.reduce((sum, { count }) => sum + count - 1, 0) &&
    isAscending(output) &&
    isAscending(copied) &&
    containsAll(output, copied) &&
    unopened.every((entry, at) => at === 0 || compare(unopened[at - 1], entry) <= 0) &&
    containsAll(input.entries, unopened)
  );
}
