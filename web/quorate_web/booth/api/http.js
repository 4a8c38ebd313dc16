// @ts-check
/**
 * Requests to the web servers, with failover. All of them lead to the same nodes, and no request
 * depends on a cookie, so any server can take over at any step.
 *
 * No response is trusted here. The callers verify its signatures.
 *
 * Requests about an election carry its read token and no cookie, so they do not tell who asks.
 */

import { readTokenOf } from "../voter/read_token.js";
import { pauseFor, SLOW_MS } from "./back_off.js";
import { inTurn } from "./server_order.js";

const TIMEOUT_MS = 30_000; // a web server gives up on the nodes after 20 seconds
const DOWNLOAD_TIMEOUT_MS = 600_000;
const LARGE_RECORD_MB = 5;

/** No web server has answered, or each has refused. `status`: of the last answer; 0 for none. */
export class Unavailable extends Error {
  /** @param {number} status */
  constructor(status) {
    super(`no answer (${status})`);
    this.status = status;
  }

  /** Whether the server says that the election's record was deleted. */
  get isGone() {
    return this.status === 410;
  }
}

/** The origins of all web servers, the one that answered last first. */
let servers = [location.origin];

/** @param {string[]} origins */
export function addServers(origins) {
  servers = [...new Set([...servers, ...origins])];
}

/** Try this web server first from now on. @param {string} origin */
export function preferServer(origin) {
  servers = [origin, ...servers.filter((other) => other !== origin)];
}

let onFailure = () => {};
let hasFailed = false;

export const hasAnyFailed = () => hasFailed;

/** Call `report` whenever a web server is dead or cannot reach the nodes. @param {() => void} report */
export const watchFailures = (report) => void (onFailure = report);

let usualHedgeMs = SLOW_MS;

/** Set how long a server may be silent before the next one is asked too. @param {number} ms */
export const setHedgeDelay = (ms) => void (usualHedgeMs = ms);

/**
 * Return the result of the first web server at which a task succeeds. Throws Unavailable.
 * A silent server keeps its try while the next ones go out, in case it is only slow.
 *
 * @template T
 * @param {(server: string) => Promise<T>} task throws Unavailable to move on to the next server
 * @returns {Promise<T>}
 */
export async function withFailover(task, hedgeMs = usualHedgeMs) {
  let failure = new Unavailable(0);
  /** The first try that has succeeded, or has failed for good. @type {Promise<T> | undefined} */
  let decided;
  let wake = () => {};
  const decision = new Promise((resolve) => (wake = () => resolve(null)));
  const attempt = async (/** @type {string} */ server) => {
    const own = task(server);
    const error = await own.then(() => null, (thrown) => thrown);
    if (!(error instanceof Unavailable)) {
      decided ??= own;
      wake();
    } else if (error.status) failure = error; // "too many tries" tells more than a dead server does
  };
  const tries = [];
  for await (const { server } of inTurn(servers)) {
    if (!decided) tries.unshift(attempt(server));
    await Promise.race([decision, tries[0], pauseFor(server, hedgeMs)]);
    if (decided) return decided;
  }
  await Promise.race([decision, Promise.all(tries)]);
  return decided ?? Promise.reject(failure);
}

/**
 * Return the JSON at a path. Throws Unavailable.
 *
 * @param {string} path
 * @param {Record<string, string>} query
 */
export const getJson = (path, query, token = readTokenOf(query.e)) =>
  withFailover((server) => request(server, `${path}?${new URLSearchParams(query)}`, anonymous(token), readJson));

/** Return the site's settings, and who is logged in to its plain pages. A `language` is remembered. Throws Unavailable. */
export const getSite = (query = {}) => request(location.origin, `/sealed/site?${new URLSearchParams(query)}`, {}, readJson);

/** Return the ballot after this election, for a member who has signed in. Throws Unavailable. @param {string} e */
export const getNextBallot = (e) => request(location.origin, `/sealed/next?e=${e}`, {}, readJson);

/** @param {string} token @returns {RequestInit} */
const anonymous = (token) => ({ credentials: "omit", headers: token ? { Authorization: `Bearer ${token}` } : {} });

/**
 * Return a file. Throws Unavailable.
 *
 * @param {string} path
 * @param {Record<string, string>} query
 * @param {(bytes: Uint8Array) => Promise<boolean>} [isRight] if not, the next server is asked
 * @param {AbortSignal} [signal]
 */
export const download = (path, query, isRight = async () => true, signal = undefined) =>
  withFailover(async (server) => {
    const address = `${path}?${new URLSearchParams(query)}`;
    const bytes = await request(server, address, { ...anonymous(readTokenOf(query.e)), signal }, readBytes, DOWNLOAD_TIMEOUT_MS);
    if (await isRight(bytes)) return bytes;
    throw new Unavailable(0);
  }, DOWNLOAD_TIMEOUT_MS); // a second copy would only slow the first

/** Naming the copy tells the server that this page can read hashes in place of votes. @param {string} e */
const recordQuery = (e) => ({ e, copy: "members" });

/** @param {string} e */
export const recordAddress = (e) => `/sealed/record?${new URLSearchParams(recordQuery(e))}`;

/** Return an election's record, as members get it. Throws Unavailable. @param {string} e @param {AbortSignal} [signal] */
export const downloadRecord = (e, signal = undefined) => download("/sealed/record", recordQuery(e), undefined, signal);

/** Return a record's size if the voter must agree to its download, and else 0. Throws Unavailable. @param {string} e */
export async function largeRecordMegabytes(e) {
  const options = { ...anonymous(readTokenOf(e)), method: "HEAD" };
  const read = async (/** @type {Response} */ { headers }) => Number(headers.get("content-length")) / 1e6;
  const size = await withFailover((server) => request(server, recordAddress(e), options, read, DOWNLOAD_TIMEOUT_MS));
  return size > LARGE_RECORD_MB ? Math.ceil(size) : 0;
}

/**
 * Post a form to one web server, and return the JSON of its answer. Throws Unavailable, also for a refusal.
 *
 * @param {string} server
 * @param {string} path
 * @param {Record<string, string>} fields
 */
export const postForm = (server, path, fields, token = "") =>
  request(server, path, { ...anonymous(token), method: "POST", body: new URLSearchParams(fields) }, readJson);

/** Log in to this server's plain pages. Throws Unavailable. @param {Record<string, string>} fields */
export const startPlainLogin = (fields) =>
  request(location.origin, "/login", { method: "POST", body: new URLSearchParams(fields) }, async () => {});

/** Let a voter's login to this server's plain pages act, or else none. Throws Unavailable. @param {string} voter */
export const switchPlainLogin = (voter) =>
  request(location.origin, "/switch", { method: "POST", body: new URLSearchParams({ voter }) }, async () => {});

/** End all logins to the plain pages, and return the web server that did it. Throws Unavailable. */
export const endPlainLogin = () =>
  withFailover((server) =>
    request(server, "/sealed/logout", { method: "POST", credentials: "include" }, async () => server),
  );

/** @param {Response} response */
const readJson = (response) => response.json();

/** @param {Response} response */
const readBytes = async (response) => new Uint8Array(await response.arrayBuffer());

/**
 * Make one request and read its body. A server that dies in the middle of the body is silent, too.
 *
 * @template T
 * @param {string} server
 * @param {string} path
 * @param {RequestInit} options
 * @param {(response: Response) => Promise<T>} read
 * @returns {Promise<T>}
 */
async function request(server, path, options, read, timeoutMs = TIMEOUT_MS) {
  const abort = new AbortController(); // Safari 15 has no AbortSignal.timeout
  const timer = setTimeout(() => abort.abort(), timeoutMs);
  if (options.signal?.aborted) abort.abort();
  options.signal?.addEventListener("abort", () => abort.abort());
  const attempt = () =>
    fetch(server + path, { ...options, signal: abort.signal, cache: "no-store", redirect: "manual" });
  try {
    // Every request is idempotent, and phones change their network all the time.
    const response = await attempt().catch(attempt);
    if (!response.ok && response.type !== "opaqueredirect") throw new Unavailable(response.status);
    const result = await read(response);
    preferServer(server);
    return result;
  } catch (error) {
    if (options.signal?.aborted) throw error; // no server has failed
    const failure = error instanceof Unavailable ? error : new Unavailable(0);
    if (!failure.status || failure.status >= 502) {
      hasFailed = true;
      onFailure();
    }
    throw failure;
  } finally {
    clearTimeout(timer);
  }
}
