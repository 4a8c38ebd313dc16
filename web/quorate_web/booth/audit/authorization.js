// @ts-check
/** The steps of an opening that need an officer's permission: "Lost keys" and "Going on" in the format's specification. */

import { validSigners } from "../formats/signatures.js";
import * as messages from "../formats/signed_messages.js";
import { threshold } from "../formats/trustees.js";
import { check } from "./checks.js";

/** @typedef {import("./election.js").Audited} Audited */
/** @typedef {import("./layers.js").Account} Account */
/** @typedef {import("./layers.js").List} List */

/** Return whether more than 3 ballots and 1 % were dropped in some weight. @param {List[]} lists */
export const hasManyLosses = (lists) =>
  lists.some(({ account }) => {
    const lost = account ? account.unopened.length + account.surplus : 0;
    return account && lost > 3 && lost * 100 > account.taken;
  });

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
 * Check that the audit log allowed each substitute, and going on after heavy losses or a missing ballot.
 *
 * @param {Audited} audited
 */
export async function auditAuthorizations(audited) {
  const { history, lists, outcome } = audited;
  const countedAt = outcome?.act ? outcome.actions.count : Infinity;
  const mayGoOn = (/** @type {number} */ layer, before = Infinity) =>
    !hasManyLosses(lists[layer - 1]) || history.overrides.some((each) => each.layer === layer && each.index < before);
  for (let layer = 1; layer < lists.length; layer++) {
    const file = `layer-${layer}`;
    check(mayGoOn(layer, countedAt), "ballots-lost", file);
    const accounts = lists[layer].map(({ account }) => /** @type {Account} */ (account));
    const parties = accounts.map(({ by, helpers }) => [by, ...helpers.map((of) => of.by)].join());
    check(new Set(parties).size <= 1, "opening-forbidden", file);
    for (const account of accounts) {
      check(account.by === layer ? !account.helpers.length : await hasHelpers(audited, account, countedAt), "opening-forbidden", file);
    }
  }
  if (!outcome) return;
  const overridden = new Set(history.overrides.flatMap(({ evidence }) => evidence));
  check(mayGoOn(lists.length) && history.differs.every((hash) => overridden.has(hash)), "ballots-lost", "outcome.json");
}

/**
 * @param {Audited} audited
 * @param {Account} account of a substitute
 * @param {number} countedAt a loss that is declared from this row on allows nothing
 */
async function hasHelpers(audited, { by, helpers, layer }, countedAt) {
  const { definition, history } = audited;
  const numbers = helpers.map((each) => each.by);
  if (numbers.length !== threshold(definition) || !numbers.includes(by)) return false;
  if (numbers.some((each) => each === layer || hasLostKey(audited, each, layer))) return false;
  const keys = definition.trustees.map((each) => each.signing_key);
  for (const loss of history.activeLosses(layer).filter((each) => each.by === by && each.index < countedAt)) {
    const valid = await validSigners(helpers, keys, await messages.helps(definition.e, loss));
    if (valid.length === helpers.length) return true;
  }
  return false;
}
