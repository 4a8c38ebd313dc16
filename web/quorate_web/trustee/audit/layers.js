// @ts-check
/** The layers that earlier trustees opened: their signatures, their accounts, and who stood in. */

import { isSigned } from "../../booth/crypto/ed25519.js";
import { digest } from "../../booth/crypto/encoding.js";
import { merkleRoot } from "../../booth/crypto/merkle.js";
import { entriesOf } from "../../booth/formats/archive.js";
import { compare, concat, equal, toBase64 } from "../../booth/formats/bytes.js";
import { fromJson } from "../../booth/formats/canonical_json.js";
import { entryBytes } from "../../booth/formats/definition.js";
import { data, integer, list, object } from "../../booth/formats/schema.js";
import { signedBy, validSigners } from "../../booth/formats/signatures.js";
import { opening } from "../../booth/formats/signed_messages.js";
import { threshold } from "../crypto/shares.js";
import { layerName } from "../formats/archive.js";
import { encode, trusteeNumber } from "../formats/files.js";
import * as messages from "../formats/signed_messages.js";
import { checking, isAscending } from "./checks.js";

const accountFields = object({
  after: data(32),
  before: data(32),
  by: trusteeNumber,
  copies: list(object({ count: integer(2), entry: data() })),
  helpers: signedBy("trustee"),
  kept: integer(),
  layer: trusteeNumber,
  signature: data(64),
  surplus: integer(),
  taken: integer(),
  unopened: list(data()),
  weight: integer(1),
});

/** @typedef {import("./record.js").Audited} Audited */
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

/** Return whether more than 3 ballots and 1 % were dropped in some weight. @param {List[]} lists */
export const hasManyLosses = (lists) =>
  lists.some(({ account }) => {
    const lost = account ? account.unopened.length + account.surplus : 0;
    return account && lost > 3 && lost * 100 > account.taken;
  });

/** Return whether `items` holds each of `some`, as often. @param {Uint8Array[]} items @param {Uint8Array[]} some */
function containsAll(items, some) {
  if (!some.length) return true;
  const counts = new Map();
  for (const key of items.map(toBase64)) counts.set(key, (counts.get(key) ?? 0) + 1);
  return some.map(toBase64).every((key) => counts.set(key, counts.get(key) - 1).get(key) >= 0);
}

/**
 * Check one weight of a layer against its input.
 *
 * @param {import("../../booth/formats/definition.js").Definition} definition
 * @param {Map<string, Uint8Array>} files
 * @param {number} layer
 * @param {List} input
 * @returns {Promise<List>}
 */
export function auditOpening(definition, files, layer, input) {
  const { weight } = input;
  const name = layerName(layer, weight);
  return checking("layers", name, async (require) => {
    const [listed, written] = [files.get(`${name}.list`), files.get(`${name}.json`)];
    require(listed && written);
    const account = accountFields(fromJson(written), name);
    const entries = entriesOf(listed, entryBytes(definition, layer));
    const { by, copies, kept, surplus, taken, unopened } = account;
    require(account.layer === layer && account.weight === weight && definition.trustees[by - 1]);
    const message = await accountMessage(definition.e, account, input);
    require(await isSigned(definition.trustees[by - 1].signing_key, message, account.signature));
    require(equal(account.before, input.root) && equal(account.after, await merkleRoot(entries)));
    require(isAscending(entries) && kept === entries.length && taken === input.entries.length);
    require(taken === kept + unopened.length + surplus);
    require(surplus === copies.reduce((sum, { count }) => sum + count - 1, 0));
    const copied = copies.map(({ entry }) => entry);
    require(isAscending(copied) && containsAll(entries, copied));
    require(unopened.every((entry, at) => at === 0 || compare(unopened[at - 1], entry) <= 0));
    require(containsAll(input.entries, unopened));
    return { weight, entries, root: account.after, written, account };
  });
}

/**
 * Return whether a trustee cannot help with a layer, having lost their key before using it.
 *
 * @param {Audited} audited
 * @param {number} trustee
 * @param {number} layer
 */
export const hasLostKey = ({ history, lists }, trustee, layer) =>
  trustee <= layer &&
  history.activeLosses(trustee).length > 0 &&
  !lists[trustee]?.some(({ account }) => account?.by === trustee);

/**
 * Check that the audit log allowed each substitute, and each layer after heavy losses.
 *
 * @param {Audited} audited
 */
export async function auditAuthorizations(audited) {
  const { history, lists } = audited;
  for (let layer = 1; layer < lists.length; layer++) {
    await checking("authorization", `layer-${layer}`, async (require) => {
      const isOverridden = history.overrides.some((each) => each.layer === layer);
      require(isOverridden || !hasManyLosses(lists[layer - 1]));
      const accounts = lists[layer].map(({ account }) => /** @type {Account} */ (account));
      const parties = accounts.map(({ by, helpers }) => [by, ...helpers.map((of) => of.by)].join());
      require(new Set(parties).size <= 1);
      for (const account of accounts) {
        require(account.by === layer ? !account.helpers.length : await hasHelpers(audited, account));
      }
    });
  }
}

/** @param {Audited} audited @param {Account} account of a substitute */
async function hasHelpers(audited, { by, helpers, layer }) {
  const { definition, history } = audited;
  const numbers = helpers.map((each) => each.by);
  if (numbers.length !== threshold(definition) || !numbers.includes(by)) return false;
  if (numbers.some((each) => each === layer || hasLostKey(audited, each, layer))) return false;
  const keys = definition.trustees.map((each) => each.signing_key);
  for (const loss of history.activeLosses(layer).filter((each) => each.by === by)) {
    const valid = await validSigners(helpers, keys, await messages.helps(definition.e, loss));
    if (valid.length === helpers.length) return true;
  }
  return false;
}
