// @ts-check
/** Reading and validating the ballot form. A sealed ballot cannot be corrected later. */

import { areScores, isAnswer, isCumulative, kindOf, maxScoreOf, sharesRanks, votesGiven, votesToSpread, votesUsed, yesVotes } from "../formats/questions.js";
import { splitAnswer, withWritten, withWrittenVotes } from "../formats/written_names.js";
import { complete, namedChoices, offered } from "./offer.js";
import { SOMEBODY_ELSE, typedNames, typedRows, writeInError } from "./write_ins.js";

/** @typedef {import("../formats/questions.js").Question} Question */
/** @typedef {{question: number, code: string, details: import("../ui/i18n.js").Values}} AnswerError */

/**
 * Return the answers to all questions, and their errors.
 *
 * @param {Question[]} questions
 * @param {FormData} filled the fields of question N, from 0, begin with `qN`
 * @param {number[][]} withdrawn for each question, the candidates that the form left out
 * @returns {{vote: unknown[], errors: AnswerError[]}}
 */
export function readVote(questions, filled, withdrawn) {
  /** @type {AnswerError[]} */
  const errors = [];
  const vote = questions.map((question, number) => {
    const answer = READERS[kindOf(question)](question, `q${number}`, filled);
    const shown = offered(question, withdrawn[number]);
    const code = question.write_ins && writeInError(shown, `q${number}`, filled);
    const error = code ? { code, details: {} } : errorOf(shown, answer);
    if (error) errors.push({ question: number, ...error });
    return complete(question, answer, withdrawn[number]);
  });
  return { vote, errors };
}

const READERS = {
  /** @param {Question} _ @param {string} field @param {FormData} filled */
  choosing(_, field, filled) {
    const ticked = filled.getAll(field).filter((value) => value !== "" && value !== SOMEBODY_ELSE);
    return withWritten(ticked.map(Number), typedNames(field, filled));
  },

  /** @param {Question} question @param {string} field @param {FormData} filled */
  ranking({ choices }, field, filled) {
    /** @type {number[][]} */
    const ranks = [];
    choices.forEach((_, choice) => {
      const rank = Number(filled.get(`${field}.${choice}`));
      if (rank) (ranks[rank - 1] ??= []).push(choice);
    });
    return ranks.filter(Boolean);
  },

  /** @param {Question} question @param {string} field @param {FormData} filled */
  scoring(question, field, filled) {
    const { choices } = question;
    if (isCumulative(question)) {
      const votes = choices.map((_, choice) => Number(filled.get(`${field}.${choice}`)));
      return withWrittenVotes(votes, typedRows(field, filled));
    }
    const scores = choices.map((_, choice) => {
      const score = filled.get(`${field}.${choice}`);
      return score === null || score === "" ? -1 : Number(score);
    });
    return scores.some((score) => score >= 0) ? scores : [];
  },
};

/**
 * @param {Question} question
 * @param {any[]} answer
 * @returns {Omit<AnswerError, "question"> | null}
 */
function errorOf(question, answer) {
  if (isAnswer(question, answer)) return null;
  const kind = kindOf(question);
  if (!answer.length) return { code: "answer-missing", details: {} };
  if (kind === "scoring" && !areScores(question, votesGiven(answer))) {
    return { code: "answer-score", details: { most: maxScoreOf(question) } };
  }
  if (isCumulative(question) && votesUsed(answer) > votesToSpread(question)) {
    return { code: "answer-votes", details: { used: votesUsed(answer), votes: votesToSpread(question) } };
  }
  if (question.max_yes && yesVotes(answer) > question.max_yes) {
    return { code: "answer-yes", details: { used: yesVotes(answer), max: question.max_yes } };
  }
  const shared =
    kind === "ranking" && !sharesRanks(question) && answer.find((rank) => rank.length > 1);
  if (shared)
    return {
      code: "answer-shared",
      details: { names: shared.map((/** @type {number} */ at) => question.choices[at]).join(", ") },
    };
  const named = namedChoices(question, answer).length + splitAnswer(answer).names.length;
  const { min, max } = question;
  return { code: min === max ? "answer-exactly" : "answer-between", details: { min, max, named } };
}
