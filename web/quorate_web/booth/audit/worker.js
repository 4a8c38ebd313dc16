// @ts-check
/** The worker that checks a record: see `worker_client.js`. */

import { CodedError } from "../errors.js";
import { readBallotFile } from "../voter/ballot_file.js";
import { verifyElection } from "./election.js";
import { checkRecord } from "./record.js";

self.onmessage = async ({ data: { task, record, file, number, shown } }) => {
  const progress = (/** @type {number} */ part, /** @type {string} */ step) => self.postMessage({ part, step });
  try {
    const ballot = file ? await readBallotFile(file) : null;
    const result = await (task === "election" ? verifyElection(record, progress) : checkRecord(record, ballot, number, progress, shown));
    self.postMessage({ result });
  } catch (error) {
    if (error instanceof CodedError) self.postMessage({ error: { code: error.code, details: error.details } });
    else self.reportError(error); // the page's `onerror` gets it
  }
};
