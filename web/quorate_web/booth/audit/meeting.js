// @ts-check
/** A vote's entitled set against the signed roll and the audit log. See `quorate_record.audit.meeting`. */

import { digest } from "../crypto/encoding.js";
import { equal, toBase64 } from "../formats/bytes.js";
import { fromJson, toJson } from "../formats/canonical_json.js";
import { voterGroups } from "../formats/definition.js";
import { cardGroup, castersOf, charterOf } from "../formats/meeting.js";
import { anything, integer, table } from "../formats/schema.js";

const MAX_PROXIES_HELD = 100;

/** @typedef {import("../formats/definition.js").Definition} Definition */

/**
 * Return whether the set's members, guests, cards, weights and totals are those of the roll.
 *
 * @param {Definition} definition of a meeting's vote
 * @param {Map<number, {group: string, weight: number}>} voters the definition's roll, without those removed
 */
export function matchesRoll(definition, voters) {
  const [{ entitled }, groups] = [definition.meeting, voterGroups(definition)];
  const { excluded, guests = [], presence, present, proxies } = entitled;
  const members = new Map([...voters].filter(([, { group }]) => groups.includes(group)).map(([number, { weight }]) => [number, weight]));
  const represented = proxies.map(([member]) => member);
  const attending = [...present, ...represented].sort((a, b) => a - b);
  if (!attending.every((number) => members.has(number))) return false;
  if (!proxies.every(([, , card]) => voters.get(card)?.group === cardGroup(definition.meeting))) return false;
  if (!guests.every((guest) => voters.get(guest)?.group === "guest")) return false;

  const total = (/** @type {number[]} */ numbers) => {
    const weights = numbers.flatMap((number) => members.get(number) ?? []);
    return [weights.length, weights.reduce((sum, weight) => sum + weight, 0)];
  };
  const voting = castersOf(entitled).map(([, member]) => member);
  const parts = Object.entries({ excluded, members: [...members.keys()], present, represented, voting });
  const weights = attending.map((number) => [number, members.get(number)]).filter(([, weight]) => weight !== 1);
  return weights.join() === entitled.weights.join() && parts.every(([name, numbers]) => total(numbers).join() === presence[name].join());
}

/**
 * Return whether a row may precede the announcement in the log of a vote that has an electorate.
 *
 * @param {Definition} definition
 * @param {{object: any, signature: Uint8Array, what: string}} row
 */
export function isPreamble({ meeting, title }, { object, signature, what }) {
  if (!meeting || !signature.length) return false;
  if (what === "meeting") return true; // it has no id; `followsTerms` follows its hash to the terms
  const isOwn = object.meeting === toBase64(meeting.entitled.meeting);
  return isOwn && (what === "meeting-open" ? object.vote === title : ["meeting-proxy", "meeting-revoke"].includes(what));
}

/**
 * Return whether officers signed these terms last, and the vote and its proxies follow them. Throws
 * CodedError if they are unreadable.
 *
 * @param {Definition} definition of a meeting's vote with an electorate
 * @param {Uint8Array} written `terms.json`
 * @param {any[]} rows the audit log as JSON values, which has passed its checks
 */
export async function followsTerms(definition, written, rows) {
  const { audience, codes, groups, meeting, officers_see_voters, paper, weight_unit } = definition;
  const saved = rows.filter(({ what }) => what === "meeting").map(({ object }) => object);
  const isChained = saved.every(({ replaces, terms }, at) => terms && replaces === (at ? saved[at - 1].terms : ""));
  if (!isChained || saved.at(-1)?.terms !== toBase64(await digest(written))) return false;
  const terms = { codes: "lasting", max_proxies: 0, ...Object.fromEntries(table(anything)(fromJson(written), "terms")) };
  const limit = integer(0, MAX_PROXIES_HELD)(terms.max_proxies, "terms.max_proxies");
  const id = toBase64(meeting.entitled.meeting);
  const expected = { audience: audience && "members", charter: fromJson(charterOf(definition)), codes, groups, id, officers_see_voters };
  Object.assign(expected, { paper: paper && true }, weight_unit && { weight_unit });
  const encoded = (/** @type {unknown} */ value) => (value === undefined ? new Uint8Array(0) : toJson(value));
  const held = new Map();
  for (const [, holder] of meeting.entitled.proxies) held.set(holder, (held.get(holder) ?? 0) + 1);
  return (
    Object.entries(expected).every(([name, value]) => equal(encoded(terms[name]), encoded(value))) &&
    [...held.values()].every((count) => count <= limit)
  );
}

/**
 * Return whether officers signed the set, and before that each card for its member and holder alone,
 * without revoking it.
 *
 * @param {Definition} definition of a meeting's vote
 * @param {any[]} rows the audit log as JSON values. The caller verifies the signatures.
 */
export async function isOpenedByOfficer({ e, title, written }, rows) {
  const { entitled } = /** @type {any} */ (fromJson(written)).meeting;
  const announced = rows.findIndex(({ what, object }) => what === "announce" && object?.election === toBase64(e));
  const own = rows.slice(0, announced < 0 ? rows.length : announced).filter(({ object, signature }) => signature && object?.meeting === entitled.meeting);
  const opened = own.findLastIndex(({ what, object }) => what === "meeting-open" && object.vote === title);
  if (own[opened]?.object.entitled !== toBase64(await digest(toJson(entitled)))) return false;
  const links = new Map();
  for (const { what, object: { card, holder, member } } of own.slice(0, opened)) {
    if (what === "meeting-proxy") links.set(card, links.has(card) ? null : { holder, member });
    if (what === "meeting-revoke") links.set(card, null);
  }
  return entitled.proxies.every(([member, holder, card]) => links.get(card)?.member === member && links.get(card).holder === holder);
}
