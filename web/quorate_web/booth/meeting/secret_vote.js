// @ts-check
/**
 * A secret vote of a meeting, on a member's phone: checking it, sealing and casting.
 *
 * Rule 1. A ballot is sealed only to a vote whose charter has the fingerprint in the member's link,
 * and which the charter's chair and a majority of its nodes have signed.
 * Rule 2. The ballot's weight comes from the signed definition, never from a server.
 * Rule 3. A ballot is kept before it is sent, and each retry sends the same bytes.
 */

import { sendBallot } from "../api/cast.js";
import { fetchDefinition } from "../api/election.js";
import { addServers, Unavailable } from "../api/http.js";
import { equal } from "../formats/bytes.js";
import { toJson } from "../formats/canonical_json.js";
import { formatFingerprint, readFingerprint } from "../formats/definition.js";
import { ballotWeights, cardName, charterHash, charterOf } from "../formats/meeting.js";
import { makeBallot } from "../voter/ballot_file.js";
import { openBallotStore, storedBallots } from "../voter/ballot_store.js";
import { deriveCardCode, deriveVoterKeys, readCode } from "../voter/codes.js";
import { OUTCOMES, Quorum } from "../voter/quorum.js";
import { VoterError } from "../voter/voter_error.js";

/** @typedef {import("../formats/definition.js").Definition} Definition */
/** @typedef {import("../voter/ballot_file.js").Ballot} Ballot */
/**
 * The member who casts: their login id, code and number. `card` is the number of a voting card that
 * they hold, or 0 for their own ballot.
 *
 * @typedef {{name: string, code: string, number: number, card?: number}} Caster
 */

/**
 * Return a checked vote. Throws Unavailable, CodedError and VoterError.
 *
 * @param {{e: string, fingerprint: string, servers?: string[], readToken?: string}} of `e`: the
 *   vote's hash, base64url. Without a `fingerprint`, the member must compare the vote's with the one
 *   on the hall's screen.
 */
export async function openSecretVote({ e, fingerprint, servers = [], readToken = "" }) {
  addServers(servers);
  const definition = await fetchDefinition(e, readToken);
  if (!definition.meeting) throw new VoterError("meeting-other");
  const hash = await charterHash(charterOf(definition));
  const pinned = fingerprint ? readFingerprint(fingerprint) : new Uint8Array(0);
  if (!equal(hash.subarray(0, pinned.length), pinned)) throw new VoterError("meeting-other");
  return new SecretVote(definition, formatFingerprint(hash));
}

class SecretVote {
  /** By number, for browsers that keep nothing. @type {Map<number, Ballot>} */
  #ballots = new Map();
  /** One cast at a time, so that a double tap cannot seal two ballots. @type {Promise<unknown>} */
  #queue = Promise.resolve();

  /** @param {Definition} definition @param {string} fingerprint the meeting's */
  constructor(definition, fingerprint) {
    this.definition = definition;
    this.fingerprint = fingerprint;
  }

  /**
   * Seal and cast a ballot. Throws Unavailable until a majority has signed or refused: call again.
   *
   * The outcome is `COUNTED`, `NOT_ENTITLED`, or a refusal of `OUTCOMES`. If other answers were sent
   * before, those are sent again, and the outcome is `ALREADY_CAST` once they count.
   *
   * @param {Caster} caster
   * @param {unknown[]} answers
   * @returns {Promise<{outcome: string}>}
   */
  cast(caster, answers) {
    const cast = this.#queue.then(async () => ({ outcome: await this.#cast(caster, answers) }));
    this.#queue = cast.catch(() => {});
    return cast;
  }

  /** @param {Caster} caster @param {unknown[]} vote */
  async #cast(caster, vote) {
    const { definition } = this;
    const { code, name, number, store, kept } = await this.#find(caster);
    const weight = ballotWeights(definition.meeting).get(number);
    if (!weight) return "NOT_ENTITLED";
    const { ballot: signer } = await deriveVoterKeys(code, definition.cluster, name);
    const quorum = new Quorum(kept ?? (await makeBallot({ definition, number, weight, signer, vote })));
    const keep = () => this.#ballots.set(number, quorum.ballot) && store.save(quorum.ballot);
    await keep();
    const failure = await sendBallot(quorum);
    await keep();
    const { result } = quorum;
    if (!result || !quorum.isOver) throw failure instanceof Unavailable ? failure : new Unavailable(0);
    if (result.isCast) return equal(toJson(quorum.ballot.vote), toJson(vote)) ? "COUNTED" : "ALREADY_CAST";
    if (quorum.canNeverCount) {
      this.#ballots.delete(number);
      store.remove();
    }
    return Object.entries(OUTCOMES).find(([, value]) => value === result.outcome)?.[0] ?? "VOTE_INVALID";
  }

  /** Return the ballots that a member has sent from this browser. @param {string} code "" if it is not known */
  async ballots(code) {
    await this.#queue;
    const stored = code ? await storedBallots(code, this.definition) : [];
    return [...this.#ballots.values(), ...stored.filter(({ number }) => !this.#ballots.has(number))];
  }

  /** Return the entry of the roll that casts, and its ballot so far. @param {Caster} caster */
  async #find({ name, code: typed, number, card = 0 }) {
    const own = await readCode(typed);
    const entry = card ? { name: cardName(card), code: await deriveCardCode(own, card), number: card } : { name, code: own, number };
    const store = await openBallotStore(entry.code, this.definition);
    return { ...entry, store, kept: this.#ballots.get(entry.number) ?? (await store.load()) };
  }
}
