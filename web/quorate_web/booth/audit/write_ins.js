// @ts-check
/** The row `write-ins` of the audit log: "The review of write-ins" in the format's specification. */

import { isResult } from "../counting/signed_result.js";
import { countReviewed } from "../counting/write_ins.js";
import { equal, fromUtf8, isAscending, toBase64, utf8 } from "../formats/bytes.js";
import { fromJson, toJson } from "../formats/canonical_json.js";
import { isCumulative, maxScoreOf } from "../formats/questions.js";
import { anything, data, list, object, table, text } from "../formats/schema.js";
import * as messages from "../formats/signed_messages.js";
import { sortNames, splitAnswer } from "../formats/written_names.js";
import { checking, Violation } from "./checks.js";
import { auditCertificates } from "./officers.js";
import { action } from "./outcome.js";
import { findUnlike } from "./resemblance.js";

/** @typedef {import("./reader.js").RecordReader} RecordReader */
/** @typedef {{accepted: string[][], question: string, result: Record<string, any>}} QuestionReview */
/**
 * `name`: whom the spelling counts for, or "" if it is invalid. `isUnlike`: it does not clearly resemble that name.
 *
 * @typedef {{spelling: string, name: string, isUnlike: boolean}} Reviewed
 */
/** A members' copy does not show the `votes`. @typedef {Reviewed & {votes: bigint | null}} Spelling */
/** A name on one ballot. `exceedsLimit`: with it, the ballot gives a person too many votes. @typedef {Reviewed & {exceedsLimit: boolean}} Decision */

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
 * Like `applyReview` and `listSpellings` without the votes: the review is taken as the officer signed
 * it, and only its accepted spellings are known.
 *
 * @param {RecordReader} reader
 * @param {QuestionReview[]} review
 * @param {Record<string, any>[]} signed the results of all questions, before the review
 */
export function takeReview(reader, review, signed) {
  const { questions } = reader.definition;
  const results = [...signed];
  /** @type {Spelling[][]} */
  const spellings = questions.map(() => []);
  for (const { accepted, question: id, result } of review) {
    const index = questions.findIndex((question) => question.id === id && question.write_ins);
    if (index < 0 || !isResult(questions[index], result, true)) {
      reader.report("write-ins-wrong");
      break;
    }
    const lookUp = lookUpIn(questions[index], accepted);
    results[index] = result;
    spellings[index] = accepted.map(([spelling]) => ({ ...lookUp(spelling), votes: null }));
  }
  return { results, spellings };
}

/**
 * Return whether the results rest on a review that neither this reader nor the nodes vouch for.
 * Each node recounts the review before it signs a confirmation, but not an annulment.
 *
 * @param {RecordReader} reader
 * @param {QuestionReview[]} review
 * @param {string} reached as in a `Verdict`
 */
export const isUnsigned = ({ isMembersCopy }, review, reached) => isMembersCopy && review.length > 0 && reached !== "final";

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
 * Return a function that says what a review has made of a spelling.
 *
 * @param {import("../formats/questions.js").Question} question
 * @param {string[][]} accepted
 * @returns {(spelling: string) => Reviewed}
 */
function lookUpIn(question, accepted) {
  const nameBySpelling = new Map(accepted.map(([spelling, name]) => [spelling, name]));
  const unlike = findUnlike(question.choices, nameBySpelling);
  return (spelling) => ({ spelling, name: nameBySpelling.get(spelling) ?? "", isUnlike: unlike.has(spelling) });
}

/**
 * Return a reviewed question's spellings, those with the most votes first; [] for any other question.
 *
 * @param {QuestionReview[]} review
 * @param {import("../formats/questions.js").Question} question
 * @param {import("../counting/count.js").Profile} profile
 * @returns {Spelling[]}
 */
export function listSpellings(review, question, profile) {
  const entry = review.find((reviewed) => reviewed.question === question.id);
  if (!entry) return [];
  /** @type {Map<string, bigint>} */
  const totals = new Map();
  for (const { answer, weight } of profile) {
    if (!Array.isArray(answer)) continue; // it is spoilt
    const { names, votes } = splitAnswer(answer);
    for (const [index, name] of names.entries()) totals.set(name, (totals.get(name) ?? 0n) + BigInt(votes[index]) * weight);
  }
  const lookUp = lookUpIn(question, entry.accepted);
  const spellings = sortNames([...totals.keys()]).map((spelling) => ({ ...lookUp(spelling), votes: totals.get(spelling) ?? 0n }));
  return spellings.sort((a, b) => Number(b.votes - a.votes));
}

/**
 * Return what a review has made of the names on a ballot.
 *
 * @param {QuestionReview[]} review
 * @param {import("../voter/ballot_file.js").Ballot} ballot
 * @returns {Decision[]}
 */
export function decisionsFor(review, { definition, vote }) {
  return review.flatMap(({ accepted, question: id }) => {
    const index = definition.questions.findIndex((question) => question.id === id);
    const answer = vote[index];
    return Array.isArray(answer) ? decisionsIn(definition.questions[index], answer, accepted) : [];
  });
}

/** @param {import("../formats/questions.js").Question} question @param {any[]} answer @param {string[][]} accepted */
function decisionsIn(question, answer, accepted) {
  const { chosen, names, votes } = splitAnswer(answer);
  if (!names.length) return [];
  const mostVotes = isCumulative(question) ? maxScoreOf(question) : 1;
  const listedVotes = (/** @type {number} */ choice) => (isCumulative(question) ? chosen[choice] : Number(chosen.includes(choice)));
  const votesByName = new Map(question.choices.map((name, choice) => [name, listedVotes(choice)]));
  return names.map(lookUpIn(question, accepted)).map((reviewed, index) => {
    const total = (votesByName.get(reviewed.name) ?? 0) + votes[index];
    votesByName.set(reviewed.name, total);
    return { ...reviewed, exceedsLimit: reviewed.name !== "" && total > mostVotes };
  });
}
