// @ts-check
/** The outcome and the final attestation, as a majority of the nodes signed them. */

import { digest } from "../crypto/encoding.js";
import { equal, toBase64 } from "../formats/bytes.js";
import { toJson } from "../formats/canonical_json.js";
import { anything, data, integer, list, object, text } from "../formats/schema.js";
import { signedBy } from "../formats/signatures.js";
import * as messages from "../formats/signed_messages.js";
import { head } from "./reader.js";

/** Reads a row of the audit log. */
export const action = object(
  { at: integer(), by: data(), id: data(), object: anything, signature: data(), what: text(64) },
  { officer: text(256, 1) },
);
/**
 * With its own bytes, to find it by.
 *
 * @type {import("../formats/schema.js").Schema<ReturnType<typeof action> & {written: Uint8Array}>}
 */
const writtenAction = (value, where) => ({ ...action(value, where), written: toJson(value) });
const attested = object({ act: writtenAction, nodes: signedBy("node") });
const counted = {
  actions: head,
  duplicates: list(text(32)),
  invalid: list(data()),
  questions: list(anything),
  step: data(32),
  withheld: list(integer(1)),
};
const headcount = object({ voters: integer(), weight: integer() });
/** @param {number} version of the definition */
const outcome = (version) =>
  object(version < 3 ? counted : { ...counted, electorate: headcount, voted: headcount });

/**
 * Return the outcome of these lists, or null if there is no valid one. Once a majority has signed it
 * and an officer has published it, `act` is that officer's row.
 *
 * @param {import("./reader.js").RecordReader} reader
 * @param {Uint8Array} step the hash of the last one
 */
export async function readOutcome(reader, step) {
  const { definition, files } = reader;
  const [file, signatures] = ["outcome.json", "outcome-signatures.json"];
  if (!files.has(file) && !files.has(signatures)) return null;
  reader.beginStep("outcome");
  const parsed = reader.json(file, outcome(definition.version));
  if (!parsed) return null;
  const rows = reader.rows("actions.jsonl");
  if (!equal(parsed.step, step)) {
    reader.report("file-other", { file });
    return null;
  }
  // Without the votes, only the signatures vouch for an outcome.
  if (!files.has(signatures) && !reader.isMembersCopy) return { ...parsed, act: null };
  const signed = reader.json(signatures, attested);
  if (!signed) return null;
  const { act, nodes } = signed;
  const hash = await digest(files.get(file));
  const signers = await reader.majority(signatures, nodes, messages.outcome(definition.e, hash));
  const isWhole = await reader.matchesPrefix("actions.jsonl", rows, parsed.actions);
  const isPublished = act.what === "outcome" && act.object.hash === toBase64(hash) && indexOfAction(act, rows) >= 0;
  if (!isPublished) reader.report("act-other", { file: signatures });
  return signers && isWhole && isPublished ? { ...parsed, act } : null;
}

/**
 * Return the election's final attestation, if a majority signed it. It may be annulled at any time.
 *
 * @param {import("./reader.js").RecordReader} reader
 * @returns {Promise<"final" | "annulled" | null>}
 */
export async function readFinalAttestation(reader) {
  const file = "final.json";
  if (!reader.files.has(file)) return null;
  reader.beginStep("final");
  const parsed = reader.json(file, attested);
  if (!parsed) return null;
  const rows = reader.rows("actions.jsonl");
  const place = indexOfAction(parsed.act, rows);
  const isLast = parsed.act.what === "confirm" || parsed.act.what === "annul";
  if (place < 0 || !isLast || parsed.act.object.election !== toBase64(reader.definition.e)) {
    reader.report("act-other", { file });
    return null;
  }
  if (rows.length > place + 1) reader.report("file-other", { file: "actions.jsonl" });
  const actions = { count: place + 1, root: await reader.root(rows.slice(0, place + 1)) };
  const message = messages.final(reader.definition.e, actions);
  if (!(await reader.majority(file, parsed.nodes, message))) return null;
  return parsed.act.what === "annul" ? "annulled" : "final";
}

/**
 * Return the place of an act in the audit log, from 0; -1 if it is not there.
 *
 * @param {{written: Uint8Array}} action
 * @param {Uint8Array[]} rows
 */
const indexOfAction = ({ written }, rows) => rows.findIndex((row) => equal(row, written));
