// @ts-check
/** A vote in words, in the voter's order. */

import { isCumulative, isYesOrNo, kindOf, lowestNamingScore, votesToSpread, votesUsed } from "../formats/questions.js";
import { splitAnswer } from "../formats/written_names.js";
import { make, verbatim } from "../ui/dom.js";
import { _, live, localized, withName } from "../ui/i18n.js";
import { namedChoices, withdrawnFrom } from "./offer.js";
import { choiceName, gradeName } from "./rules.js";

/** @typedef {import("../formats/questions.js").Question} Question */

/**
 * Return a vote as people read it.
 *
 * @param {Question[]} questions
 * @param {unknown[]} vote
 * @param {Record<string, number[]>} [withdrawn] by question id
 */
export const voteSummary = (questions, vote, withdrawn) =>
  make(
    "div",
    {},
    questions.map((question, number) =>
      answerSummary(question, /** @type {any[]} */ (vote[number]), number, questions.length, withdrawn),
    ),
  );

/**
 * @param {Question} question
 * @param {any[]} answer
 * @param {number} number
 * @param {number} count
 * @param {Record<string, number[]>} [withdrawn]
 */
function answerSummary(question, answer, number, count, withdrawn) {
  const id = `answer-${number}`;
  const heading = make(
    "h2",
    { id, dir: "auto" },
    count > 1 ? `${number + 1}. ${question.text}` : question.text,
  );
  const named = namedChoices(question, answer);
  const gone = withdrawnFrom(question, withdrawn);
  const skipped = [...question.choices.keys()].filter((at) => !named.includes(at) && !gone.includes(at));
  const abstains = isYesOrNo(question) && kindOf(question) === "scoring";
  const shown = abstains ? answer.map((score, at) => (skipped.includes(at) ? ABSTAIN : score)) : answer;
  const lines = answer.length
    ? SHOWN[kindOf(question)](question, shown)
    : make("p", { class: "blank" }, localized("review.blank"));
  const left = answer.length && kindOf(question) !== "choosing" && !abstains && !isCumulative(question) ? skipped.length : 0;
  const warning = (/** @type {{name: string}} */ values) =>
    _("%(name)s has withdrawn. Your ballot is counted without them.", values);
  const news = (/** @type {{name: string}} */ values) => _("%(name)s has withdrawn and cannot be chosen.", values);
  const listed = (/** @type {{name: string}} */ values) => _("%(name)s is already on the ballot.", values);
  const written = question.write_ins ? listedAmongWritten(question, answer) : [];
  const meant = [...named, ...written];
  return make(
    "section",
    { class: "answer chosen", "aria-labelledby": id },
    heading,
    lines,
    gone.map((at) =>
      make("p", { class: meant.includes(at) ? "flaw" : "withdrawn" }, withName(meant.includes(at) ? warning : news, () => question.choices[at])),
    ),
    written.filter((at) => !gone.includes(at)).map((at) => make("p", { class: "hint" }, withName(listed, () => question.choices[at]))),
    left > 0 && make("p", { class: "hint" }, localized("review.left", { count: left })),
    isCumulative(question) && answer.length > 0 && unusedVotes(question, answer),
  );
}

/** Return the listed choices whose names the voter has written. @param {Question} question @param {any[]} answer */
function listedAmongWritten(question, answer) {
  const written = splitAnswer(answer).names.map((name) => name.toLowerCase());
  return [...question.choices.keys()].filter((choice) => written.includes(question.choices[choice].toLowerCase()));
}

/** @param {Question} question @param {number[]} answer */
function unusedVotes(question, answer) {
  const votes = votesToSpread(question);
  const left = votes - votesUsed(answer);
  return left > 0 && make("p", { class: "hint" }, live(() => _("Unused votes: %(left)s of %(votes)s", { left, votes })));
}

const ABSTAIN = 1; // the middle one of the grades No, Abstain and Yes

/** @param {Question} question @param {number} choice */
const nameOf = (question, choice) => verbatim("bdi", live(() => choiceName(question, choice)));

/** @param {string} name */
const writtenName = (name) => [verbatim("bdi", name), " ", make("span", { class: "mark" }, live(() => _("written in")))];

/** @type {Record<string, (question: Question, answer: any[]) => Node>} */
const SHOWN = {
  choosing: (question, answer) =>
    make(
      "ul",
      {},
      answer.map((entry) => make("li", {}, typeof entry === "string" ? writtenName(entry) : nameOf(question, entry))),
    ),
  ranking: (question, answer) =>
    make(
      "ol",
      {},
      answer.map((rank) =>
        make(
          "li",
          {},
          rank.flatMap((/** @type {number} */ choice, /** @type {number} */ at) => [
            at ? " = " : "",
            nameOf(question, choice),
          ]),
        ),
      ),
    ),
  scoring: (question, answer) => {
    const { chosen, names, votes } = splitAnswer(answer);
    const listed = chosen.map((score, choice) => ({ label: [nameOf(question, choice)], score }));
    const written = names.map((name, index) => ({ label: writtenName(name), score: votes[index] }));
    const scored = [...listed, ...written].filter(({ score }) => score >= lowestNamingScore(question));
    scored.sort((left, right) => right.score - left.score);
    return make(
      "ul",
      {},
      scored.map(({ label, score }) =>
        make(
          "li",
          {},
          label,
          live(() => `${_(":")} `),
          make("strong", {}, verbatim("bdi", live(() => gradeName(question, score)))),
        ),
      ),
    );
  },
};
