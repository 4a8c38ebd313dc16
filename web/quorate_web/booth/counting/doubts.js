// @ts-check
/**
 * Whether write-ins, or withheld, uncounted, missing or disputed ballots could change a question's outcome, as in
 * `quorate_counting.doubts`. A test compares the two.
 */

import { isCumulative, maxScoreOf } from "../formats/questions.js";
import { couldAddUp, couldTurn } from "./margins.js";
import { sum } from "./seats.js";

/** @typedef {import("../formats/questions.js").Question} Question */
/** @typedef {import("./count.js").Headcount} Headcount */
/** @typedef {import("./margins.js").Result} Result */
/**
 * `papers`: the marks without a ballot. `disputedMarks`: how many of the disputes are about marks.
 *
 * @typedef {{withheld: Headcount, papers: Headcount, isPaperDone: boolean, disputed: Headcount, disputedMarks: bigint}} Doubts
 */
/**
 * `undecided`: the ballots that leave the question without a decision. `papers` and `disputed`: whether
 * those could have changed the outcome, or null if the totals do not tell. `voided`: whether the votes that a
 * review has voided could have.
 *
 * @typedef {{undecided: "" | "withheld" | "write-ins" | "uncounted", papers: boolean | null, disputed: boolean | null, voided: boolean}} Assessment
 */

/** @param {bigint} a @param {bigint} b */
const smaller = (a, b) => (a < b ? a : b);

/** Return the votes of the answers whose written names count for nobody yet. @param {Result} result */
export const unreviewedVotes = ({ write_ins }) => (write_ins && !write_ins.moved ? BigInt(write_ins.answers) : 0n);

/** Return the most votes that a review could give to one choice. @param {Question} question @param {Result} result */
function mostWritten(question, result) {
  const unreviewed = unreviewedVotes(result);
  if (!unreviewed || !isCumulative(question)) return unreviewed;
  return smaller(BigInt(result.write_ins.votes), unreviewed * BigInt(maxScoreOf(question)));
}

/** Return whether the votes that a review has voided could change the outcome. @param {Question} question @param {Result} result */
async function couldVoidedChange(question, result) {
  const { answers, moved, votes } = result.write_ins ?? {};
  if (!moved || result.decision === "no-quorum") return false;
  const voided = BigInt(votes) - sum(moved.map(BigInt));
  if (!voided) return false;
  const none = { void: 0n, absent: 0n, written: 0n };
  const further = isCumulative(question)
    ? { ...none, written: smaller(voided, BigInt(answers) * BigInt(maxScoreOf(question))) }
    : { ...none, void: smaller(voided, BigInt(answers)) };
  return (await couldAddUp(question, result, further, none)) !== false;
}

/**
 * Return what an election's doubts mean for one question.
 *
 * @param {Question} question
 * @param {Result} result
 * @param {Doubts} doubts
 * @returns {Promise<Assessment>}
 */
export async function assess(question, result, { disputed, disputedMarks, isPaperDone, papers, withheld }) {
  const votesOf = (/** @type {Headcount} */ { voters, weight }) => (question.weighted === false ? voters : weight);
  const heads = smaller(BigInt(result.heads?.void ?? 0), withheld.voters);
  const nobody = { voters: 0n, weight: 0n };
  const written = unreviewedVotes(result);
  const couldChange = (/** @type {Headcount} */ absent) =>
    couldAddUp(question, result, { void: votesOf(withheld), absent: votesOf(absent), written: mostWritten(question, result) }, { void: heads, absent: absent.voters });
  const hasQuorumWith = (/** @type {Headcount} */ { voters, weight }) =>
    [[result.quorum.heads, voters], [result.quorum.weight, weight]].every(([check, more]) => !check || BigInt(check.voted) + more >= BigInt(check.needed));
  const [lacksQuorum, countsBallots] = [result.decision === "no-quorum", Boolean(question.quorum && !question.quorum.counts)];

  /** @type {Assessment} */
  const found = { undecided: "", papers: false, disputed: false, voided: await couldVoidedChange(question, result) };
  const onlyWritten = { void: 0n, absent: 0n, written: mostWritten(question, result) };
  if (written && !lacksQuorum && (await couldAddUp(question, result, onlyWritten, { void: 0n, absent: 0n }))) {
    [found.undecided, found.papers] = ["write-ins", null];
  } else if (withheld.voters && !lacksQuorum && (!["motion", "plurality"].includes(question.method) || (await couldChange(nobody)))) {
    [found.undecided, found.papers] = ["withheld", null];
  } else if (papers.voters) {
    found.papers = lacksQuorum ? countsBallots && hasQuorumWith(papers) : await couldChange(papers);
    if (!isPaperDone && found.papers !== false) [found.undecided, found.papers] = ["uncounted", true];
  }

  if (!disputed.voters) return found;
  if (lacksQuorum && !found.undecided) {
    const kept = { voters: smaller(papers.voters, disputedMarks), weight: smaller(papers.weight, disputed.weight) };
    return { ...found, disputed: countsBallots && disputedMarks > 0n && hasQuorumWith(kept) };
  }
  if (countsBallots && !lacksQuorum && !hasQuorumWith({ voters: -disputed.voters, weight: -disputed.weight })) return { ...found, disputed: true };
  if (found.undecided) return { ...found, disputed: null };
  const uncounted = isPaperDone ? nobody : papers;
  const votes = votesOf(disputed) + votesOf(withheld) + votesOf(uncounted) + written;
  return { ...found, disputed: couldTurn(question, result, votes, disputed.voters + heads + uncounted.voters) };
}
