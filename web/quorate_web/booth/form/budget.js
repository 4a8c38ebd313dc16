// @ts-check
/** The form of a question that limits a voter's votes: cumulative votes, and a limit on yes votes. */

import { maxScoreOf, maxWriteIns, votesToSpread } from "../formats/questions.js";
import { make } from "../ui/dom.js";
import { _, onLanguageChange } from "../ui/i18n.js";
import { trackVotes } from "../vote_budget.js";
import { writeInFields } from "./write_ins.js";

/** @typedef {import("../formats/questions.js").Question} Question */

/** Return the sentences that explain cumulative votes. @param {Question} question @param {number} choices on offer */
export function cumulativeInstructions(question, choices) {
  const { min, max } = question;
  const votes = votesToSpread(question);
  const best = maxScoreOf(question);
  const sentences = [];
  if (votes === 1) {
    sentences.push(_("You have one vote."));
  } else {
    sentences.push(_("You have %(votes)s votes, and need not use them all.", { votes }));
    sentences.push(best === votes ? _("You may give several to one candidate.") : _("Give each candidate at most %(best)s.", { best }));
  }
  if (min > 1 || max < Math.min(choices + maxWriteIns(question), votes)) {
    sentences.push(min === max ? _("Vote for exactly %(max)s of them.", { max }) : _("Vote for %(min)s to %(max)s of them.", { min, max }));
  }
  return sentences;
}

/**
 * Return a number field for each choice, with the count of the votes that are left.
 *
 * @param {Question} question
 * @param {string} field
 * @param {{choice: number, label: Node[], about: Node | null}[]} rows
 * @param {boolean} hasUnequalWeights
 */
export function cumulativeFields(question, field, rows, hasUnequalWeights) {
  const votes = votesToSpread(question);
  const bounds = { min: 0, max: maxScoreOf(question), step: 1 };
  const fields = rows.map(({ choice, label, about }) => {
    const name = `${field}.${choice}`;
    const input = make("input", { id: name, name, type: "number", ...bounds, inputmode: "numeric", placeholder: "0" });
    return make("div", { class: "score" }, make("label", { for: name }, label), input, about);
  });
  const writeIns = question.write_ins ? [writeInFields(question, field, false, hasUnequalWeights)] : [];
  return budgetBox(votes, [...fields, ...writeIns], () => ({
    left: _("Votes left: %(left)s of %(votes)s", { left: "#", votes }),
    over: _("Too many votes: %(used)s of %(votes)s", { used: "#", votes }),
    more: _("One vote more: %(name)s", { name: "{}" }),
    fewer: _("One vote fewer: %(name)s", { name: "{}" }),
  }));
}

/** Return whether a voter could exceed the limit on yes votes. @param {Question} question @param {number} choices on offer */
export const limitsYes = ({ max_yes }, choices) => max_yes !== undefined && max_yes < choices;

/** Return a question's fields with the count of the yes votes that are left. @param {Question} question @param {Node | Node[]} fields */
export function withYesLimit({ max_yes: votes = 0 }, fields) {
  return budgetBox(votes, fields, () => ({
    left: _("Yes votes left: %(left)s of %(votes)s", { left: "#", votes }),
    over: _("Too many yes votes: %(used)s of %(votes)s", { used: "#", votes }),
  }));
}

/** @param {number} votes @param {Node | Node[]} fields @param {() => Record<string, string>} texts */
function budgetBox(votes, fields, texts) {
  const box = make("div", { class: "budget", "data-budget": votes }, fields);
  const refresh = trackVotes(box);
  // After the fields, so that their names are translated before the buttons take them.
  const translator = onLanguageChange(new Text(), () => {
    Object.assign(box.dataset, texts());
    refresh();
  });
  box.append(translator);
  return box;
}
