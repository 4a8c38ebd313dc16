// @ts-check
/** Questions as parts of a form; `answers.js` reads them. */

import { candidatesOf, hasLists, isCumulative, isMotion, isYesOrNo, kindOf, maxScoreOf, sharesRanks, transfersSurplus } from "../formats/questions.js";
import { rankByButtons } from "../ranking.js";
import { make, verbatim } from "../ui/dom.js";
import { _, live, localized, onLanguageChange, translate, withName } from "../ui/i18n.js";
import { prose, withLinks } from "../ui/markdown.js";
import { cumulativeFields, cumulativeInstructions, limitsYes, withYesLimit } from "./budget.js";
import { candidate } from "./candidate.js";
import { offered } from "./offer.js";
import { describeRules, gradeName } from "./rules.js";
import { SOMEBODY_ELSE, writeInFields } from "./write_ins.js";

/** @typedef {import("../formats/questions.js").Question} Question */
/** @typedef {ReturnType<typeof candidate> & {choice: number}} Row */

/**
 * Return a question.
 *
 * @param {Question} defined
 * @param {number} number from 0
 * @param {number} count of all questions
 * @param {{order: number[], withdrawn: number[], files: import("../api/attachments.js").Files,
 *   restore: () => void}} offer `restore` shows the question again with all candidates
 * @param {{weight_unit?: string, classes?: unknown[]}} [definition]
 */
export function questionFieldset(defined, number, count, { order, withdrawn, files, restore }, { weight_unit = "", classes = [] } = {}) {
  const question = offered(defined, withdrawn);
  const rows = order
    .filter((choice) => !withdrawn.includes(choice))
    .map((choice) => ({ choice, ...candidate(question, choice, files) }));
  const how = live(() => [...instructions(question, withdrawn.length)].join(" "));
  return make(
    "fieldset",
    { class: "question", id: `question-${number}`, tabindex: -1, "aria-describedby": `how-${number}` },
    make("legend", {}, make("h2", { dir: "auto" }, count > 1 && `${number + 1}. `, withLinks(question.text))),
    question.description && prose(question.description),
    make("p", { class: "hint", id: `how-${number}` }, how),
    withdrawn.length > 0 && withdrawals(question, withdrawn, restore),
    controls(question, `q${number}`, rows, classes.length > 1),
    rules(question, weight_unit),
  );
}

/** Return the rules, folded unless they set a hurdle of their own. @param {Question} question @param {string} weightUnit */
function rules(question, weightUnit) {
  const count = describeRules(question).length;
  const some = (/** @type {number} */ from, to = count) =>
    live(() => describeRules(question, weightUnit).slice(from, to).join(" "));
  const hasHurdle = question.majority || question.none_of_the_above || question.default_option || question.threshold;
  if (question.heads_majority || (hasHurdle && count <= 2)) return make("p", { class: "rules" }, some(0));
  const summary = make("summary", {}, hasHurdle ? some(0, 1) : live(() => _("Rules")));
  return count > 0 && make("details", { class: "rules" }, summary, make("p", {}, some(hasHurdle ? 1 : 0)));
}

/** @param {Question} question @param {number[]} withdrawn @param {() => void} restore */
function withdrawals({ choices }, withdrawn, restore) {
  const notice = (/** @type {{name: string}} */ values) =>
    _("%(name)s has withdrawn and cannot be chosen.", values);
  return make(
    "div",
    { class: "withdrawn" },
    withdrawn.map((choice) => make("p", {}, withName(notice, () => choices[choice]))),
    make(
      "details",
      {},
      make("summary", {}, localized("withdrawn.doubt")),
      make("p", {}, localized("withdrawn.unverified")),
      make("button", { type: "button", class: "plain", onclick: restore }, localized("withdrawn.restore")),
    ),
  );
}

/** Beside a motion's Abstain, a blank answer adds nothing. @param {Question} question */
const offersBlank = (question) =>
  question.blank !== false && !(isMotion(question) && question.choices.length > 2);

/** Yield the sentences that explain how to answer. @param {Question} question @param {number} withdrawn */
function* instructions(question, withdrawn) {
  const { min, max, seats = 1 } = question;
  const isUpTo = kindOf(question) === "choosing" && min === 1;
  if (isMotion(question)) return;
  if (!candidatesOf(question).length) yield _("Nobody was nominated, so you write the name yourself.");
  if (seats > 1 && hasLists(question)) {
    yield _("The lists share %(seats)s seats in proportion to their votes.", { seats });
  } else if (seats > 1) {
    if (!isUpTo || max !== seats) yield _("There are %(seats)s seats.", { seats });
    if (!question.write_ins && candidatesOf(question).length - withdrawn < seats) {
      yield _("There are fewer candidates, so not every seat will be filled.");
    }
  }
  const howToAnswer = isCumulative(question) ? cumulativeInstructions : INSTRUCTIONS[kindOf(question)];
  yield* howToAnswer(question, question.choices.length - withdrawn);
  if (offersBlank(question) && !isUpTo) yield translate("how.blank");
}

/** @type {Record<string, (question: Question, choices: number) => Iterable<string>>} */
const INSTRUCTIONS = {
  *choosing(question) {
    const { min, max } = question;
    if (hasLists(question)) yield _("Choose one list.");
    else if (max === 1) yield translate("how.one");
    else if (min === max) yield translate("how.exactly", { max });
    else yield min === 1 ? translate("how.up-to", { max }) : translate("how.between", { min, max });
    if (question.write_ins && max > 1) yield _("A name that you write counts as one choice.");
  },

  *ranking(question, choices) {
    const { min, max } = question;
    // With equal ranks each choice gets a number. Otherwise buttons move the choices.
    yield* sharesRanks(question) ? [translate("how.number"), translate("how.equal")] : [translate("how.rank")];
    if (min === max) yield translate("how.rank-exactly", { max });
    else yield min > 1 || max < choices ? translate("how.rank-between", { min, max }) : translate("how.rank-some");
    if (question.no_opinion) {
      yield _("If you have no opinion on a choice, leave it unranked: that is not last place.");
    }
    if (transfersSurplus(question)) {
      yield _("A later choice counts only once your earlier ones are elected or excluded.");
    }
  },

  *scoring(question, choices) {
    const { min, max } = question;
    if (isYesOrNo(question)) yield _("Vote on each candidate. Skipping one counts as an abstention.");
    else yield question.grades ? translate("how.grade") : translate("how.score", { best: maxScoreOf(question) });
    if (limitsYes(question, choices)) yield _("Vote yes for at most %(max)s of them.", { max: Number(question.max_yes) });
    if (min === max && max < choices) yield _("Answer for exactly %(max)s of them.", { max });
    else if (min < max && (min > 1 || max < choices)) {
      yield _("Answer for %(min)s to %(max)s of them.", { min, max });
    }
    if (question.method.startsWith("star")) {
      yield _("Of the two with the most points, your vote goes to the one you score higher.");
    }
  },
};

/** @param {Question} question @param {string} field @param {Row[]} rows @param {boolean} hasUnequalWeights */
function controls(question, field, rows, hasUnequalWeights) {
  if (isCumulative(question)) return cumulativeFields(question, field, rows, hasUnequalWeights);
  const fields = CONTROLS[kindOf(question)](question, field, rows, hasUnequalWeights);
  return limitsYes(question, rows.length) ? withYesLimit(question, fields) : fields;
}

const YES_NO_ABSTAIN = [2, 0, 1];

/** @type {Record<string, (question: Question, field: string, rows: Row[], hasUnequalWeights: boolean) => Node | Node[]>} */
const CONTROLS = {
  choosing(question, field, rows, hasUnequalWeights) {
    const type = question.max === 1 ? "radio" : "checkbox";
    const option = (/** @type {string | number} */ value, /** @type {Node[]} */ label) =>
      make("label", {}, make("input", { type, name: field, value }), label);
    const otherLabel = () => (candidatesOf(question).length ? _("Somebody else") : _("This person:"));
    const somebodyElse = type === "radio" && option(SOMEBODY_ELSE, [live(otherLabel)]);
    const writeIns = question.write_ins && writeInFields(question, field, somebodyElse, hasUnequalWeights);
    const list = make(
      "ul",
      { class: "choices" },
      rows.map(({ choice, label, about }) => make("li", {}, option(choice, label), about)),
      type === "radio" && writeIns,
      type === "radio" && offersBlank(question) && make("li", {}, option("", [localized("no-answer")])),
    );
    return writeIns && type === "checkbox" ? [list, writeIns] : list;
  },

  ranking(question, field, rows) {
    const { max } = question;
    const list = make("ol", { class: "ranks", "data-most": max });
    for (const { choice, label, about } of rows) {
      const name = `${field}.${choice}`;
      const ranks = Array.from({ length: max }, (_, rank) => make("option", {}, String(rank + 1)));
      const unranked = make("option", { value: "" }, "–");
      const select = make("select", { id: name, name, translate: "no" }, unranked, ranks);
      list.append(make("li", {}, make("label", { for: name }, label), select, about));
    }
    if (sharesRanks(question)) return list;
    let show = () => {};
    // After the list, so that its names are translated before the buttons take them.
    const translator = onLanguageChange(new Text(), () => {
      for (const what of ["add", "up", "down", "out", "is", "none"]) {
        list.dataset[what] = translate(`rank.${what}`, { name: "{}", rank: "#" });
      }
      show();
    });
    const whole = make("div", {}, list, translator); // the buttons' status goes before the list
    show = rankByButtons(list);
    return whole;
  },

  scoring(question, field, rows) {
    const best = maxScoreOf(question);
    const scores = isYesOrNo(question) ? YES_NO_ABSTAIN : [...Array(best + 1).keys()];
    const offersNone = !isYesOrNo(question) || question.max < rows.length;
    return rows.map(({ choice, label, about }) => {
      const name = `${field}.${choice}`;
      if (best > 10) {
        const bounds = { min: 0, max: best, step: 1 };
        const input = make("input", { id: name, name, type: "number", ...bounds, inputmode: "numeric" });
        return make("div", { class: "score" }, make("label", { for: name }, label), " ", input, about);
      }
      const option = (/** @type {string | number} */ value, /** @type {Node} */ parsed) =>
        make("label", {}, make("input", { type: "radio", name, value, checked: value === "" }), parsed);
      return make(
        "fieldset",
        { class: "scores" },
        make("legend", {}, label),
        offersNone && option("", localized("none")),
        scores.map((score) => option(score, verbatim("span", live(() => gradeName(question, score))))),
        about,
      );
    });
  },
};
