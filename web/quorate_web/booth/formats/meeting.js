// @ts-check
/**
 * A meeting's secret vote: the definition's field `meeting`, and the charter that follows from it.
 *
 * The charter has the keys of the chair, the trustees and the nodes. A member's link has its hash.
 */

import { isSigned } from "../crypto/ed25519.js";
import { digest, tag } from "../crypto/encoding.js";
import { concat, equal, toHex } from "./bytes.js";
import { fromJson, toJson } from "./canonical_json.js";
import { needsWeights } from "./questions.js";
import { data, fieldError, integer, list, object, oneOf } from "./schema.js";
import { electionHash } from "./signed_messages.js";

const MAX_TELLERS = 3;
export const MIN_BALLOTS = 3;
const positive = integer(1);
const headcount = list(integer(), 2, 2);

export const meetingFields = object(
  {
    chair: data(32),
    entitled: object({
      excluded: list(positive),
      meeting: data(16),
      presence: object({ excluded: headcount, members: headcount, present: headcount, represented: headcount, voting: headcount }),
      present: list(positive),
      proxies: list(list(positive, 3, 3)), // member, holder, card
      revision: integer(),
      version: oneOf(1),
      weights: list(list(positive, 2, 2)), // member, weight
    }, { guests: list(positive, 1) }),
    signature: data(64),
  },
  { by_heads: oneOf(true) },
);

/** @typedef {ReturnType<typeof meetingFields>} Meeting */
/** @typedef {import("./definition.js").Definition} Definition */

/** Return the login id of a voting card. @param {number} card */
export const cardName = (card) => `quorate-card:${card}`;

/** Return the group of a meeting's voting cards. @param {Meeting} meeting */
export const cardGroup = ({ entitled }) => `quorate-card:${toHex(entitled.meeting)}`;

/**
 * Return the number of each member or card that may cast, with the member whose ballot it is.
 *
 * @param {Meeting["entitled"]} entitled
 * @returns {[number, number][]}
 */
export function castersOf({ excluded, present, proxies }) {
  const out = new Set(excluded);
  const everybody = [...present.map((member) => [member, member, member]), ...proxies];
  return everybody.filter(([member, holder]) => !out.has(member) && !out.has(holder)).map(([member, , number]) => [number, member]);
}

/** Return the weight of each ballot that may be cast, by its number. @param {Meeting} meeting */
export function ballotWeights({ by_heads, entitled }) {
  const weights = new Map(by_heads ? [] : /** @type {[number, number][]} */ (entitled.weights));
  return new Map(castersOf(entitled).map(([number, member]) => [number, weights.get(member) ?? 1]));
}

/** @param {number[]} numbers */
const isAscending = (numbers) => numbers.every((each, at) => !at || numbers[at - 1] < each);

/**
 * Check a definition's fields against its `meeting`, or that none needs one. Throws CodedError.
 *
 * @param {Omit<Definition, "e" | "printed" | "written" | "majority">} definition
 */
export function checkMeetingVote({ classes, key_holder, late_roll, meeting, min_cast, questions, small, trustees }) {
  const require = (/** @type {unknown} */ holds, /** @type {string} */ reason) => {
    if (!holds) throw fieldError("definition.meeting", reason);
  };
  require(meeting || !questions.some(({ heads_majority, majority, quorum }) => quorum?.counts || [majority?.of, heads_majority?.of].includes("present")), "is missing");
  if (!meeting) return;
  const { excluded, guests = [], present, proxies, weights } = meeting.entitled;
  const represented = proxies.map(([member]) => member);
  const everybody = [...present, ...guests, ...represented, ...proxies.map(([, , card]) => card)];
  const inPerson = new Set([...present, ...guests]);
  const holders = new Set(proxies.map(([, holder]) => holder));
  require([excluded, guests, present, represented, weights.map(([member]) => member)].every(isAscending), "has numbers out of order");
  require(new Set(everybody).size === everybody.length, "has a member or a card twice");
  require(proxies.every(([, holder]) => inPerson.has(holder)), "has a holder who is not present");
  require(guests.every((guest) => holders.has(guest)), "has a guest who holds no proxy");

  const held = new Map();
  for (const weight of ballotWeights(meeting).values()) held.set(weight, (held.get(weight) ?? 0) + 1);
  require(held.size === classes.length && classes.every((of) => held.get(of.weight) === of.holders), "has other weights than the classes");
  require(!meeting.by_heads || !needsWeights(questions), "cannot be by heads");
  require(small === "withhold" || needsWeights(questions), "must withhold few ballots");
  require(!late_roll && min_cast >= MIN_BALLOTS && trustees.length <= MAX_TELLERS, "breaks a rule for meetings");
  const isChairAlone = trustees.length === 1 && equal(trustees[0].signing_key, meeting.chair);
  require(Boolean(key_holder) === isChairAlone, "does not match the key holder");
}

/** Return the charter of a meeting's vote, in canonical JSON. @param {Definition} definition */
export function charterOf({ written }) {
  const { ca, cluster, meeting, nodes, trustees } = /** @type {any} */ (fromJson(written));
  return toJson({ ca, chair: meeting.chair, cluster, meeting: meeting.entitled.meeting, nodes, trustees, version: 1 });
}

/** @param {Uint8Array} charter */
export const charterHash = (charter) => digest(concat(tag("meeting"), charter));

/** Return whether the chair's key has signed a meeting's vote. @param {Definition} definition */
export async function isSignedByChair({ meeting, written }) {
  const unsigned = /** @type {any} */ (fromJson(written));
  delete unsigned.meeting.signature;
  return isSigned(meeting.chair, concat(tag("meeting-vote"), await electionHash(toJson(unsigned))), meeting.signature);
}
