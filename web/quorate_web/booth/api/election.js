// @ts-check
/** Loading the election on the voter's letter. It is shown only with all required signatures. */

import { CodedError } from "../errors.js";
import { missingSignatures } from "../formats/announcement.js";
import { equal, fromBase64, toBase64 } from "../formats/bytes.js";
import { classOf, formatFingerprint, readDefinition } from "../formats/definition.js";
import { setHash } from "../formats/election_set.js";
import { ballotWeights } from "../formats/meeting.js";
import { readTokenOf, useReadToken } from "../voter/read_token.js";
import { VoterError } from "../voter/voter_error.js";
import { Unavailable, download, getJson } from "./http.js";

/** @typedef {import("../formats/definition.js").Definition} Definition */
/** @typedef {import("./login.js").Voter} Voter */

/**
 * The election's status. Times are milliseconds since 1970. `record` changes when the record grows.
 * `time` is the cluster's clock at the response. `paper_until` is set while the count waits for paper ballots.
 *
 * @typedef {{annulled_because: string, complaints_until: number, ends: number, may_open: number,
 *   opens: number, record: string, stage: string, time: number, waits_for: string,
 *   documents?: number, notices?: string[], paper_until?: number, withdrawn?: Record<string, number[]>}} Status
 */

/** The names of the elections that were fetched, by their hash. @type {Map<string, string>} */
const names = new Map();
/** The latest of each election, by its hash. @type {Map<string, {status: Status, at: number}>} */
const statuses = new Map();
const RECENT_MS = 5000;

/**
 * Return the voter's elections, or the one on their letter. Throws VoterError if there is none.
 *
 * @param {Voter} voter
 * @param {string} name of one that the voter has chosen before; "" for none
 */
export function electionsOf({ elections, electorate, letter: { printed } }, name) {
  const wanted = elections.filter((each) => (printed ? equal(fromBase64(each.e).subarray(0, printed.length), printed) : each.name === name));
  if (!wanted.length && electorate && (printed || name || !elections.length)) throw new VoterError("code-other");
  if (!wanted.length && printed) throw new VoterError("election-other");
  if (!elections.length) throw new VoterError("elections-none");
  const usable = (wanted.length ? wanted : elections).filter((each) => !each.needs_other_code);
  if (!usable.length) throw new VoterError("code-other");
  return usable;
}

/**
 * Return an election, checked. Throws CodedError and VoterError.
 *
 * @param {string} e its hash, base64url
 * @param {Voter} voter
 * @returns {Promise<Definition>}
 */
export async function fetchElection(e, voter) {
  const listed = voter.elections.find((each) => each.e === e);
  const definition = await fetchDefinition(e, listed?.read_token, listed?.signed);
  if (listed?.excluded || (definition.codes && !listed?.entry)) throw new VoterError("election-excluded");
  const isOwn = definition.meeting
    ? ballotWeights(definition.meeting).has(voter.number)
    : (definition.codes || definition.groups.includes(voter.group)) &&
      definition.classes.some((of) => of.weight === classOf(definition, voter.weight));
  if (!isOwn) throw new VoterError("election-not-yours");
  names.set(e, listed?.name ?? "");
  return definition;
}

/**
 * Return the definition with a hash, if it has all signatures. Throws CodedError and VoterError.
 *
 * @param {string} e base64url
 * @param {string} [readToken] base64url, if it is for members only. Later requests for it carry that too.
 * @param {import("./login.js").Listed["signed"]} [brought] by a login
 * @returns {Promise<Definition>}
 */
export async function fetchDefinition(e, readToken = readTokenOf(e), brought = undefined) {
  const response = brought ?? (await getJson("/sealed/election", { e }, readToken));
  const definition = await readDefinition(fromBase64(response.definition));
  if (toBase64(definition.e) !== e) throw new VoterError("election-other");
  const missing = await missingSignatures(definition, fromBase64(response.announcement));
  if (missing.length) throw new VoterError("election-unsigned", { missing: missing.join(", ") });
  await useReadToken(definition, readToken);
  return definition;
}

/**
 * Return the IDs of the questions whose answers are in the wrong order. Throws Unavailable.
 * This is the web server's word, so it may only add a warning.
 *
 * @param {string} e base64url
 * @returns {Promise<string[]>}
 */
export async function fetchMisplaced(e) {
  try {
    const response = await getJson("/sealed/election", { e });
    return response.misplaced ?? [];
  } catch (error) {
    // A record is verified by itself, also where the server has nothing else of its election.
    if (error instanceof Unavailable && error.status === 404) return [];
    throw error;
  }
}

/**
 * Return the set that an election is a part of, or null. Throws Unavailable and CodedError.
 * The fingerprint is computed here, so a false list gives one that no invitation has.
 *
 * @param {string} e base64url
 * @returns {Promise<{printed: string, file: Uint8Array} | null>}
 */
export async function fetchPartList(e) {
  const file = await download("/sealed/parts", { e }).catch((error) => {
    if (error instanceof Unavailable && error.status === 404) return new Uint8Array();
    throw error;
  });
  if (file.length === 0) return null;
  const lines = new TextDecoder().decode(file).trim().split("\n");
  const isWellFormed = lines.every((line) => /^[\w-]{43}$/.test(line));
  if (!isWellFormed || !lines.includes(e)) throw new CodedError("record-other");
  return { printed: formatFingerprint(await setHash(lines.map(fromBase64))), file };
}

/**
 * Return an election's status.
 *
 * @param {Definition} definition
 * @returns {Promise<Status>}
 */
export const fetchStatus = async ({ e }) => keepStatus(toBase64(e), await getJson("/sealed/now", { e: toBase64(e) }));

/** Remember a status that has just arrived, and return it. @param {string} e @param {Status} status */
export function keepStatus(e, status) {
  statuses.set(e, { status, at: Date.now() });
  return status;
}

/** Return an election's status, without a request if it was open a moment ago. @param {Definition} definition */
export async function recentStatus(definition, maxAgeMs = RECENT_MS) {
  const { status, at = 0 } = statuses.get(toBase64(definition.e)) ?? {};
  const age = Date.now() - at;
  return status?.stage === "OPEN" && status.time && age >= 0 && age < maxAgeMs ? { ...status, time: status.time + age } : fetchStatus(definition);
}

/**
 * Return the address of an election's result. A ballot file lacks the election's name, so it leads
 * to the page that recounts the result.
 *
 * @param {Definition} definition
 * @param {Record<string, string>} [stored] the `link` of the ballot that the result's page shall check
 */
export function resultAddress({ e }, stored) {
  const name = names.get(toBase64(e));
  if (!name) return readLink(`/booth/?verify=${toBase64(e)}`);
  const address = readLink(`/result?${new URLSearchParams({ name })}`);
  return stored ? `${address}${readTokenOf() ? "&" : "#"}${new URLSearchParams(stored)}` : address;
}

/** Return an address of the latest election, with its read token if it has one. @param {string} address */
export const readLink = (address) => (readTokenOf() ? `${address}#t=${readTokenOf()}` : address);
