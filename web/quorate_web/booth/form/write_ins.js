// @ts-check
/** Write-ins on the ballot form: their fields, and what is wrong with them. */

import { candidatesOf, isCumulative, maxScoreOf, maxWriteIns } from "../formats/questions.js";
import { isWrittenName, tidyName } from "../formats/written_names.js";
import { make } from "../ui/dom.js";
import { _, live, onLanguageChange } from "../ui/i18n.js";
import { offerWriteIns } from "../written_names.js";

/** @typedef {import("../formats/questions.js").Question} Question */

/** The value of the radio button beside the field. It lets a voter take a tick off a candidate. */
export const SOMEBODY_ELSE = "w";
const TEXT_FIELD = {
  type: "text",
  maxlength: 100,
  dir: "auto",
  translate: "no",
  autocomplete: "off",
  autocorrect: "off", // an iPhone would turn a rare name into a common word
  spellcheck: "false", // a browser may send the text to a service
};

/**
 * Return the fields for written names. With a radio button, they are an entry of the list of choices.
 *
 * @param {Question} question
 * @param {string} field
 * @param {Node | false} radioButton "Somebody else", if voters choose one
 * @param {boolean} hasUnequalWeights
 */
export function writeInFields(question, field, radioButton, hasUnequalWeights) {
  const count = maxWriteIns(question);
  const noticeId = `written-${field}`;
  const box = make("div", { class: "write-ins" });
  for (let number = 1; number <= count; number++) {
    const label = () => nameLabel(question, number);
    const nameField = make("label", {}, live(label), make("input", { ...TEXT_FIELD, name: `${field}.w`, "aria-describedby": noticeId }));
    box.append(isCumulative(question) ? make("div", { class: "score" }, nameField, votesField(question, field, label)) : nameField);
  }
  const notice = live(() =>
    hasUnequalWeights
      ? _("A name that few voters write can show your share, and so who you are.")
      : _("The election's record shows what you write, together with your other answers."),
  );
  box.append(make("p", { class: "hint", id: noticeId }, notice));
  const entry = radioButton ? make("li", {}, radioButton, box) : box;
  offerWriteIns(box);
  return entry;
}

/** @param {Question} question @param {number} number of the field, from 1 */
function nameLabel(question, number) {
  const isNumbered = maxWriteIns(question) > 1;
  if (!candidatesOf(question).length) return isNumbered ? _("Name (%(number)s)", { number }) : _("Name");
  return isNumbered ? _("Another person's name (%(number)s)", { number }) : _("Another person's name");
}

/** Return the field for a written name's cumulative votes. @param {Question} question @param {string} field @param {() => string} label */
function votesField(question, field, label) {
  const bounds = { min: 0, max: maxScoreOf(question), step: 1 };
  const input = make("input", { name: `${field}.wv`, type: "number", ...bounds, inputmode: "numeric", placeholder: "0" });
  return onLanguageChange(input, () => input.setAttribute("aria-label", _("Votes: %(name)s", { name: label() })));
}

/** Return the tidied name and the cumulative votes in each row. @param {string} field @param {FormData} filled */
export function typedRows(field, filled) {
  const votes = filled.getAll(`${field}.wv`).map(Number);
  return filled.getAll(`${field}.w`).map((text, index) => ({ name: tidyName(String(text)), votes: votes[index] ?? 0 }));
}

/** Return the tidied names in a question's fields. @param {string} field @param {FormData} filled */
export const typedNames = (field, filled) => filled.getAll(`${field}.w`).map(String).map(tidyName).filter(Boolean);

/** Return the code of an error in the written names, or "". @param {Question} question @param {string} field @param {FormData} filled */
export function writeInError(question, field, filled) {
  const names = typedNames(field, filled);
  if (!names.every(isWrittenName)) return "answer-name-long";
  if (isCumulative(question)) {
    const isHalfFilled = typedRows(field, filled).some(({ name, votes }) => (name ? !(votes > 0) : votes !== 0));
    return isHalfFilled ? "answer-name-votes" : "";
  }
  if (question.max > 1) return "";
  const ticked = filled.get(field);
  if (ticked === SOMEBODY_ELSE) return names.length ? "" : "answer-name-missing";
  return names.length && ticked !== null ? "answer-name-too" : "";
}
