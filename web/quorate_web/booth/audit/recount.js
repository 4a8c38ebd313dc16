// @ts-check
/**
 * Counting the last trustee's lists again, as `quorate_record.formats.tally` does.
 *
 * A members' copy has no votes. Its totals are taken as signed, and the rest of its outcome is checked.
 */

import { count, toJsonValues } from "../counting/count.js";
import { SPOILT } from "../counting/lot.js";
import { sum } from "../counting/seats.js";
import { isResult } from "../counting/signed_result.js";
import { merkleLeaf } from "../crypto/merkle.js";
import { CodedError } from "../errors.js";
import { equal, toBase64 } from "../formats/bytes.js";
import { fromJson, toJson } from "../formats/canonical_json.js";
import { isAnswer } from "../formats/questions.js";
import { applyReview, findReview, listSpellings, takeReview } from "./write_ins.js";

const SPACE = 0x20;

/**
 * Compare the published outcome with the rest of the record, and report each difference.
 *
 * @param {import("./reader.js").RecordReader} reader
 * @param {import("./election.js").Audited} audited with an outcome
 * @param {import("../counting/count.js").Headcount} electorate
 * @returns {Promise<{results: Record<string, any>[], spellings: import("./write_ins.js").Spelling[][]}>} by question, after any review of write-ins
 */
export async function auditOutcome(reader, { board, history, lists, outcome }, electorate) {
  const { e, meeting, questions, version } = reader.definition;
  const published = reader.json("outcome.json", (value) => /** @type {any} */ (value));
  const lastLists = lists[lists.length - 1];
  const { votes, ...ofVotes } = readVotes(reader.definition, lastLists);
  const presence = meeting && presenceOf(meeting);
  const [entitled, voted] = [presence?.voting ?? electorate, headcount(board.rows)];
  const withheld = [...new Set(board.rows.map(({ weight }) => weight))].filter((weight) => !board.weights.includes(weight));
  const facts = { ...(!reader.isMembersCopy && ofVotes), withheld: withheld.sort((a, b) => a - b), ...(version >= 3 && { electorate: entitled, voted }) };
  const isSame = (/** @type {unknown} */ own, /** @type {unknown} */ other) => equal(toJson(own), toJson(other ?? ""));
  for (const [part, own] of Object.entries(toJsonValues(facts))) {
    if (!isSame(own, published[part])) reader.report("outcome-wrong", { part });
  }
  if (published.questions.length !== questions.length) reader.report("outcome-wrong", { part: "questions" });
  if (reader.isMembersCopy) return takeOutcome(reader, outcome, history, lastLists);

  const counts = [];
  for (const [at, question] of questions.entries()) {
    const isWeighted = question.weighted !== false;
    const profile = profileOf(votes, at, isWeighted);
    const missing = (isWeighted ? voted.weight : voted.voters) - sum(profile.map(({ weight }) => weight));
    const withdrawn = history.withdrawn.get(question.id) ?? [];
    const context = { entitled, presence, voted, withdrawn, invalid: missing > 0n ? missing : 0n };
    const byHeads = question.heads_majority && { heads: profileOf(votes, at, false), invalidHeads: voted.voters - BigInt(votes.length) };
    const result = await count(question, profile, e, { ...context, ...byHeads });
    if (!isSame(result, published.questions[at])) reader.report("count-wrong", { question: question.text });
    if (history.castingVotes.has(question.id) && result.decision !== "tied") reader.report("casting-vote-wrong", { question: question.text });
    counts.push({ profile, context, result });
  }
  const results = history.review.length ? await applyReview(reader, history.review, counts) : counts.map(({ result }) => result);
  const spellings = counts.map(({ profile }, index) => listSpellings(history.review, questions[index], profile));
  return { results, spellings };
}

/**
 * Return the signed results of a members' copy, and report what is wrong with them without the votes.
 *
 * @param {import("./reader.js").RecordReader} reader
 * @param {{invalid: Uint8Array[], questions: Record<string, any>[]}} outcome
 * @param {Pick<import("./actions.js").History, "castingVotes" | "review">} history
 * @param {import("./layers.js").List[]} lastLists
 */
async function takeOutcome(reader, outcome, history, lastLists) {
  const { definition } = reader;
  if (!(await areInvalidBallots(definition, outcome.invalid, lastLists))) reader.report("outcome-wrong", { part: "invalid" });
  for (const [index, question] of definition.questions.entries()) {
    const result = outcome.questions[index];
    if (!isResult(question, result)) reader.report("outcome-wrong", { part: `questions[${index}]` });
    else if (history.castingVotes.has(question.id) && result.decision !== "tied") reader.report("casting-vote-wrong", { question: question.text });
  }
  return takeReview(reader, history.review, outcome.questions);
}

/**
 * Return whether each entry is invalid, and has a leaf in the last lists of a members' copy.
 *
 * @param {import("../formats/definition.js").Definition} definition
 * @param {Uint8Array[]} entries
 * @param {import("./layers.js").List[]} lastLists
 */
async function areInvalidBallots(definition, entries, lastLists) {
  if (!entries.length) return true;
  const published = new Set(lastLists.flatMap(({ leaves = [] }) => leaves.map(toBase64)));
  const claimed = await Promise.all(entries.map(merkleLeaf));
  return claimed.every((leaf) => published.has(toBase64(leaf))) && !entries.some((entry) => readPlaintext(definition, entry));
}

/**
 * Check the signed outcome with `auditOutcome`, and that a page shows that outcome.
 * Return the review of write-ins, which is checked likewise, or [] if there is none.
 * The electorate and the withdrawals are taken as the nodes signed them: the audit checks those.
 *
 * @param {import("./reader.js").RecordReader} reader
 * @param {import("./election.js").Steps} steps with an outcome
 * @param {string} [shown] the result's JSON, as in `GetResultsResponse`, with any reviewed results in `write_ins`
 */
export async function checkCount(reader, { board, lists, outcome, reached }, shown) {
  const { e, questions } = reader.definition;
  const { electorate = { voters: 0, weight: 0 }, voted } = outcome;
  const withdrawn = new Map(questions.map(({ id }, at) => [id, outcome.questions[at]?.withdrawn]));
  const entitled = { voters: BigInt(electorate.voters), weight: BigInt(electorate.weight) };
  const review = await findReview(reader);
  await auditOutcome(reader, { board, lists, outcome, history: { withdrawn, castingVotes: new Map(), review } }, entitled);
  if (shown === undefined) return review;
  const page = JSON.parse(shown);
  // A result that uses no weights states heads in their place.
  const turnouts = ["weight", "voters"].map((unit) => [electorate.voters, electorate[unit], voted?.[unit]].join());
  const isTurnout = !page.electorate || !voted || turnouts.includes([page.electorate.voters, page.electorate.weight, page.voted_weight].join());
  const isCount = equal(toJson([page.definition, page.questions, page.voted]), toJson([toBase64(e), outcome.questions, board.rows.length]));
  if (!isCount || !isTurnout) reader.report(falseResultCode(reader));
  if (page.write_ins && !reader.findings.length) {
    // The record may come from a server that is behind the page's. That is no alarm, and no success.
    if (!review.length && reached === "outcome") throw new CodedError("record-unreadable");
    const reviewed = Object.fromEntries(review.map(({ question, result }) => [question, result]));
    if (!equal(toJson(page.write_ins), toJson(reviewed))) reader.report(falseResultCode(reader));
  }
  return review;
}

/** Return the finding for a page that shows another result than the record. @param {{isMembersCopy: boolean}} copy */
export const falseResultCode = ({ isMembersCopy }) => (isMembersCopy ? "result-not-signed" : "result-other");

/** @param {import("../formats/meeting.js").Meeting} meeting @returns {import("../counting/count.js").Presence} */
const presenceOf = ({ entitled }) =>
  /** @type {any} */ (
    Object.fromEntries(Object.entries(entitled.presence).map(([name, [voters, weight]]) => [name, { voters: BigInt(voters), weight: BigInt(weight) }]))
  );

/** @param {{weight: number}[]} voters */
export const headcount = (voters) => ({ voters: BigInt(voters.length), weight: sum(voters.map(({ weight }) => BigInt(weight))) });

/**
 * Return the valid votes, the invalid ballots, and the trackers that occur more than once.
 *
 * @param {import("../formats/definition.js").Definition} definition
 * @param {import("./layers.js").List[]} lists the last trustee's
 */
function readVotes(definition, lists) {
  const [votes, invalid] = [[], []];
  const [trackers, duplicates] = [new Set(), new Set()];
  for (const { weight, entries } of lists) {
    for (const entry of entries) {
      const ballot = readPlaintext(definition, entry);
      if (!ballot) {
        invalid.push(toBase64(entry));
        continue;
      }
      (trackers.has(ballot.tracker) ? duplicates : trackers).add(ballot.tracker);
      votes.push({ answers: ballot.vote, weight: BigInt(weight) });
    }
  }
  return { votes, invalid, duplicates: [...duplicates].sort() };
}

/**
 * Return a decrypted ballot, or null if it is invalid.
 *
 * @param {import("../formats/definition.js").Definition} definition
 * @param {Uint8Array} padded
 * @returns {{tracker: string, vote: any[][]} | null}
 */
function readPlaintext({ paper, questions }, padded) {
  let ballot;
  try {
    ballot = /** @type {any} */ (fromJson(padded.subarray(0, padded.findLastIndex((byte) => byte !== SPACE) + 1)));
  } catch (error) {
    if (error instanceof CodedError) return null;
    throw error;
  }
  const { tracker, vote } = ballot;
  const isBallot = Object.keys(ballot).length === 2 && typeof tracker === "string" && /^[A-Z2-7]{32}$/.test(tracker);
  const hasAnswers = Array.isArray(vote) && vote.length === questions.length;
  return isBallot && hasAnswers && questions.every((question, at) => (paper && vote[at] === SPOILT) || isAnswer(question, vote[at])) ? ballot : null;
}

/**
 * @param {{answers: any[][], weight: bigint}[]} votes
 * @param {number} question its index
 * @param {boolean} isWeighted
 * @returns {import("../counting/count.js").Profile}
 */
function profileOf(votes, question, isWeighted) {
  const profile = new Map();
  for (const { answers, weight } of votes) {
    const key = JSON.stringify(answers[question]);
    profile.set(key, { answer: answers[question], weight: (profile.get(key)?.weight ?? 0n) + (isWeighted ? weight : 1n) });
  }
  return [...profile.values()];
}
