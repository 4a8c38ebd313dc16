// @ts-check
/** The codes that a member gets by signing in, one for each election or meeting: see delivery.py. */

import { fromBase64, fromUtf8, toBase64 } from "../formats/bytes.js";
import { deriveLogin, readCode } from "./codes.js";
import { decrypt } from "./storage.js";

const MAX_BALLOTS = 20; // as in flow.py
const SIGN_IN_MS = 3_600_000; // no later login extends it

/**
 * That to a set of elections has no `number`: the member has one in each part.
 *
 * @typedef {{election: string, code: string, electorate: string, number: string, e: string, until: number}} Invitation
 */

let held = { name: "", invitations: /** @type {Invitation[]} */ ([]), isSignedIn: false };
let isFresh = false;

/** Return whether this page has found a sign-in, even if it has dropped its codes. */
export const isSignedIn = () => held.isSignedIn;

/** Keep a member's codes for as long as this page is open. @param {string} name @param {Invitation[]} invitations */
export const holdInvitations = (name, invitations) => void (held = { name, invitations, isSignedIn: invitations.length > 0 });

/** @param {string} name the login id */
export const invitationsOf = (name) => (held.name === name ? held.invitations : []);

/** Keep the codes that the address has behind the #, and return whether there are any. */
export async function readInvitations() {
  const given = new URLSearchParams(location.hash.slice(1));
  const locked = given.get("locked");
  const lines = locked ? await unlock(locked).catch(() => []) : given.getAll("also");
  const invitations = lines.slice(0, MAX_BALLOTS).map((each) => {
    const [code, electorate, number, e, ...election] = each.split(".");
    return { election: election.join("."), code, electorate, number, e, until: Date.now() + SIGN_IN_MS };
  });
  holdInvitations(given.get("name") ?? "", invitations);
  isFresh = invitations.length > 0;
  return isFresh;
}

/** Decrypt the codes, and delete their key: see link_lock.py. @param {string} locked */
async function unlock(locked) {
  const [, key, domain] = /(?:^|; )link-key=([\w-]+)\.([\w.-]+)/.exec(document.cookie) ?? [];
  if (!key) return [];
  document.cookie = `link-key=; domain=${domain}; path=/; max-age=0`;
  return new URLSearchParams(fromUtf8(await decrypt(fromBase64(locked), fromBase64(key)))).getAll("also");
}

/**
 * Drop a sign-in's codes, unless this login comes from it. A mailed or typed code opens only its own election.
 *
 * @param {string} code
 * @param {boolean} isRemembered
 */
export async function dropInvitationsUnless(code, isRemembered) {
  const codes = await Promise.all(held.invitations.map((each) => readCode(each.code).catch(() => "")));
  if (!(isFresh || isRemembered) || !codes.includes(code)) held.invitations = [];
}

/** @typedef {import("./codes.js").Found} Found */

/**
 * Return the field that makes a login good for all of a member's elections, and all ballots of a set.
 *
 * @param {{name: string, code: string, found: Found}} login
 * @param {Uint8Array} message what the login signs
 * @param {(code: string) => Promise<Found | null>} lookUp asks a server about a code
 * @returns {Promise<Record<string, string>>}
 */
export async function signForAll({ name, code, found }, message, lookUp) {
  /** @param {string} ownCode @param {Found} place @param {string} election */
  const sign = async (ownCode, place, election) => {
    const { keys } = await deriveLogin(ownCode, place, name);
    return `${place.electorate}.${toBase64(await keys.login.sign(message))}.${encodeURIComponent(election)}`;
  };
  /** @param {string} setCode @param {Found | null} place */
  const signForSet = (setCode, place) => {
    if (!place?.set) return [];
    const parts = place.set.parts.map((part) => sign(setCode, { ...place, electorate: part.electorate }, part.name));
    return [sign(setCode, place, place.set.name), ...parts];
  };

  const lines = signForSet(code, found);
  for (const { election, electorate, number, until, ...invitation } of invitationsOf(name)) {
    if (until <= Date.now()) continue;
    const ownCode = await readCode(invitation.code);
    if (number) lines.push(sign(ownCode, { cluster: found.cluster, electorate }, election));
    else if (ownCode !== code) lines.push(...signForSet(ownCode, await lookUp(ownCode)));
  }
  return lines.length ? { also: (await Promise.all(lines)).join(" ") } : {};
}
