// @ts-check
/**
 * A member's ballots in a set of elections, and how far they have come.
 *
 * Rule 1. The letter's fingerprint covers the hashes of all parts. No other ballot is shown.
 * Rule 2. That a ballot is cast is only the server's word, so the voter can still open it.
 */

import { equal, fromBase64, toBase64 } from "../formats/bytes.js";
import { formatFingerprint } from "../formats/definition.js";
import { setHash } from "../formats/election_set.js";
import { VoterError } from "./voter_error.js";

/** @typedef {import("../api/login.js").SetBallot} SetBallot */
/** @typedef {import("../api/login.js").Voter} Voter */

/**
 * Return the ballots that a code opens, or null if it is not for a set. Throws VoterError (rule 1).
 *
 * @param {Voter} voter
 */
export async function myBallotsOf({ elections, found: { set }, letter: { printed } }) {
  if (!set || !elections.length) return null;
  const hashes = set.hashes.map(fromBase64);
  const hash = await setHash(hashes);
  // Hashes of other lengths could be cut differently from the same bytes.
  const isWellFormed = hashes.every((each) => each.length === hash.length);
  const isOnLetter = !printed || equal(hash.subarray(0, printed.length), printed);
  const areAllCovered = elections.every(({ e }) => set.hashes.includes(e));
  if (!isWellFormed || !isOnLetter || !areAllCovered) throw new VoterError("election-other");
  const { title = "", ballots = [], annulled = [] } = elections[0].set ?? {};
  return new MyBallots(set.name, title, formatFingerprint(hash), ballots, annulled);
}

export class MyBallots {
  /**
   * @param {string} name
   * @param {string} title
   * @param {string} printed the fingerprint, as on the letter
   * @param {SetBallot[]} ballots in their order, without annulled ones
   * @param {{title: string, reason: string}[]} annulled
   */
  constructor(name, title, printed, ballots, annulled) {
    this.name = name;
    this.title = title;
    this.printed = printed;
    this.ballots = ballots;
    this.annulled = annulled;
  }

  /** @param {{e: Uint8Array}} definition */
  find({ e }) {
    return this.ballots.find((ballot) => ballot.e === toBase64(e));
  }

  /** Return the values of "Ballot 1 of 2". @param {SetBallot} ballot */
  position(ballot) {
    return { number: this.ballots.indexOf(ballot) + 1, total: this.ballots.length };
  }

  get areAllCast() {
    return this.ballots.every((ballot) => ballot.voted);
  }

  /** The ballots that are open, and that the member has yet to cast online. */
  get left() {
    return this.ballots.filter((ballot) => ballot.is_open && !ballot.voted && !ballot.on_paper);
  }

  /** Those of `left` that this code can cast. */
  get due() {
    return this.left.filter((ballot) => !ballot.needs_other_code);
  }
}
