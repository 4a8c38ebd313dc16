// @ts-check
/** The steps that make, back up and restore a key. The public keys leave only once the backup works. */

import { equal } from "../../booth/formats/bytes.js";
import { electionHash } from "../../booth/formats/signed_messages.js";
import { normalizeCode } from "../../booth/voter/codes.js";
import { backupPassword, lock, unlock } from "../crypto/backup.js";
import { deriveKeys, KEY_BYTES, randomBytes } from "../crypto/keys.js";
import { writeFile } from "../formats/files.js";
import { hasKeys, MADE } from "../protocol/setup.js";
import { ensure } from "../refusal.js";
import { SigningLog } from "../storage.js";

/** @typedef {import("./trustee.js").Situation} Situation */
/** @typedef {import("./trustee.js").Step} Step */
/** @typedef {{file: Uint8Array, password: string}} Backup */

const BACKUP_WORKS = "backup works";
const MIN_TRUSTEES_FOR_RECOVERY = 3;

/** Return the trustee's public keys, if the relay has them. @param {Situation} situation */
export const relayedKeys = ({ files, name }) =>
  files.find((file) => file.kind === "trustee-keys" && file.name === name);

/** Return whether a trustee's report of a lost key stands. @param {Situation["files"]} files @param {number} number */
export const isReportedLost = (files, number) =>
  files.some(({ kind, trustee, found }) => kind === "lost-key" && trustee === number && !found);

/** The step for a browser without the key. @param {Situation} situation @returns {Promise<Step>} */
export async function missingKeyStep(situation) {
  const { definition, electionId, files, hasRecord, number, relay, store, trustees } = situation;
  if (await store.isDestroyed()) return { view: "destroyed" };
  if (situation.isClosed) {
    if (!(await store.hasCopies())) return { view: "over" };
    return { view: "destroy-earlier", actions: { destroy: () => store.destroy() } };
  }
  const published = relayedKeys(situation);
  if (!published && !definition) {
    const create = async () => {
      const seed = randomBytes(KEY_BYTES);
      const { signing } = await deriveKeys(seed, electionId);
      await new SigningLog(signing.publicKey).recordOnce(MADE);
      await store.save({ seed, election: electionId });
    };
    return { view: "create", facts: { trustees }, actions: { create } };
  }
  const restore = async (/** @type {Backup} */ { file, password }) => {
    const secret = await unlock(file, normalizeCode(password));
    const keys = await deriveKeys(secret.seed, secret.election);
    ensure(equal(secret.election, electionId) && (!published || hasKeys(keys, published)), "backup-other");
    await new SigningLog(keys.signing.publicKey).recordOnce(BACKUP_WORKS);
    await store.save(secret);
  };
  const report = async () => {
    const election = await electionHash(/** @type {Uint8Array} */ (definition));
    await relay.sendFile(writeFile("lost-key", { election, trustee: number }));
  };
  const isReported = isReportedLost(files, number);
  const canRebuild = trustees.length >= MIN_TRUSTEES_FOR_RECOVERY;
  const remedy = situation.charter ? "meeting" : !hasRecord ? "start-again" : canRebuild ? "rebuild" : "none";
  return { view: "restore", facts: { isReported, remedy }, actions: { restore, report } };
}

/**
 * The step that saves and tests the backup; null once it works.
 *
 * @param {import("../crypto/backup.js").Secret} secret
 * @param {import("../protocol/setup.js").Key} key
 * @param {Situation} situation
 * @returns {Promise<Step | null>}
 */
export async function backupStep(secret, { log }, { name }) {
  if (await log.get(BACKUP_WORKS)) return null;
  const password = await backupPassword(secret);
  const prove = async (/** @type {Backup} */ typed) => {
    const { seed } = await unlock(typed.file, normalizeCode(typed.password));
    ensure(equal(seed, secret.seed), "backup-other");
    await log.recordOnce(BACKUP_WORKS);
  };
  const stem = name.toLowerCase().match(/[\p{L}\p{N}]+/gu)?.join("-") ?? "trustee";
  const facts = { password, fileName: `${stem}.backup.json`, makeFile: () => lock(secret, password) };
  return { view: "backup", facts, actions: { prove } };
}
