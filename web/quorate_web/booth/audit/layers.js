// @ts-check
/**
 * Checking the decryption mix net, layer by layer.
 *
 * Each trustee is accountable for what they signed: the input and output lists and their summary.
 * Only voters can verify that the decryption was honest, each for their own ballot.
 *
 * Where a weight is rare, the *members' copy* of the record has the Merkle leaves of the last lists
 * in place of their votes. `quorate_record.formats.members_copy` has the rules.
 */

import { isSigned } from "../crypto/ed25519.js";
import { digest } from "../crypto/encoding.js";
import { merkleLeaf, merkleRoot, rootOfLeaves } from "../crypto/merkle.js";
import { entriesOf, layerName } from "../formats/archive.js";
import { compare, concat, equal, isAscending, toBase64 } from "../formats/bytes.js";
import { encode } from "../formats/canonical_json.js";
import { entryBytes } from "../formats/definition.js";
import { data, integer, list, object } from "../formats/schema.js";
import { signedBy } from "../formats/signatures.js";
import { opening } from "../formats/signed_messages.js";
import { castWith } from "./board.js";

const HASH_BYTES = 32;
const MIN_BALLOTS_IN_PUBLIC = 10;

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
 * The board has no account. The last list of a members' copy has `leaves`, and no `entries`.
 *
 * @typedef {{weight: number, entries: Uint8Array[], root: Uint8Array, written: Uint8Array,
 *   account?: Account, leaves?: Uint8Array[]}} List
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

/** Return whether a list has all these ballots, or their leaves. @param {List} output @param {Uint8Array[]} ballots */
export async function hasBallots({ entries, leaves }, ballots) {
  const wanted = leaves ? await Promise.all(ballots.map(merkleLeaf)) : ballots;
  const listed = leaves ?? entries;
  // A voter looks for one ballot, which is much faster without a table.
  if (wanted.length === 1) return listed.some((item) => equal(item, wanted[0]));
  return containsAll(listed, wanted);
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
  const lastLayer = reader.definition.trustees.length;
  const misplaced = findMisplacedFile(reader, lists[0]);
  if (misplaced) reader.report("file-stray", { file: misplaced });
  for (let layer = 1; layer <= lastLayer; layer++) {
    if (misplaced && layer === lastLayer) break;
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
 * Return a file of hashes that would only prevent a recount, or a list of votes beside hashes.
 *
 * @param {import("./reader.js").RecordReader} reader
 * @param {List[]} cast the board's ballots, by opened weight
 */
function findMisplacedFile({ definition, files, isMembersCopy }, cast) {
  if (!isMembersCopy) return undefined;
  const hasRareWeight = definition.classes.length > 1 && cast.some(({ entries }) => entries.length < MIN_BALLOTS_IN_PUBLIC);
  const lastFolder = `layer-${definition.trustees.length}/`;
  return [...files.keys()].find((name) => {
    const wrongEnding = hasRareWeight && name.startsWith(lastFolder) ? ".list" : ".hashes";
    return name.endsWith(wrongEnding);
  });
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
  const hasLeaves = reader.isMembersCopy && layer === definition.trustees.length;
  const itemsFile = hasLeaves ? `${name}.hashes` : `${name}.list`;
  const itemBytes = hasLeaves ? HASH_BYTES : entryBytes(definition, layer);
  const items = reader.read(itemsFile, (bytes) => entriesOf(bytes, itemBytes));
  const written = files.get(file);
  if (!account || !items || !written) return null;
  const trustee = account.layer === layer && account.weight === weight && definition.trustees[account.by - 1];
  if (!trustee || !(await isSigned(trustee.signing_key, await accountMessage(definition.e, account, input), account.signature))) {
    reader.report("opening-unsigned", { file });
    return null;
  }
  const isIntact = hasLeaves ? await areSignedLeaves(items, account) : equal(await reader.root(items), account.after);
  if (!isIntact) {
    reader.report("file-other", { file: itemsFile });
    return null;
  }
  const content = hasLeaves ? { entries: [], leaves: items } : { entries: items };
  const output = { weight, root: account.after, written, account, ...content };
  if (!(await addsUp(account, input, output))) reader.report("opening-wrong", { file }, [trustee.name]);
  return output;
}

/**
 * Without the count, anybody could fold two leaves into their parent, and so frame the trustee.
 *
 * @param {Uint8Array[]} leaves
 * @param {Account} account
 */
const areSignedLeaves = async (leaves, { after, kept }) => leaves.length === kept && equal(await rootOfLeaves(leaves), after);

/** Return whether an account explains every input. @param {Account} account @param {List} input @param {List} output */
async function addsUp({ before, copies, kept, surplus, taken, unopened }, input, output) {
  const copied = copies.map(({ entry }) => entry);
  const { entries, leaves } = output;
  // Leaves show a repetition, but not the order of their entries.
  const isOrdered = isAscending(leaves ? [...leaves].sort(compare) : entries);
  return (
    equal(before, input.root) &&
    taken === input.entries.length &&
    kept === (leaves ?? entries).length &&
    taken === kept + unopened.length + surplus &&
    surplus === copies.reduce((sum, { count }) => sum + count - 1, 0) &&
    isOrdered &&
    isAscending(copied) &&
    (await hasBallots(output, copied)) &&
    unopened.every((entry, at) => at === 0 || compare(unopened[at - 1], entry) <= 0) &&
    containsAll(input.entries, unopened)
  );
}
