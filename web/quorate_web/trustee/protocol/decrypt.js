// @ts-check
/** A trustee's step of the mix net, by the seven rules of quorate_record/trustees/decrypt.py. */

import { SECOND_US } from "../../booth/audit/actions.js";
import { hasManyLosses } from "../../booth/audit/authorization.js";
import { accountMessage, nextStep } from "../../booth/audit/layers.js";
import { mapInBatches } from "../../booth/batches.js";
import { digest, u64 } from "../../booth/crypto/encoding.js";
import { merkleRoot } from "../../booth/crypto/merkle.js";
import { layerName, writeArchive } from "../../booth/formats/archive.js";
import { compare, equal, toBase64 } from "../../booth/formats/bytes.js";
import { encode } from "../../booth/formats/canonical_json.js";
import { entryBytes } from "../../booth/formats/definition.js";
import { unseal } from "../crypto/keys.js";
import { ballotInfo, neverOpened } from "../formats/signed_messages.js";
import { ensure } from "../refusal.js";
import { blockingParty, layerInput } from "./evidence.js";
import { MADE } from "./setup.js";

/**
 * A session and a record, with the trustee's clock in microseconds and the evidence received.
 *
 * @typedef {import("./setup.js").Session & {audited: import("./record.js").Audited,
 *   now: number, evidence: import("../formats/files.js").File[]}} Context
 * @typedef {{layer: number, key: import("../crypto/keys.js").KeyPair,
 *   helpers: {signature: Uint8Array, trustee: number}[]}} LayerKey
 */

const MIN_WITNESSES = 2;

/** @param {Context} context @param {number} trustee */
export const nameOf = ({ definition }, trustee) => definition.trustees[trustee - 1].name;

/**
 * Throw Refusal unless a layer may be decrypted, or shares of its key released.
 *
 * @param {Context} context
 * @param {number} layer
 * @param {import("../../booth/audit/actions.js").Loss} [loss] if the layer's trustee has lost the key
 */
export async function requireReady(context, layer, loss) {
  const { audited } = context;
  const { history, lists, turn } = audited;
  ensure(!history.final, "final");
  ensure(turn === layer, "not-your-turn");
  const waits = await startWaits(context, layer, loss);
  const overrides = history.overrides.filter((each) => each.layer <= layer);
  const overridden = new Set(overrides.flatMap((each) => each.evidence));
  for (const evidence of context.evidence) {
    if (overridden.has(toBase64(await digest(evidence.written)))) continue;
    const name = await blockingParty(audited, evidence);
    ensure(!name, "evidence", { name });
  }
  ensure(history.differs.every((hash) => overridden.has(hash)), "ballot-missing");
  const mayGoOn = overrides.some((each) => each.layer === layer);
  ensure(mayGoOn || !hasManyLosses(lists[layer - 1]), "many-losses");
  const [code, until] = waits.reduce((latest, wait) => (wait[1] > latest[1] ? wait : latest));
  const details = { until: new Date(Math.ceil(until / 1000)), name: nameOf(context, layer) };
  ensure(context.now >= until, code, details);
}

/**
 * Return the reason and the end of each wait. A wait starts when this browser first sees its cause.
 *
 * @param {Context} context
 * @param {number} layer
 * @param {import("../../booth/audit/actions.js").Loss} [loss]
 * @returns {Promise<[string, number][]>}
 */
async function startWaits({ audited: { history, steps }, definition, log, now }, layer, loss) {
  const firstSeen = async (/** @type {Uint8Array} */ what) => {
    const stored = await log.recordOnce(`seen ${toBase64(what)}`, u64(now));
    return stored.reduce((sum, byte) => sum * 256 + byte, 0);
  };
  const step = steps[layer - 1];
  const byAuditor = new Map();
  for (const { auditor, time } of history.seen.filter((each) => equal(each.step, step))) {
    byAuditor.set(auditor, Math.min(time, byAuditor.get(auditor) ?? time));
  }
  const witnessed = [...byAuditor.values()].sort((a, b) => a - b)[MIN_WITNESSES - 1] ?? Infinity;
  const since = Math.min(await firstSeen(step), Math.max(witnessed, history.closed?.at ?? 0));
  const seconds = Math.max(
    layer === 1 ? definition.wait_board : 0,
    layer === definition.trustees.length ? definition.wait_last : 0,
  );
  /** @type {[string, number][]} */
  const waits = [["wait-voters", since + seconds * SECOND_US]];
  if (loss) waits.push(["wait-owner", (await firstSeen(loss.id)) + definition.wait_last * SECOND_US]);
  return waits;
}

/** Return whether another copy of the key may have opened this layer. @param {Context} context @param {number} layer */
export const isUnknownCopy = async ({ log }, layer) =>
  !(await log.get(MADE)) && !(await log.get(`opens ${layer}`));

/** Return the hash of the layer's input, unless the key is bound to another. @param {Context} context @param {number} layer */
export async function allowedInput({ audited, log }, layer) {
  const step = audited.steps[layer - 1];
  ensure(equal((await log.get(`opens ${layer}`)) ?? step, step), "other-ballots");
  return step;
}

/**
 * Bind the key to the layer's input.
 *
 * @param {Context} context must have passed `requireReady`
 * @param {number} layer
 * @param {{paper?: Uint8Array, isFirst?: boolean}} [statement] for a copy of the key: the start of
 *   the hash on the paper, or that no other copy has opened anything
 */
export async function begin(context, layer, { paper, isFirst = false } = {}) {
  const { audited, definition, keys, log, number } = context;
  const step = audited.steps[layer - 1];
  if (paper) {
    const isNoted = (/** @type {Uint8Array} */ each) => equal(each.subarray(0, paper.length), paper);
    // A substitute's paper also has the codes of earlier layers.
    ensure(isNoted(step), audited.steps.some(isNoted) ? "paper-earlier" : "paper-differs");
  }
  if (!paper && (await isUnknownCopy(context, layer))) {
    ensure(isFirst, "key-copy");
    await log.recordOnce("word", await keys.signing.sign(neverOpened(definition.e, number)));
  }
  ensure(equal(await log.recordOnce(`opens ${layer}`, step), step), "other-ballots");
}

/**
 * Decrypt a layer, and return the `.qopening` archive. Repeating it gives the same bytes.
 *
 * @param {Context} context
 * @param {LayerKey} layerKey
 */
export async function openBallots(context, layerKey) {
  const { audited, definition, log } = context;
  const { layer } = layerKey;
  const [step, begun] = [audited.steps[layer - 1], await log.get(`opens ${layer}`)];
  ensure(begun && equal(begun, step), "other-ballots");
  /** @type {[string, Uint8Array][]} */
  const files = [];
  const accounts = [];
  for (const input of audited.lists[layer - 1]) {
    const { list, account } = await openWeight(context, layerKey, input);
    const name = layerName(layer, input.weight);
    files.push([`${name}.list`, list], [`${name}.json`, account]);
    accounts.push(account);
  }
  const after = await nextStep(step, accounts);
  ensure(equal(await log.recordOnce(`opened ${layer}`, after), after), "other-ballots");
  return writeArchive(definition.e, files);
}

/** @param {Context} context @param {LayerKey} layerKey @param {import("../../booth/audit/layers.js").List} input */
async function openWeight({ audited, definition, keys, number }, { layer, key, helpers }, input) {
  const { weight } = input;
  const length = entryBytes(definition, layer);
  const taken = layerInput(audited, layer, input);
  const opened = await mapInBatches(taken, async (each) => {
    const inner = await unseal(key, ballotInfo(definition.e, weight, layer, each.key), each.ballot);
    return inner?.length === length ? inner : null;
  });
  /** @type {{count: number, entry: Uint8Array}[]} */
  const distinct = [];
  for (const entry of opened.filter((each) => each !== null).sort(compare)) {
    const last = distinct.at(-1);
    if (last && equal(last.entry, entry)) last.count++;
    else distinct.push({ count: 1, entry });
  }
  const entries = distinct.map(({ entry }) => entry);
  const unopened = taken.flatMap(({ ballot }, at) => (opened[at] ? [] : [ballot])).sort(compare);
  const account = {
    after: await merkleRoot(entries),
    before: input.root,
    by: number,
    copies: distinct.filter(({ count }) => count > 1),
    kept: entries.length,
    layer,
    surplus: taken.length - unopened.length - entries.length,
    taken: taken.length,
    unopened,
    weight,
  };
  const signature = await keys.signing.sign(await accountMessage(definition.e, account, input));
  const list = new Uint8Array(entries.length * length);
  entries.forEach((entry, at) => list.set(entry, at * length));
  return { list, account: encode({ ...account, helpers, signature }) };
}
