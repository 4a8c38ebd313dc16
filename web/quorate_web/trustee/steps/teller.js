// @ts-check
/**
 * The steps of a teller: a trustee of all secret votes of one meeting.
 *
 * Rule 1. A teller's key accepts one charter, ever, and opens only votes that have this charter.
 * Rule 2. For each vote it opens one set of ballots, after the whole audit and the teller's yes.
 */

import { equal, toBase64 } from "../../booth/formats/bytes.js";
import { fromJson } from "../../booth/formats/canonical_json.js";
import { formatFingerprint, readDefinition } from "../../booth/formats/definition.js";
import { charterHash, charterOf } from "../../booth/formats/meeting.js";
import { charterFields } from "../formats/files.js";
import { begin, nameOf, openBallots, requireReady } from "../protocol/decrypt.js";
import { DEFINITION, hasKeys, MADE } from "../protocol/setup.js";
import { ensure, parsed } from "../refusal.js";
import { awaitDefinition } from "./setup.js";

/** @typedef {import("../protocol/setup.js").Key} Key */
/** @typedef {import("./trustee.js").Situation} Situation */
/** @typedef {import("./trustee.js").Step} Step */
/** @typedef {import("../../booth/formats/definition.js").Definition} Definition */

/**
 * @param {Key} key
 * @param {Situation} situation its `definition` is that of the vote whose ballots are being opened
 * @param {(definition: Definition) => Promise<import("../protocol/record.js").Audited>} audit
 * @returns {Promise<Step>}
 */
export async function tellerStep(key, situation, audit) {
  const { charter: offered, definition: written, electionId, relay, store } = situation;
  if (situation.isClosed) return { view: "destroy-meeting", actions: { destroy: () => store.destroy() } };
  const accepted = await key.log.get(DEFINITION);
  ensure(!accepted || !offered || equal(accepted, offered), "other-definition");
  const charter = accepted ?? offered;
  if (!charter) return awaitDefinition(key, situation);
  const { meeting, nodes, trustees } = await parsed("definition", () => charterFields(fromJson(charter), "charter"));
  const number = trustees.findIndex((each) => hasKeys(key.keys, each)) + 1;
  ensure(number && equal(meeting, electionId), "not-in-definition");
  const fingerprint = formatFingerprint(await charterHash(charter));
  if (!accepted) {
    const [tellers, servers] = [trustees, nodes].map((people) => people.map(({ name }) => name));
    const facts = { fingerprint, tellers, servers, isCopy: !(await key.log.get(MADE)) };
    return { view: "accept-meeting", facts, actions: { accept: () => key.log.recordOnce(DEFINITION, charter) } };
  }
  const waiting = { view: "await-vote", facts: { fingerprint } };
  if (!written) return waiting;

  const definition = await parsed("definition", () => readDefinition(written));
  ensure(definition.meeting && equal(charterOf(definition), charter), "other-election");
  const audited = await audit(definition);
  const log = key.log.section(toBase64(definition.e));
  const context = { keys: key.keys, log, definition, number, audited, evidence: [], now: Date.now() * 1000 };
  if (audited.history.final || !audited.turn || audited.turn > trustees.length) return waiting;
  if (audited.turn !== number) return { view: "await-teller", facts: { name: nameOf(context, audited.turn) } };
  await requireReady(context, number);
  const facts = {
    vote: definition.printed,
    questions: definition.questions.map(({ text }) => text),
    count: audited.lists[number - 1].reduce((sum, { entries }) => sum + entries.length, 0),
    entitled: definition.meeting.entitled.presence.voting[0],
    corrections: audited.corrections,
    paper: audited.paper,
  };
  const open = async () => {
    await begin(context, number, { isFirst: true }); // a restored key's teller said so when accepting
    await relay.sendOpening(await openBallots(context, { layer: number, key: key.keys.opening, helpers: [] }));
  };
  return { view: "open-vote", facts, actions: { open } };
}
