// @ts-check
// A meeting's unsent answers stay through a reload, until their ballot is cast or their vote is over.
import { Draft, dropDrafts } from "/booth/voter/drafts.js";
import { lastHandover } from "/booth/voter/remembered_code.js";

/** @type {WeakMap<HTMLFormElement, Draft>} */
const drafts = new WeakMap();
// The handover is part of each id, so that a switch to another voter ends the answers.
const member = `${document.body.dataset.owner} ${lastHandover()}`;
const prefix = `meeting ${JSON.stringify(document.getElementById("meeting")?.dataset.name)} `;

/** The key names one opening of the vote, and the ballot's card. @param {HTMLFormElement} form */
const draftId = (form) => `${prefix}${member} ${form.closest("[data-key]")?.getAttribute("data-key")}`;

/**
 * Keep a ballot's answers from now on, and enter those that were kept. Return whether there were any.
 *
 * @param {HTMLFormElement} form with its questions
 */
export async function keepAnswers(form) {
  const draft = new Draft(form, draftId(form));
  drafts.set(form, draft);
  return draft.restore();
}

/** @param {HTMLFormElement} form */
export const dropAnswers = (form) => drafts.get(form)?.drop();

/** Drop this meeting's answers that have lost their form: the vote is over, or the ballot is cast. */
export function dropAnswersWithoutForm() {
  const shown = [...document.forms].map(draftId);
  return dropDrafts((id) => id.startsWith(prefix) && !shown.includes(id));
}
