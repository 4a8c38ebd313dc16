// @ts-check
/** A vote's entitled set against the signed roll and the audit log. See `quorate_record.audit.meeting`. */

import { digest } from "../crypto/encoding.js";
import { toBase64, toHex } from "../formats/bytes.js";
import { fromJson, toJson } from "../formats/canonical_json.js";
import { castersOf } from "../formats/meeting.js";

/** @typedef {import("../formats/definition.js").Definition} Definition */

/**
 * Return whether the set's members, cards, weights and totals are those of the roll.
 *
 * @param {Definition} definition of a meeting's vote
 * @param {Map<number, {group: string, weight: number}>} voters the definition's roll, without those removed
 */
export function matchesRoll({ groups, meeting: { entitled } }, voters) {
  const { excluded, presence, present, proxies } = entitled;
  const members = new Map([...voters].filter(([, { group }]) => groups.includes(group)).map(([number, { weight }]) => [number, weight]));
  const represented = proxies.map(([member]) => member);
  const attending = [...present, ...represented].sort((a, b) => a - b);
  const cardGroup = `quorate-card:${toHex(entitled.meeting)}`;
  if (!attending.every((number) => members.has(number))) return false;
  if (!proxies.every(([, , card]) => voters.get(card)?.group === cardGroup)) return false;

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
