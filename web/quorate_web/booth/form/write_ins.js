// @ts-check
/** Write-ins on the ballot form: their fields, and what is wrong with them. */

import { maxWriteIns } from "../formats/questions.js";
import { isWrittenName, tidyName } from "../formats/written_names.js";
import { make } from "../ui/dom.js";
import { _, live } from "../ui/i18n.js";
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
  spellcheck: "false", // a browser may send the text to a service
};

/**
 * Return the fields for written names. With a radio button, they are an entry of the list of choices.
 *
 * @param {Question} question
 * @param {string} field
 * @param {Node | false} radioButton "Somebody else", if voters choose one
 */
export function writeInFields(question, field, radioButton) {
  const count = maxWriteIns(question);
  const noticeId = `written-${field}`;
  const box = make("div", { class: "write-ins" });
  for (let number = 1; number <= count; number++) {
    const label = live(() => (count > 1 ? _("Another person's name (%(number)s)", { number }) : _("Another person's name")));
    box.append(make("label", {}, label, make("input", { ...TEXT_FIELD, name: `${field}.w`, "aria-describedby": noticeId })));
  }
  const notice = live(() => _("The election's record shows what you write, together with your other answers."));
  box.append(make("p", { class: "hint", id: noticeId }, notice));
  const entry = radioButton ? make("li", {}, radioButton, box) : box;
  offerWriteIns(box);
  return entry;
}

/** Return the tidied names in a question's fields. @param {string} field @param {FormData} filled */
export const typedNames = (field, filled) => filled.getAll(`${field}.w`).map(String).map(tidyName).filter(Boolean);

/** Return the code of an error in the written names, or "". @param {Question} question @param {string} field @param {FormData} filled */
export function writeInError(question, field, filled) {
  const names = typedNames(field, filled);
  if (!names.every(isWrittenName)) return "answer-name-long";
  if (question.max > 1) return "";
  const ticked = filled.get(field);
  if (ticked === SOMEBODY_ELSE) return names.length ? "" : "answer-name-missing";
  return names.length && ticked !== null ? "answer-name-too" : "";
}
