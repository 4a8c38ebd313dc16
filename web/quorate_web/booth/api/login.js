// @ts-check
/**
 * The voter's letter, keys and entry on the roll or in an electorate.
 *
 * The two keys are derived from the code here. Only signatures leave this page.
 */

import { digest, tag } from "../crypto/encoding.js";
import { LibraryMissing } from "../crypto/tweetnacl.js";
import { concat, equal, fromBase64, toBase64, toHex, utf8 } from "../formats/bytes.js";
import { readFingerprint } from "../formats/definition.js";
import { codeSpellings, deriveLogin, deriveLookup, readCode } from "../voter/codes.js";
import { loginMessage } from "../voter/login_message.js";
import { newStorageKey, rememberCode } from "../voter/remembered_code.js";
import { invitationsOf, signForAll } from "../voter/sign_in.js";
import { VoterError } from "../voter/voter_error.js";
import { keepStatus } from "./election.js";
import { postForm, startPlainLogin, withFailover } from "./http.js";

/**
 * `printed`: the first 20 bytes of E, or null. `number`: the voter's number in that election, or 0. Both
 * are checked if given, and otherwise shown for comparison.
 *
 * @typedef {{name: string, code: string, number: number, printed: Uint8Array | null}} Letter
 */

/**
 * A sealed election in a voter's list. One with an electorate has their `entry` in it, if this code has one.
 * `signed` spares the request for its definition, and is checked like any answer to that.
 *
 * @typedef {{e: string, excluded?: boolean, name: string, title: string, voted: boolean, read_token?: string,
 *   signed?: {announcement: string, definition: string},
 *   needs_other_code?: boolean, on_paper?: boolean, entry?: {key: string, number: number, weight: number} | null,
 *   set?: {title: string, ballots: SetBallot[], annulled: {title: string, reason: string}[]},
 *   login?: {code: string, keys: Voter["keys"]}}} Listed
 */

/**
 * One of a member's ballots in a set of elections. Each `Listed` part has them all, and its own `login`.
 *
 * @typedef {{e: string, title: string, is_open: boolean, voted: boolean, on_paper: boolean, needs_other_code: boolean}} SetBallot
 */

/**
 * `electorate`: set if the code is for one election. `elections`: the sealed ones of the voter.
 * `orderSeed` shuffles their ballots. It comes from the code, so it is the same on every device and no server knows it.
 *
 * @typedef {{keys: Awaited<ReturnType<typeof deriveLogin>>["keys"], letter: Omit<Letter, "code">, number: number,
 *   code: string, weight: number, group: string, orderSeed: string, displayName: string,
 *   electorate: string, elections: Listed[], found: import("../voter/codes.js").Found}} Voter
 */

/**
 * Parse the login form. Throws CodedError or VoterError.
 *
 * @param {{name: string, code: string, number: string, e: string}} typed
 * @returns {Promise<Letter>}
 */
export async function readLetter({ name, code, number, e }) {
  return {
    name,
    code: await readCode(code),
    number: readNumber(number),
    printed: e.trim() ? readFingerprint(e) : null,
  };
}

/**
 * Return a number as it stands on letters; 0 for none.
 *
 * @param {string} typed
 */
export function readNumber(typed) {
  const digits = typed.replace(/[\s.,'’-]/g, "");
  if (!digits) return 0;
  const number = Number(digits);
  if (!/^[0-9]+$/.test(digits) || !Number.isSafeInteger(number) || !number)
    throw new VoterError("number-wrong");
  return number;
}

/** @type {{name: string, code: string, answer: ReturnType<typeof authenticate>} | null} */
let early = null;

/** Begin the next `logIn`'s try at this server. @param {string} name @param {string} typed the code */
export async function logInEarly(name, typed) {
  const code = await readCode(typed);
  early = { name, code, answer: authenticate(location.origin, name, code) };
  try {
    await early.answer;
  } catch (error) {
    if (error instanceof LibraryMissing) early = null; // it may have arrived by the time of `logIn`
    throw error;
  }
}

/**
 * Log the voter in and fetch their entry. Throws VoterError and Unavailable.
 *
 * @param {Letter} letter
 * @returns {Promise<Voter>}
 */
export async function logIn({ code, ...letter }) {
  const begun = early?.name === letter.name && early.code === code && early.answer;
  early = null;
  const attempt = (/** @type {string} */ server) => (server === location.origin && begun) || authenticate(server, letter.name, code);
  const { keys, name, displayName, electorate, entry, found } = await withFailover(attempt);
  const { elections, group, key, number, weight } = entry;
  if (!key || !equal(fromBase64(key), keys.ballot.publicKey)) throw new VoterError("key-other");
  const orderSeed = toHex(await digest(concat(tag("ballot-order"), utf8(code))));
  return { code, keys, letter: { ...letter, name }, displayName, elections, electorate, found, group, number, orderSeed, weight };
}

/**
 * Return the voter with their code, keys, number and weight in one election. Throws VoterError.
 *
 * @param {Voter} member
 * @param {Listed} election
 * @returns {Voter}
 */
export function voterIn(member, { entry, login, on_paper }) {
  const voter = { ...member, ...login };
  const { number, weight } = entry ?? voter;
  if (entry && !on_paper && !equal(fromBase64(entry.key), voter.keys.ballot.publicKey)) throw new VoterError("key-other");
  if (!login && voter.letter.number && voter.letter.number !== number) throw new VoterError("number-other", { number });
  return { ...voter, number, weight };
}

/**
 * Return their keys, their login id and display name, and their entry.
 *
 * @param {string} server
 * @param {string} typed
 * @param {string} code
 */
async function authenticate(server, typed, code) {
  const lookup = toBase64(await deriveLookup(code));
  for (const spelling of codeSpellings(typed)) {
    const given = await postForm(server, "/sealed/challenge", { name: spelling, lookup });
    const name = given.name ?? spelling;
    if (!name) throw new VoterError("name-missing");
    const { electorate = "" } = given;
    /** @type {string[]} */
    const parts = given.set?.parts.map((/** @type {{electorate: string}} */ part) => part.electorate) ?? [];
    const electorates = [...new Set([electorate, ...parts])];
    const logins = await Promise.all(electorates.map((each) => fetchEntry(server, { ...given, electorate: each }, name, code)));
    const [{ keys, entry }] = logins;
    if (entry) {
      const elections = logins.flatMap((login) => login.entry?.elections ?? []);
      return { keys, name, displayName: given.display_name ?? name, electorate, entry: { ...entry, elections }, found: given };
    }
    if (given.name) break;
  }
  throw new VoterError("login-refused");
}

/**
 * Log in to the roll or to one electorate. `entry` is null if the server refuses the keys.
 *
 * @param {string} server
 * @param {import("../voter/codes.js").Found & {authority: string, challenge: string, electorate: string}} given
 * @param {string} name
 * @param {string} code
 */
async function fetchEntry(server, given, name, code) {
  const login = await deriveLogin(code, given, name);
  const signed = await signChallenge(given, name, login.keys);
  const { entry } = await postForm(server, "/sealed/login", { ...signed, electorate: given.electorate, ballots: "1" });
  for (const election of entry?.elections ?? []) {
    if (election.now) keepStatus(election.e, election.now);
    election.login = given.set && login;
  }
  return { keys: login.keys, entry };
}

/**
 * Log the voter in to this server's plain pages too. Throws Unavailable.
 *
 * @param {Voter} voter
 */
export async function logInToPlainPages({ code, displayName, electorate, found, keys, letter: { name } }) {
  const given = await postForm(location.origin, "/sealed/challenge", { name });
  const storageKey = newStorageKey();
  const lookUp = async (/** @type {string} */ other) => postForm(location.origin, "/sealed/challenge", { lookup: toBase64(await deriveLookup(other)) });
  const also = await signForAll({ name, code, found }, messageOf(given, name), lookUp);
  await startPlainLogin({ ...(await signChallenge(given, name, keys)), ...also, display_name: displayName, electorate, storage_key: storageKey, joined: "1" });
  await rememberCode(storageKey, name, code, invitationsOf(name));
}

/** @param {{authority: string, challenge: string}} given @param {string} name */
const messageOf = ({ authority, challenge }, name) => loginMessage(authority ? fromBase64(authority) : null, name, fromBase64(challenge));

/**
 * Return the fields of a login.
 *
 * @param {{authority: string, challenge: string}} given
 * @param {string} name
 * @param {Voter["keys"]} keys
 */
async function signChallenge({ authority, challenge }, name, keys) {
  const message = messageOf({ authority, challenge }, name);
  return { name, authority, challenge, signature: toBase64(await keys.login.sign(message)) };
}
