// @ts-check
/** Rebuilding a lost key, by the rules of quorate_record/trustees/key_recovery.py. */

import { hasLostKey } from "../../booth/audit/authorization.js";
import { isSigned } from "../../booth/crypto/ed25519.js";
import { seal } from "../../booth/crypto/hpke.js";
import { concat, equal, toBase64 } from "../../booth/formats/bytes.js";
import { encode } from "../../booth/formats/canonical_json.js";
import * as messages from "../../booth/formats/signed_messages.js";
import { threshold, trusteeNumbers } from "../../booth/formats/trustees.js";
import { KEY_BYTES, keyPair, randomBytes, unseal } from "../crypto/keys.js";
import { openBox, verifyShares, xor } from "../crypto/shares.js";
import { writeFile } from "../formats/files.js";
import { helpInfo } from "../formats/signed_messages.js";
import { ensure, Refusal } from "../refusal.js";
import { nameOf, requireReady } from "./decrypt.js";

/** @typedef {import("./decrypt.js").Context} Context */
/** @typedef {import("../../booth/audit/actions.js").Loss} Loss */
/** @typedef {import("../formats/files.js").File} File */

const ID_BYTES = 16;

/** The owner's shares do not give the key. `evidence` is the file that proves it. */
export class DepositError extends Refusal {
  /** @param {string} name @param {Uint8Array} evidence */
  constructor(name, evidence) {
    super("false-deposit", { name });
    this.evidence = evidence;
  }
}

/** Return whether the trustee can offer to open a layer. @param {Context} context @param {number} layer */
export function canStandIn({ audited, definition, number }, layer) {
  const { history, turn } = audited;
  // A substitute is still needed after their own layer.
  const isNeeded = history.losses.some((of) => !of.isRefuted && of.layer >= turn && of.by === layer);
  return (
    threshold(definition) > 0 &&
    turn > 0 &&
    (turn <= layer || isNeeded) &&
    layer !== number &&
    !hasLostKey(audited, number, layer) &&
    !history.loss(layer)
  );
}

/** Return the step that an offer for a layer must name. @param {Context} context @param {number} layer */
export const takeoverStep = ({ audited: { steps } }, layer) => steps[Math.min(layer, steps.length) - 1];

/** Return the `takes` file: the offer to open a layer whose key is lost. @param {Context} context @param {number} layer */
export async function offerTakeover(context, layer) {
  const { audited, definition, keys, log, number } = context;
  ensure(canStandIn(context, layer), "changed");
  const offer = { by: number, election: definition.e, layer, step: takeoverStep(context, layer) };
  const act = randomBytes(ID_BYTES);
  const signature = await keys.signing.sign(messages.lost(definition.e, offer, act));
  const earlier = audited.history.losses.filter((loss) => loss.layer === layer).length;
  const file = writeFile("takes", { act, object: { ...offer, signature } });
  return log.recordOnce(`takes ${layer} ${toBase64(offer.step)} ${earlier}`, file);
}

/** Return the `here` file: the objection that the key is not lost. @param {Context} context */
export async function objectToLoss({ audited, definition: { e }, keys, log, number }) {
  const loss = audited.history.activeLosses(number).at(-1);
  ensure(loss && audited.turn <= number, "changed");
  const signature = await keys.signing.sign(messages.here(e, number, loss.id));
  const file = writeFile("here", { object: { election: e, layer: number, lost: loss.id, signature } });
  return log.recordOnce(`here ${toBase64(loss.id)}`, file);
}

/** @param {Context} context @param {Loss} loss */
export const canHelp = ({ audited, number }, { layer, by }) =>
  number !== layer && number !== by && !hasLostKey(audited, number, layer);

/** Throw Refusal unless the trustee may release shares now. @param {Context} context @param {Loss} loss */
export async function requireReadyToHelp(context, loss) {
  const { audited, definition, log } = context;
  ensure(loss === audited.history.loss(audited.turn) && canHelp(context, loss), "changed");
  for (const other of trusteeNumbers(definition)) {
    if (other === loss.by || audited.history.activeLosses(other).length) continue;
    const hasHelped = await log.get(`helps ${loss.layer} ${other}`);
    ensure(!hasHelped, "helped-another", { name: nameOf(context, other) });
  }
  await requireReady(context, loss.layer, loss);
}

/** Return the `help` file: shares of the lost key, for the substitute only. @param {Context} context @param {Loss} loss */
export async function releaseShares(context, loss) {
  const { definition, keys, log, number } = context;
  const { e, trustees } = definition;
  await requireReadyToHelp(context, loss);
  const plain = concat(...(await ownShares(context, loss)).map(([, share]) => share));
  const info = helpInfo(e, loss, number);
  const sealed = await seal(trustees[loss.by - 1].deposit_key, info, plain, randomBytes(KEY_BYTES));
  const signature = await keys.signing.sign(await messages.helps(e, loss));
  const file = writeFile("help", { election: e, helper: number, layer: loss.layer, sealed, signature });
  await log.recordOnce(`helps ${loss.layer} ${loss.by}`, new Uint8Array(0));
  return log.recordOnce(`help ${toBase64(loss.id)}`, file);
}

/**
 * Return the `help` files that entitled helpers signed for this loss.
 *
 * @param {Context} context
 * @param {Loss} loss
 * @param {File[]} files
 */
export async function signedHelps(context, loss, files) {
  const { e, trustees } = context.definition;
  const message = await messages.helps(e, loss);
  const found = [];
  for (const file of files.filter(({ kind, layer }) => kind === "help" && layer === loss.layer)) {
    const key = trustees[file.helper - 1]?.signing_key;
    const isEntitled = key && canHelp({ ...context, number: file.helper }, loss);
    if (isEntitled && (await isSigned(key, message, file.signature))) found.push(file);
  }
  return found;
}

/**
 * Rebuild the lost key from the shares of exactly t trustees. Throws Refusal.
 *
 * @param {Context} context
 * @param {Loss} loss
 * @param {File[]} files
 * @returns {Promise<import("./decrypt.js").LayerKey>}
 */
export async function recoverKey(context, loss, files) {
  const { audited, definition, keys, log, number } = context;
  const { layer } = loss;
  ensure(loss === audited.history.loss(audited.turn) && loss.by === number, "changed");
  await requireReady(context, layer, loss);
  const needed = threshold(definition) - 1;
  const given = await usableHelps(context, loss, files);
  const waiting = { name: nameOf(context, layer), count: given.size, needed };
  ensure(given.size >= needed, "wait-helpers", waiting);
  // The opening names its helpers, so a repeated one must choose the same.
  const first = Uint8Array.from([...given.keys()].slice(0, needed));
  const chosen = await log.recordOnce(`helpers ${toBase64(loss.id)}`, first);
  const shares = new Map(await ownShares(context, loss));
  const own = await keys.signing.sign(await messages.helps(definition.e, loss));
  const helpers = [{ signature: own, trustee: number }];
  for (const trustee of chosen) {
    const help = given.get(trustee);
    ensure(help, "wait-helpers", waiting);
    for (const [index, share] of help.shares) shares.set(index, share);
    helpers.push({ signature: help.signature, trustee });
  }
  const pieces = [...shares].sort(([a], [b]) => a - b).map(([, share]) => share);
  const key = await keyPair(xor(pieces));
  if (!equal(key.publicKey, definition.trustees[layer - 1].opening_key)) {
    throw new DepositError(waiting.name, encode({ kind: "deposit", pieces, trustee: layer }));
  }
  return { layer, key, helpers: helpers.sort((a, b) => a.trustee - b.trustee) };
}

/** Return, by helper, the shares that match the commitments. @param {Context} context @param {Loss} loss @param {File[]} files */
async function usableHelps(context, loss, files) {
  const { definition, keys } = context;
  /** @type {Map<number, {shares: [number, Uint8Array][], signature: Uint8Array}>} */
  const given = new Map();
  for (const { helper, sealed, signature } of await signedHelps(context, loss, files)) {
    const plain = await unseal(keys.deposit, helpInfo(definition.e, loss, helper), sealed);
    const shares = await verifyShares(definition, depositOf(context, loss), helper, plain);
    if (shares) given.set(helper, { shares, signature });
  }
  return given;
}

/** @param {Context} context @param {Loss} loss */
const depositOf = ({ audited }, { layer }) =>
  /** @type {import("../crypto/shares.js").Deposit} */ (audited.accepts[layer - 1].deposit);

/** @param {Context} context @param {Loss} loss */
async function ownShares(context, loss) {
  const { definition, keys, number } = context;
  const shares = await openBox(definition, depositOf(context, loss), number, keys.deposit);
  ensure(shares, "shares", { name: nameOf(context, loss.layer) });
  return shares;
}
