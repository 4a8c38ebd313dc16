// @ts-check
/** A record must pass the booth's audit before a key touches it. Its first finding is the refusal. */

import { auditElection } from "../../booth/audit/election.js";
import { equal } from "../../booth/formats/bytes.js";
import { ensure, parsed, Refusal } from "../refusal.js";

/**
 * `turn` is the next layer: 0 before the board, n + 1 after the last. `isOver`: the nodes have signed the end.
 *
 * @typedef {import("../../booth/audit/election.js").Audited & {turn: number, isOver: boolean}} Audited
 */

/** The refusal for a finding, by its code or else by the first word of its file. @type {Record<string, string>} */
const REFUSALS = {
  "ballot-invalid": "ballots",
  "ballots-lost": "authorization",
  "file-missing": "archive",
  "file-stray": "archive",
  "opening-forbidden": "authorization",
  electorate: "roll",
  final: "actions",
  layer: "layers",
  record: "archive",
  terms: "definition",
};

/**
 * Audit a record of the accepted election. Throws Refusal.
 *
 * @param {Uint8Array} archive
 * @param {import("../../booth/formats/definition.js").Definition} accepted
 * @returns {Promise<Audited>}
 */
export async function auditRecord(archive, accepted) {
  const { audited, definition, findings, reached } = await parsed("archive", () => auditElection(archive), { where: "record.json" });
  ensure(equal(definition.written, accepted.written), "other-election");
  if (!audited) throw refusalFor(findings[0]);
  ensure(audited.accepts, "archive", { where: "announcement.json" });
  return { ...audited, turn: audited.steps.length, isOver: reached === "final" || reached === "annulled" };
}

/** @param {import("../../booth/audit/reader.js").Finding} finding */
function refusalFor({ code, details: { file = "outcome.json", row } }) {
  const [part] = String(file).split(/[.-]/);
  return new Refusal(REFUSALS[code] ?? REFUSALS[part] ?? part, { where: row ? `${file}:${row}` : file });
}
