// @ts-check
/**
 * A trustee's next step, worked out from the relay's files and the browser's storage alone. So the
 * tab may be closed at any moment.
 */

import { equal } from "../../booth/formats/bytes.js";
import { deriveKeys } from "../crypto/keys.js";
import { auditRecord } from "../protocol/record.js";
import { ensure, Refusal } from "../refusal.js";
import { Relay } from "../relay.js";
import { KeyStore, SigningLog } from "../storage.js";
import { backupStep, missingKeyStep } from "./key.js";
import { openingStep } from "./opening.js";
import { setupStep } from "./setup.js";
import { tellerStep } from "./teller.js";

/**
 * `view` and `facts` are all that the page shows. `actions` are what the trustee may do.
 *
 * @typedef {{view: string, facts?: Record<string, any>, title?: string, name?: string, isTeller?: boolean,
 *   actions?: Record<string, (input?: any) => Promise<unknown>>}} Step
 */
/**
 * @typedef {Awaited<ReturnType<Relay["files"]>> & {relay: Relay, store: KeyStore,
 *   electionId: Uint8Array, name: string, trustees: string[]}} Situation
 */

/** @param {Step} left @param {Step} right */
export const isSameStep = (left, right) => describe(left) === describe(right);

/** @param {Step} step */
const describe = ({ view, facts }) => JSON.stringify([view, facts]);

export class Trustee {
  #token;
  #relay;
  /** @type {{archive: Uint8Array, e: Uint8Array, audited: ReturnType<typeof auditRecord>} | null} */
  #last = null;

  /** @param {import("../relay.js").Link} link */
  constructor(link) {
    this.#token = link.token;
    this.#relay = new Relay(link);
  }

  /** Return the next step, which is `refused` if a rule stops the trustee. @returns {Promise<Step>} */
  async nextStep() {
    const relayed = await this.#relay.files();
    const draft = relayed.files.find(({ kind }) => kind === "draft");
    const name = draft?.trustees[relayed.number - 1];
    ensure(draft && name, "link-unknown");
    const { election: electionId, trustees } = draft;
    const about = { title: relayed.meeting || draft.title, name, isTeller: Boolean(relayed.meeting) };
    const store = await KeyStore.open(this.#token, electionId, relayed.number);
    const situation = { ...relayed, relay: this.#relay, store, electionId, name, trustees };
    try {
      return { ...about, ...(await this.#stepIn(situation)) };
    } catch (error) {
      if (!(error instanceof Refusal) || error.code === "offline") throw error;
      return { ...about, view: "refused", facts: { code: error.code, details: error.details } };
    }
  }

  /**
   * Do an action of the step that is shown, if that is still the next step. So every check is made
   * again on the newest record, and a yes never counts for something that the trustee did not see.
   *
   * @param {Step} shown
   * @param {string} action
   * @param {unknown} input
   */
  async perform(shown, action, input) {
    const step = await this.nextStep();
    ensure(isSameStep(step, shown) && step.actions, "changed");
    await step.actions[action](input);
  }

  /** @param {Situation} situation @returns {Promise<Step>} */
  async #stepIn(situation) {
    const secret = await situation.store.load();
    if (!secret) return missingKeyStep(situation);
    const keys = await deriveKeys(secret.seed, secret.election);
    const key = { keys, log: new SigningLog(keys.signing.publicKey) };
    const backup = await backupStep(secret, key, situation);
    if (backup) return backup;
    if (situation.meeting) return tellerStep(key, situation, async (vote) => this.#audit(await this.#relay.record(), vote));
    const next = await setupStep(key, situation);
    if ("view" in next) return next;
    const audited = await this.#audit(await this.#relay.record(), next.definition);
    const step = await openingStep({ ...next, audited }, situation);
    return { ...step, title: next.definition.title };
  }

  /** @param {Uint8Array} archive @param {Parameters<typeof auditRecord>[1]} definition */
  async #audit(archive, definition) {
    if (!this.#last || !equal(this.#last.archive, archive) || !equal(this.#last.e, definition.e)) {
      this.#last = { archive, e: definition.e, audited: auditRecord(archive, definition) };
    }
    const audited = await this.#last.audited;
    ensure(equal(audited.definition.e, definition.e), "other-election");
    return audited;
  }
}
