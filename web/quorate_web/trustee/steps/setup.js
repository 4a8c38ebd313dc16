// @ts-check
/** The steps before voting opens. A signed file that the relay lacks is sent again. */

import { equal } from "../../booth/formats/bytes.js";
import { isValidAcceptance } from "../../booth/formats/trustees.js";
import { writeFile } from "../formats/files.js";
import { accept, check, DEFINITION, hasKeys, MADE, publicKeys, sessionFor } from "../protocol/setup.js";
import { ensure } from "../refusal.js";
import { relayedKeys } from "./key.js";

/** @typedef {import("../protocol/setup.js").Session} Session */
/** @typedef {import("./trustee.js").Situation} Situation */
/** @typedef {import("./trustee.js").Step} Step */

/**
 * Return the next step, or the session once the election is announced.
 *
 * @param {import("../protocol/setup.js").Key} key
 * @param {Situation} situation
 * @returns {Promise<Step | Session>}
 */
export async function setupStep(key, situation) {
  const { definition: offered, files, hasRecord, relay } = situation;
  const accepted = await key.log.get(DEFINITION);
  ensure(!accepted || !offered || equal(accepted, offered), "other-definition");
  const written = accepted ?? offered;
  if (!written) return awaitDefinition(key, situation);
  const session = await sessionFor(key, written);
  const { definition, log, number } = session;
  const accepts = await validAcceptances(session, files);
  if (!accepted && !accepts[number - 1]) {
    const facts = { definition, isCopy: !(await log.get(MADE)) };
    const actions = { accept: async () => relay.sendFile(await accept(session)) };
    return { view: "accept", title: definition.title, facts, actions }; // not the draft's title
  }
  // A restored key needs no second yes: its own signature shows what it accepted.
  const own = await accept(session);
  if (hasRecord) return session;
  if (!accepts[number - 1]) await relay.sendFile(own);
  const fingerprint = definition.printed;
  const names = definition.trustees.filter((_, at) => !accepts[at] && at !== number - 1).map((of) => of.name);
  if (names.length || !accepts[number - 1]) return { view: "await-accepts", facts: { fingerprint, names } };
  const checked = await log.get("checked");
  const hasRelayed = files.some(
    (file) => file.kind === "checked" && file.checked.trustee === number && equal(file.election, definition.e),
  );
  if (!checked && !hasRelayed) {
    const run = async () => relay.sendFile(await check(session, /** @type {any} */ (accepts)));
    return { view: "check", facts: { fingerprint }, actions: { check: run } };
  }
  if (checked && !hasRelayed) await relay.sendFile(checked);
  return { view: "await-announcement", facts: { fingerprint } };
}

/** @param {import("../protocol/setup.js").Key} key @param {Situation} situation @returns {Promise<Step>} */
export async function awaitDefinition({ keys }, situation) {
  const { electionId, name, relay } = situation;
  const published = relayedKeys(situation);
  ensure(!published || hasKeys(keys, published), "not-in-definition");
  if (!published) {
    await relay.sendFile(writeFile("trustee-keys", { ...publicKeys(keys, name), election: electionId }));
  }
  return { view: "await-definition" };
}

/** Return each trustee's valid acceptance, or undefined. @param {Session} session @param {Situation["files"]} files */
async function validAcceptances({ definition }, files) {
  const found = Array.from(definition.trustees, () => /** @type {any} */ (undefined));
  for (const each of files.flatMap((file) => file.accepts ?? file.accept ?? [])) {
    if (await isValidAcceptance(definition, each)) found[each.trustee - 1] ??= each;
  }
  return found;
}
