// @ts-check
/**
 * Checking the decryption mix net, layer by layer.
 *
 * Each trustee is accountable for what they signed: the input and output lists and their summary.
 * Only voters can verify that the decryption was honest, each for their own ballot.
 */

import { isSigned } from "../crypto/ed25519.js";
import { digest } from "../crypto/encoding.js";
import { entriesOf } from "../formats/archive.js";
import { compare, concat, equal } from "../formats/bytes.js";
import { toJson } from "../formats/canonical_json.js";
import { entryBytes } from "../formats/definition.js";
import { anything, data, integer, list, object } from "../formats/schema.js";
import * as messages from "../formats/signed_messages.js";
import { castWith } from "./board.js";

const fields = object({
  after: data(32),
  before: data(32),
  by: integer(1, 7),
  copies: list(anything),
  helpers: list(anything),
  kept: integer(),
  layer: integer(1, 7),
  signature: data(64),
  surplus: integer(),
  taken: integer(),
  unopened: list(data()),
  weight: integer(1),
});

/**
 * A list, its root, the trustee's name, and their signed account.
 *
 * @typedef {{entries: Uint8Array[], after: Uint8Array, by: string, account: Uint8Array}} Opened
 */

/** By weight. @typedef {Map<number, Opened>} Layer */

/**
 * Read the opened layers in order, up to the first that differs from the signed one.
 *
 * @param {import("./reader.js").RecordReader} reader
 * @param {import("./board.js").Board} board
 * @returns {Promise<{layers: Layer[], step: Uint8Array}>} `step`: the hash of the last one
 */
export async function readLayers(reader, board) {
  /** @type {Layer[]} */
  const layers = [];
  let step = await digest(board.message);
  for (let layer = 1; layer <= reader.definition.trustees.length; layer++) {
    const names = board.weights.map((weight) => `layer-${layer}/weight-${weight}`);
    if (names.length && !names.some((name) => reader.files.has(`${name}.json`))) break;
    reader.beginStep(`layer-${layer}`);
    /** @type {Layer} */
    const opened = new Map();
    for (const weight of board.weights) {
      const one = await readOpening(reader, board, layers.at(-1)?.get(weight), layer, weight);
      if (one) opened.set(weight, one);
    }
    if (opened.size < board.weights.length) break;
    layers.push(opened);
    step = await digest(concat(step, ...[...opened.values()].map(({ account }) => account)));
  }
  return { layers, step };
}

/**
 * @param {import("./reader.js").RecordReader} reader
 * @param {import("./board.js").Board} board
 * @param {Opened | undefined} previous
 * @param {number} layer
 * @param {number} weight
 * @returns {Promise<Opened | null>}
 */
async function readOpening(reader, board, previous, layer, weight) {
  const { definition, files } = reader;
  const name = `layer-${layer}/weight-${weight}`;
  const file = `${name}.json`;
  const opening = reader.json(file, fields);
  const length = entryBytes(definition, layer);
  const entries = reader.read(`${name}.list`, (bytes) => entriesOf(bytes, length));
  const account = files.get(file);
  if (!opening || !entries || !account) return null;
  const trustee = definition.trustees[opening.by - 1];
  const roots = {
    unopened: await reader.root(opening.unopened),
    copies: await reader.root(opening.copies.map(toJson)),
  };
  const place = { ...opening, layer, weight };
  const previousFile = previous?.account ?? board.message;
  const message = await messages.opening(definition.e, place, roots, previousFile);
  if (!trustee || !(await isSigned(trustee.signing_key, message, opening.signature))) {
    reader.report("opening-unsigned", { file });
    return null;
  }
  const signed = { count: entries.length, root: opening.after };
  if (!(await reader.matchesPrefix(`${name}.list`, entries, signed))) return null;
  const taken = previous?.entries ?? castWith(board, weight);
  const before = previous?.after ?? (await reader.root(taken));
  const lost = opening.unopened.length + opening.surplus;
  const isRight =
    equal(before, opening.before) &&
    opening.taken === taken.length &&
    opening.kept === entries.length &&
    opening.taken === opening.kept + lost &&
    entries.every((entry, at) => at === 0 || compare(entries[at - 1], entry) < 0);
  if (!isRight) reader.report("opening-wrong", { file }, [trustee.name]);
  return { entries, after: opening.after, by: trustee.name, account };
}
