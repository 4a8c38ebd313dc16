// @ts-check
// A meeting's unsent answers stay through a reload, until their ballot is cast or their vote is over.
import { Draft } from "/booth/voter/drafts.js";
import { lastHandover } from "/booth/voter/remembered_code.js";

/** @type {WeakMap<HTMLFormElement, Draft>} */
const drafts = new WeakMap();
// The handover is part of each id, so that a switch to another voter ends the answers.
const member = `${document.body.dataset.owner} ${lastHandover()}`;

/**
 * Keep a ballot's answers from now on, and enter those that were kept. Return whether there were any.
 *
 * @param {HTMLFormElement} form with its questions
 */
export async function keepAnswers(form) {
  // The key names one opening of the vote, and the ballot's card.
  const key = form.closest("[data-key]")?.getAttribute("data-key");
  const draft = new Draft(form, `meeting ${member} ${key}`);
  drafts.set(form, draft);
  return draft.restore();
}

/** @param {HTMLFormElement} form */
export const dropAnswers = (form) => drafts.get(form)?.drop();
