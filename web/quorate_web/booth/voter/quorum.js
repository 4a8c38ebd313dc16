// @ts-check
/**
 * Quorum evaluation of the nodes' answers to a sealed ballot.
 *
 * Rule 1. Only signatures count: a ballot is cast when more than half of the definition's nodes
 * have signed for it. No later answer undoes a signature.
 * Rule 2. A claim that another ballot was cast needs a valid signature by the voter's own key.
 * Rule 3. Any other refusal needs a majority of the nodes. One web server relays all of them, so a
 * refusal is a reason to ask another web server.
 */

import { isSigned } from "../crypto/ed25519.js";
import { digest } from "../crypto/encoding.js";
import { CodedError } from "../errors.js";
import { fromBase64, toBase64 } from "../formats/bytes.js";
import { readReceipt, signersOf } from "../formats/receipt.js";
import * as messages from "../formats/signed_messages.js";

/** A node's possible answers: `CastSealedBallotOutcome` of `proto/`. */
export const OUTCOMES = Object.freeze({
  ACCEPTED: 1,
  ELECTION_NOT_FOUND: 2,
  ELECTION_ANNULLED: 3,
  SIGNATURE_INVALID: 4,
  NUMBER_UNKNOWN: 5,
  KEY_REPLACED: 6,
  GROUP_NOT_ALLOWED: 7,
  VOTE_INVALID: 8,
  ELECTION_CLOSED: 9,
  ELECTION_NOT_OPEN: 10,
  ALREADY_CAST: 11,
  ELECTION_DELETED: 12,
  ON_PAPER: 13,
});

/**
 * A node's answer. Bytes are base64url: `receipt` its canonical JSON, `ballot` the hash of the
 * ballot that the node has, `signature` the voter's under that.
 *
 * @typedef {{outcome: number, receipt: string, ballot: string, signature: string,
 *   annulled_because: string}} Answer
 */

/**
 * A ballot's outcome: `signed` of `nodes` have signed for it. Until it `isCast` it may be
 * accepted, and the same ballot is to be sent again.
 *
 * @typedef {{outcome: number, isCast: boolean, signed: number, nodes: number,
 *   annulledBecause: string}} Result
 */

/** The answers to one ballot. */
export class Quorum {
  /** The last claim that lacks proof. @type {CodedError | null} */
  doubt = null;
  /** The ballot with every receipt signature so far. @type {import("./ballot_file.js").Ballot} */
  ballot;
  /** @type {Map<string, Answer>} */
  #refusals = new Map();
  #isAccepted;
  /** @type {Promise<void>} */
  #queue = Promise.resolve();

  /** @param {import("./ballot_file.js").Ballot} ballot */
  constructor(ballot) {
    this.ballot = ballot;
    this.#isAccepted = ballot.signers.length > 0;
  }

  /**
   * The result so far, or null if there is none.
   *
   * @returns {Result | null}
   */
  get result() {
    const signed = this.ballot.signers.length;
    const { majority, nodes } = this.ballot.definition;
    const refusal = signed ? undefined : this.#refusal();
    const outcome = refusal?.outcome ?? (this.#isAccepted ? OUTCOMES.ACCEPTED : 0);
    if (!outcome) return null;
    const isCast = !refusal && signed >= majority;
    const annulledBecause = refusal?.annulled_because ?? "";
    return { outcome, isCast, signed, nodes: nodes.length, annulledBecause };
  }

  /** Whether another ballot, online or on paper, has taken this one's place for good. */
  get canNeverCount() {
    const outcome = this.result?.outcome;
    return outcome === OUTCOMES.ALREADY_CAST || outcome === OUTCOMES.ON_PAPER;
  }

  /** The voter's signature under the other ballot that the nodes have, if any. */
  get otherSignature() {
    return this.result?.outcome === OUTCOMES.ALREADY_CAST ? this.#refusal()?.signature : undefined;
  }

  /** Whether no further answer is needed. */
  get isOver() {
    const result = this.result;
    return result !== null && (result.isCast || result.outcome !== OUTCOMES.ACCEPTED);
  }

  /**
   * Add a node's answer. `result` and `isOver` reflect it once the promise resolves.
   *
   * @param {string} node which one: each counts once
   * @param {Answer} answer
   */
  add(node, answer) {
    // In order: each answer builds on the proofs before it.
    this.#queue = this.#queue.then(() => this.#add(node, normalizeAnswer(answer)));
    return this.#queue;
  }

  /**
   * @param {string} node
   * @param {Answer} answer
   */
  async #add(node, answer) {
    const { outcome } = answer;
    const isOther = outcome === OUTCOMES.ALREADY_CAST;
    const hash = await digest(this.ballot.cast);
    if (outcome === OUTCOMES.ACCEPTED || (isOther && answer.ballot === toBase64(hash))) {
      this.#isAccepted = true; // it is this very ballot
      this.#refusals.delete(node);
      await this.#addProofs(answer.receipt, hash);
    } else if (isOther && !(await this.#isOwnSignature(answer.ballot, answer.signature))) {
      this.doubt = new CodedError("answer-unproven", { node });
    } else {
      this.doubt = new CodedError("answer-alone", { node, outcome });
      this.#refusals.set(node, answer);
    }
  }

  /** Return a refusal that is believed. */
  #refusal() {
    const given = [...this.#refusals.values()];
    return given.find(({ outcome }) => {
      const alike = given.filter((each) => each.outcome === outcome).length;
      return outcome === OUTCOMES.ALREADY_CAST || alike >= this.ballot.definition.majority;
    });
  }

  /**
   * Return whether the voter's own key has signed a ballot, by its hash.
   *
   * @param {string} hash
   * @param {string} signature
   */
  async #isOwnSignature(hash, signature) {
    const { definition, key } = this.ballot;
    try {
      const message = messages.ballot(definition.e, key, fromBase64(hash));
      return await isSigned(key, message, fromBase64(signature));
    } catch (error) {
      if (error instanceof CodedError) return false;
      throw error;
    }
  }

  /**
   * Add the proofs by which more nodes have signed.
   *
   * @param {string} written
   * @param {Uint8Array} hash
   */
  async #addProofs(written, hash) {
    const received = readReceipt(written);
    const { definition, key } = this.ballot;
    if (!received || received.ballot !== toBase64(hash) || received.key !== toBase64(key)) return;
    if (received.signature !== toBase64(this.ballot.signature)) {
      // Made again from a backup code, it has perhaps another signature than the one that came
      // first.
      if (this.ballot.signers.length || !(await this.#isOwnSignature(received.ballot, received.signature))) return;
      this.ballot = { ...this.ballot, signature: fromBase64(received.signature), receipt: undefined };
    }
    for (const proof of received.proofs) {
      const proofs = [...(this.ballot.receipt?.proofs ?? []), proof];
      const receipt = { ...received, proofs };
      const signers = await signersOf(receipt, definition);
      if (signers.length > this.ballot.signers.length) {
        this.ballot = Object.freeze({ ...this.ballot, receipt, signers });
      }
    }
  }
}

/**
 * Return an answer that has all its texts: it came through somebody's server.
 *
 * @param {Answer} answer
 * @returns {Answer}
 */
function normalizeAnswer({ outcome, ...texts }) {
  const text = (/** @type {unknown} */ value) => (typeof value === "string" ? value : "");
  return {
    outcome,
    receipt: text(texts.receipt),
    ballot: text(texts.ballot),
    signature: text(texts.signature),
    annulled_because: text(texts.annulled_because),
  };
}
