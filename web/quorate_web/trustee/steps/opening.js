// @ts-check
/** The steps after the announcement: opening, helping with a lost key, and destroying the key. */

import { digest } from "../../booth/crypto/encoding.js";
import { equal, toBase64 } from "../../booth/formats/bytes.js";
import { readFingerprint, toBase32 } from "../../booth/formats/definition.js";
import { trusteeNumbers } from "../../booth/formats/trustees.js";
import { isEvidence, readFile, writeFile } from "../formats/files.js";
import { allowedInput, begin, isUnknownCopy, nameOf, openBallots, requireReady } from "../protocol/decrypt.js";
import { blockingParty } from "../protocol/evidence.js";
import * as recovery from "../protocol/key_recovery.js";
import { ensure, parsed } from "../refusal.js";
import { isReportedLost } from "./key.js";

/** @typedef {import("../protocol/decrypt.js").Context} Context */
/** @typedef {import("./trustee.js").Situation} Situation */
/** @typedef {import("./trustee.js").Step} Step */

const FINGERPRINT_BYTES = 20;
const EVIDENCE = "evidence ";

/**
 * @param {Omit<Context, "now" | "evidence">} session
 * @param {Situation} situation
 * @returns {Promise<Step>}
 */
export async function openingStep(session, situation) {
  const { audited, definition, log, number } = session;
  const { history, turn } = audited;
  const { files, relay, store } = situation;
  if (audited.isOver) {
    const facts = { isAnnulled: history.final?.what === "annul" };
    return { view: "destroy", facts, actions: { destroy: () => store.destroy() } };
  }
  if (history.final || turn > definition.trustees.length) return { view: "await-result" };
  if (isReportedLost(files, number) && !situation.isClosed) {
    await relay.sendFile(writeFile("lost-key", { election: definition.e, found: true, trustee: number }));
  }
  if (!turn) return { view: "await-close", facts: { ends: history.ends, fingerprint: definition.printed, paper: definition.paper } };

  const evidence = [...files.filter(isEvidence), ...(await log.all(EVIDENCE)).map(readFile)];
  const context = { ...session, evidence, now: Date.now() * 1000 };
  const ownLoss = history.activeLosses(number).at(-1);
  if (ownLoss && turn <= number) {
    const object = async () => relay.sendFile(await recovery.objectToLoss(context));
    return { view: "object", facts: { by: nameOf(context, ownLoss.by) }, actions: { object } };
  }
  const loss = history.loss(turn);
  if (turn === number || loss?.by === number) return openStep(context, situation, loss);
  if (loss && recovery.canHelp(context, loss)) {
    const helps = await recovery.signedHelps(context, loss, files);
    if (!helps.some(({ helper }) => helper === number)) return helpStep(context, situation, loss);
  }
  return standInStep(context, situation, loss);
}

/**
 * @param {Context} context
 * @param {Situation} situation
 * @param {import("../../booth/audit/actions.js").Loss | undefined} loss
 * @returns {Promise<Step>}
 */
async function openStep(context, { files, relay }, loss) {
  const layer = context.audited.turn;
  let layerKey;
  if (loss) {
    layerKey = await recovery.recoverKey(context, loss, files).catch(async (error) => {
      const isKnown = context.evidence.some(({ kind }) => kind === "deposit");
      if (error instanceof recovery.DepositError && !isKnown) await relay.sendFile(error.evidence);
      throw error;
    });
  } else {
    await requireReady(context, layer);
    layerKey = { layer, key: context.keys.opening, helpers: [] };
  }
  const isSubstitute = context.audited.history.losses.some(({ by, isRefuted }) => by === context.number && !isRefuted);
  if (await isUnknownCopy(context, layer)) {
    // The code of these ballots is not shown here, so that it cannot be copied from the screen.
    const actions = {
      first: () => begin(context, layer, { isFirst: true }),
      paper: async (/** @type {string} */ typed) => {
        await begin(context, layer, { paper: await parsed("paper-form", () => readFingerprint(typed)) });
      },
    };
    return { view: "copy", facts: { isSubstitute }, actions };
  }
  const step = await allowedInput(context, layer);
  const facts = {
    code: toBase32(step.subarray(0, FINGERPRINT_BYTES)),
    count: context.audited.lists[layer - 1].reduce((sum, { entries }) => sum + entries.length, 0),
    owner: loss ? nameOf(context, layer) : "",
    isSubstitute,
    corrections: context.audited.corrections,
    paper: context.audited.paper,
  };
  const open = async () => {
    await begin(context, layer);
    await relay.sendOpening(await openBallots(context, layerKey));
  };
  return { view: "open", facts, actions: { open, evidence: (file) => keepEvidence(context, file) } };
}

/**
 * @param {Context} context
 * @param {Situation} situation
 * @param {import("../../booth/audit/actions.js").Loss} loss
 * @returns {Promise<Step>}
 */
async function helpStep(context, { relay }, loss) {
  await recovery.requireReadyToHelp(context, loss);
  const facts = { owner: nameOf(context, loss.layer), by: nameOf(context, loss.by), loss: toBase64(loss.id) };
  const help = async () => relay.sendFile(await recovery.releaseShares(context, loss));
  return { view: "help", facts, actions: { help, evidence: (file) => keepEvidence(context, file) } };
}

/**
 * The step while it is another trustee's turn, whose key may be lost.
 *
 * @param {Context} context
 * @param {Situation} situation
 * @param {import("../../booth/audit/actions.js").Loss | undefined} loss
 * @returns {Promise<Step>}
 */
async function standInStep(context, { files, relay }, loss) {
  const { audited, definition, number } = context;
  const { history, turn } = audited;
  const offer = files.find(
    ({ kind, act, object }) =>
      kind === "takes" &&
      object.layer <= turn &&
      object.by <= definition.trustees.length &&
      equal(object.step, recovery.takeoverStep(context, object.layer)) &&
      !history.loss(object.layer) &&
      !history.losses.some(({ id }) => equal(id, act)),
  )?.object;
  // An offer names the latest step, so one for a later layer would be stale by its turn.
  const owners = trusteeNumbers(definition)
    .filter((layer) => layer <= turn && layer !== offer?.layer && recovery.canStandIn(context, layer))
    .map((layer) => ({
      layer,
      name: nameOf(context, layer),
      isReported: isReportedLost(files, layer),
    }));
  const facts = {
    next: nameOf(context, loss?.by ?? turn),
    hasOpened: turn > number,
    offer: offer && { owner: nameOf(context, offer.layer), by: nameOf(context, offer.by) },
    owners,
  };
  const standIn = async (/** @type {number} */ layer) => relay.sendFile(await recovery.offerTakeover(context, layer));
  return { view: "await-turn", facts, actions: { standIn } };
}

/** Keep an evidence file that stops the opening. @param {Context} context @param {Uint8Array} written */
async function keepEvidence({ audited, log }, written) {
  const file = await parsed("evidence-file", () => readFile(written));
  ensure(isEvidence(file), "evidence-file");
  ensure(await blockingParty(audited, file), "evidence-void");
  await log.recordOnce(EVIDENCE + toBase64(await digest(written)), written);
}
