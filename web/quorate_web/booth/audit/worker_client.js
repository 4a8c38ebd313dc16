// @ts-check
/** Checking a record in a worker, so that the page stays responsive while 100,000 ballots are hashed. */

import { CodedError } from "../errors.js";
import { writeBallotFile } from "../voter/ballot_file.js";
import { checkRecord } from "./record.js";

/** @type {{createScriptURL: (url: string) => string} | undefined} */
let policy;

/** A page can make its policy only once. Use the one that it has. @param {typeof policy} own */
export const usePolicy = (own) => void (policy = own);

/**
 * Return what `checkRecord` returns.
 *
 * @param {Uint8Array} record
 * @param {{ballot: import("../voter/ballot_file.js").Ballot | null, number: number, shown?: string}} subject
 * @param {(part: number, step: string) => void} [progress]
 * @returns {Promise<import("./record.js").Verdict>}
 */
export async function checkInWorker(record, { ballot, number, shown }, progress) {
  const file = ballot && (await writeBallotFile(ballot));
  return runInWorker({ task: "ballot", record: record.slice(), file, number, shown }, progress).catch(async (error) => {
    if (error instanceof CodedError) throw error;
    // A worker's script comes only from this page's own server, which may be gone by now.
    return checkRecord(record, ballot, number, progress, shown);
  });
}

/**
 * Return what `checkRecord` (task "ballot") or `verifyElection` (task "election") returns.
 *
 * @param {{task: "ballot" | "election", record: Uint8Array, file?: Uint8Array | null, number?: number, shown?: string}} request
 *   `record` is transferred to the worker; `file` is the ballot file
 * @param {(part: number, step: string) => void} [progress]
 * @returns {Promise<any>}
 */
export function runInWorker(request, progress = () => {}) {
  const worker = new Worker(workerUrl(), { type: "module" });
  const result = new Promise((resolve, reject) => {
    worker.onmessage = ({ data }) => {
      if (data.result) resolve(data.result);
      else if (data.error) reject(new CodedError(data.error.code, data.error.details));
      else progress(data.part, data.step);
    };
    worker.onerror = (event) => reject(new Error(event.message || "the worker did not start"));
  });
  worker.postMessage(request, [request.record.buffer]);
  return result.finally(() => worker.terminate());
}

/** Return the worker's address. The trusted types policy `quorate` yields only this one. */
function workerUrl() {
  const url = new URL("./worker.bundle.js", import.meta.url).href;
  const types = /** @type {any} */ (globalThis).trustedTypes;
  policy ??= types?.createPolicy("quorate", { createScriptURL: () => url });
  return policy?.createScriptURL("") ?? url;
}
