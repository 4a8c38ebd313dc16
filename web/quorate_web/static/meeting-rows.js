// The rows of a member's card, one for each ballot: reading and entering their answers.
// Unsent answers stay through a reload, until their ballot is cast or their vote is over.
import { fillIn, readEntries } from "/booth/form/fill.js";
import { Draft, dropDraft, dropDrafts } from "/booth/voter/drafts.js";
import { lastHandover } from "/booth/voter/remembered_code.js";

/** @typedef {import("/booth/form/fill.js").Entry} Entry */

// The handover is part of each id, so that a switch to another voter ends the answers.
const member = `${document.body.dataset.owner} ${lastHandover()}`;
const draftPrefix = `meeting ${JSON.stringify(document.getElementById("meeting")?.dataset.name)} `;

/** @param {ParentNode} part @param {string} selector */
export const allIn = (part, selector) => /** @type {HTMLElement[]} */ ([...part.querySelectorAll(selector)]);

/** A row loses its fields when its ballot has an outcome. @param {Element} row */
export const isPending = (row) => row.querySelector(".answers") !== null;

/** @param {Element} card */
export const pendingRows = (card) => allIn(card, ".row").filter(isPending);

/** Return a row's answers, under the names that a single ballot has. @param {HTMLElement} row @returns {Entry[]} */
export function answersOf(row) {
  const { prefix = "" } = row.dataset;
  return readEntries(row).map(([name, value]) => [name.slice(prefix.length), value]);
}

/** @param {HTMLElement} row @param {Entry[]} answers */
export function setAnswers(row, answers) {
  const { prefix = "" } = row.dataset;
  fillIn(
    row,
    answers.map(([name, value]) => [prefix + name, value]),
  );
}

/** Return whether anything is ticked or typed. A tick for blank has no value. @param {HTMLElement} row */
export const hasAnswer = (row) => answersOf(row).some(([name, value]) => value !== "" || !name.includes("."));

/** The card's key names one opening of the vote. @param {HTMLElement} row */
const draftId = (row) =>
  `${draftPrefix}${member} ${row.closest(".ballot")?.getAttribute("data-key")} ${row.dataset.prefix}`;

/** Keep a row's answers from now on, and enter those that were kept. Return whether there were any. @param {HTMLElement} row */
export const keepAnswers = (row) => new Draft(row, draftId(row)).restore();

/** @param {HTMLElement} row */
export const dropAnswers = (row) => dropDraft(draftId(row));

/** Drop this meeting's answers that have lost their fields: the vote is over, or the ballot is cast. */
export function dropAnswersWithoutFields() {
  const shown = new Set(allIn(document, "[data-prefix]").filter(isPending).map(draftId));
  return dropDrafts((id) => id.startsWith(draftPrefix) && !shown.has(id));
}
