// @ts-check
/** The trustee's link, and the relay behind it. Nothing that the relay sends is trusted. */

import { CodedError } from "../booth/errors.js";
import { fromBase64 } from "../booth/formats/bytes.js";
import { readFile } from "./formats/files.js";
import { ensure, Refusal } from "./refusal.js";

const TOKEN = /^[\w.~-]{16,400}$/;
const LOOPBACK = ["127.0.0.1", "localhost"];
const MAX_BYTES = 1 << 30;
const FILES_TIMEOUT_MS = 30_000;
const ARCHIVE_TIMEOUT_MS = 900_000;
/** Tells the relay that this page can read a record with hashes in place of votes. */
const COPY = "copy=members";
/** Every call may be repeated. These pauses outlast the election of a new leader. */
const RETRY_PAUSES_MS = [500, 1000, 2000];

/** @typedef {{site: string, token: string}} Link */

/** Return the parts of a link, or null if it is none. @param {string} text @returns {Link | null} */
export function readLink(text) {
  let url;
  try {
    url = new URL(text.trim());
  } catch {
    return null;
  }
  const { protocol, hostname, origin, hash } = url;
  const isSecure = protocol === "https:" || (protocol === "http:" && LOOPBACK.includes(hostname));
  return isSecure && TOKEN.test(hash.slice(1)) ? { site: origin, token: hash.slice(1) } : null;
}

/** Return a relayed file as a list, which is empty if it is unreadable. @param {string} text */
function readRelayed(text) {
  try {
    return [readFile(fromBase64(text))];
  } catch (error) {
    if (error instanceof CodedError) return [];
    throw error;
  }
}

export class Relay {
  #link;
  #record = { tag: "", bytes: new Uint8Array(0) };

  /** @param {Link} link */
  constructor(link) {
    this.#link = link;
  }

  /**
   * Return the trustee's number, the election's small files, and whether there is a record. A
   * teller also gets the title of the `meeting`, and its `charter` once it has one.
   */
  async files() {
    const { bytes } = await this.#call(`files?${COPY}`, FILES_TIMEOUT_MS);
    const { trustee, files, definition, record, closed, meeting, charter } = JSON.parse(new TextDecoder().decode(bytes));
    return {
      number: Number(trustee),
      files: /** @type {string[]} */ (files).flatMap(readRelayed),
      definition: definition ? fromBase64(definition) : null,
      hasRecord: Boolean(record),
      isClosed: Boolean(closed),
      meeting: String(meeting ?? ""),
      charter: charter ? fromBase64(charter) : null,
    };
  }

  async record() {
    const { tag } = this.#record;
    const headers = tag ? { "If-None-Match": tag } : {};
    const { response, bytes } = await this.#call(`record?${COPY}`, ARCHIVE_TIMEOUT_MS, { headers });
    if (response.status !== 304) this.#record = { tag: response.headers.get("etag") ?? "", bytes };
    return this.#record.bytes;
  }

  /** @param {Uint8Array} body */
  async sendFile(body) {
    await this.#call("files", FILES_TIMEOUT_MS, { method: "POST", body });
  }

  /** @param {Uint8Array} body */
  async sendOpening(body) {
    await this.#call("opening", ARCHIVE_TIMEOUT_MS, { method: "POST", body });
  }

  /** @param {string} path @param {number} timeoutMs @param {RequestInit} [request] */
  async #call(path, timeoutMs, request = {}) {
    for (const pause of RETRY_PAUSES_MS) {
      try {
        return await this.#callOnce(path, timeoutMs, request);
      } catch (error) {
        if (!(error instanceof Refusal) || error.code !== "offline") throw error;
      }
      await new Promise((resolve) => setTimeout(resolve, pause));
    }
    return this.#callOnce(path, timeoutMs, request);
  }

  /** @param {string} path @param {number} timeoutMs @param {RequestInit} request */
  async #callOnce(path, timeoutMs, request) {
    const { site, token } = this.#link;
    const offline = () => Promise.reject(new Refusal("offline"));
    const response = await fetch(`${site}/trustee/relay/${path}`, {
      ...request,
      headers: { ...request.headers, Authorization: `Bearer ${token}` },
      cache: "no-store",
      credentials: "omit",
      signal: AbortSignal.timeout(timeoutMs),
    }).catch(offline);
    ensure(response.status !== 401, "link-unknown");
    ensure(response.status < 500 && ![408, 429].includes(response.status), "offline");
    ensure(Number(response.headers.get("content-length")) <= MAX_BYTES, "too-large");
    if (response.status >= 400) {
      const { error } = await response.json().catch(() => ({}));
      throw new Refusal("relay", { reason: String(error ?? response.status).slice(0, 500) });
    }
    return { response, bytes: new Uint8Array(await response.arrayBuffer().catch(offline)) };
  }
}
