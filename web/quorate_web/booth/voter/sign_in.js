// @ts-check
/** The codes that a member gets by signing in, one for each election or meeting: see delivery.py. */

import { fromBase64, toBase64 } from "../formats/bytes.js";
import { deriveVoterKeys, readCode } from "./codes.js";

const MAX_BALLOTS = 20; // as in flow.py

/** @typedef {{election: string, code: string, electorate: string, number: string, e: string}} Invitation */

let held = { name: "", invitations: /** @type {Invitation[]} */ ([]) };

/** Keep a member's codes for as long as this page is open. @param {string} name @param {Invitation[]} invitations */
export const holdInvitations = (name, invitations) => void (held = { name, invitations });

/** @param {string} name the login id */
export const invitationsOf = (name) => (held.name === name ? held.invitations : []);

/** Keep the codes that the address has behind the #, and return whether there are any. */
export function readInvitations() {
  const given = new URLSearchParams(location.hash.slice(1));
  const invitations = given.getAll("also").slice(0, MAX_BALLOTS).map((each) => {
    const [code, electorate, number, e, ...election] = each.split(".");
    return { election: election.join("."), code, electorate, number, e };
  });
  holdInvitations(given.get("name") ?? "", invitations);
  return invitations.length > 0;
}

/**
 * Return the field that makes a login good for all of a member's elections.
 *
 * @param {string} name
 * @param {string} cluster
 * @param {Uint8Array} message what the login signs
 * @returns {Promise<Record<string, string>>}
 */
export async function signForAll(name, cluster, message) {
  const lines = invitationsOf(name).map(async ({ election, code, electorate }) => {
    const { login } = await deriveVoterKeys(await readCode(code), fromBase64(cluster), name);
    return `${electorate}.${toBase64(await login.sign(message))}.${encodeURIComponent(election)}`;
  });
  return lines.length ? { also: (await Promise.all(lines)).join(" ") } : {};
}
