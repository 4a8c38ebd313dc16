// @ts-check
/** The row `write-ins` of the audit log: "The review of write-ins" in the format's specification. */

import { countReviewed } from "../counting/write_ins.js";
import { equal, fromUtf8, isAscending, toBase64, utf8 } from "../formats/bytes.js";
import { fromJson, toJson } from "../formats/canonical_json.js";
import { anything, data, list, object, table, text } from "../formats/schema.js";
import * as messages from "../formats/signed_messages.js";
import { splitAnswer } from "../formats/written_names.js";
import { checking, Violation } from "./checks.js";
import { auditCertificates } from "./officers.js";
import { action } from "./outcome.js";

/** @typedef {import("./reader.js").RecordReader} RecordReader */
/** @typedef {{accepted: string[][], question: string, result: Record<string, any>}} QuestionReview */
/** The name that a voter's spelling counts for, or "" if it is invalid. @typedef {{spelling: string, name: string}} Decision */

const FILE = "actions.jsonl";
/** @type {import("../formats/schema.js").Schema<any>} */
const anyObject = (value, where) => table(anything)(value, where) && value;
const questionReview = object({ accepted: list(list(text(1 << 20), 2, 2)), question: text(256, 1), result: anyObject });
export const reviewFields = { questions: list(questionReview, 1, 100) };

/**
 * Return the results after a review, which is counted again. Report an invalid one, which changes none.
 *
 * @param {RecordReader} reader
 * @param {QuestionReview[]} review
 * @param {{profile: import("../counting/count.js").Profile, context: import("../counting/count.js").Context,
 *   result: Record<string, any>}[]} counts of all questions
 */
export async function applyReview(reader, review, counts) {
  const { e, questions } = reader.definition;
  const results = counts.map(({ result }) => result);
  /** @type {unknown[]} */
  const expected = [];
  for (const [index, question] of questions.entries()) {
    const { profile, context, result } = counts[index];
    if (!result.write_ins) continue;
    const accepted = review[expected.length]?.accepted ?? [];
    const isInOrder = isAscending(accepted.map(([spelling]) => utf8(spelling)));
    const nameBySpelling = new Map(accepted.map(([spelling, name]) => [spelling, name]));
    const recounted = isInOrder && (await countReviewed(question, profile, e, context, nameBySpelling));
    expected.push({ accepted, question: question.id, result: recounted ?? false });
    if (recounted) results[index] = recounted;
  }
  if (equal(toJson(expected), toJson(review))) return results;
  reader.report("write-ins-wrong");
  return counts.map(({ result }) => result);
}

/**
 * Return a record's review, or [] if it has none, for a check that does not audit the whole log.
 * The nodes sign this row only with the final attestation, so the officer's signature is checked.
 *
 * @param {RecordReader} reader
 * @returns {Promise<QuestionReview[]>}
 */
export async function findReview(reader) {
  const { cluster, e, questions } = reader.definition;
  if (!questions.some((question) => question.write_ins)) return [];
  try {
    for (const [index, written] of reader.rows(FILE).entries()) {
      const review = await checking("action-wrong", { file: FILE, row: index + 1 }, async (require) => {
        if (!fromUtf8(written).endsWith('"what":"write-ins"}')) return null;
        const row = action(fromJson(written), "row");
        if (row.object.election !== toBase64(e)) return null;
        const officers = await auditCertificates(reader);
        require(await officers.signed(row, await messages.action(cluster, row)));
        return object({ ...reviewFields, election: data() })(row.object, row.what).questions;
      });
      if (review) return review;
    }
  } catch (error) {
    if (!(error instanceof Violation)) throw error;
    reader.findings.push(error.finding);
  }
  return [];
}

/**
 * Return what a review has made of the names on a ballot.
 *
 * @param {QuestionReview[]} review
 * @param {import("../voter/ballot_file.js").Ballot} ballot
 * @returns {Decision[]}
 */
export function decisionsFor(review, { definition, vote }) {
  return review.flatMap(({ accepted, question }) => {
    const answer = vote[definition.questions.findIndex(({ id }) => id === question)];
    const spellings = Array.isArray(answer) ? splitAnswer(answer).names : [];
    return spellings.map((spelling) => ({ spelling, name: accepted.find((pair) => pair[0] === spelling)?.[1] ?? "" }));
  });
}
