// @ts-check
// An ordinary ballot's answers stay through a reload and through Back, until the ballot is cast.
import { Draft, dropDraft, readDraft } from "/booth/voter/drafts.js";
import { dropAnswersOfLeftBooth, lastHandover } from "/booth/voter/remembered_code.js";
import { arrivedByHistory, onEachPage } from "/looks/page.js";

/** The handover is part of it, so that a switch to another voter ends the answers. @param {string} election */
const draftId = (election) => `ballot ${document.body.dataset.owner} ${handover} ${election}`;

/** @param {string} election */
const ballotAddress = (election) => `/ballot?${new URLSearchParams({ name: election })}`;

/** @param {HTMLFormElement} form */
const electionOf = (form) => String(new FormData(form).get("election"));

/** @type {string | undefined} */
let handover;

addEventListener("pageshow", dropAnswersOfLeftBooth);

onEachPage(() => {
  handover = lastHandover();
  const ballot = document.forms.namedItem("ballot");
  const review = document.forms.namedItem("cast");
  const receipt = /** @type {HTMLElement | null} */ (document.querySelector("[data-cast-in]"));
  if (ballot) keepAnswers(ballot);
  if (review) watchReview(review);
  if (receipt) forgetAnswers(receipt.dataset.castIn ?? "");
});

/** @param {string} election */
export function forgetAnswers(election) {
  return dropDraft(draftId(election));
}

/** @param {HTMLFormElement} form */
function keepAnswers(form) {
  const election = electionOf(form);
  const draft = new Draft(form, draftId(election));
  // After Back, the browser enters what it remembers later than this script starts.
  addEventListener("pageshow", () => draft.restore());
  const isPosted = form.hasAttribute("data-posted");
  // A button's answer is in no field, so its review would differ from any draft.
  const hasButtons = form.querySelector("button[data-answer]") !== null;
  if (isPosted && !hasButtons && !arrivedByHistory())
    draft.save(); // the answers may come from another web server
  else draft.restore();
  // Otherwise Back to this page would find the browser's offer to send a form again.
  if (isPosted) history.replaceState(history.state, "", ballotAddress(election));
}

/** Forward can lead to the review of answers that the voter has changed since. @param {HTMLFormElement} form */
function watchReview(form) {
  const election = electionOf(form);
  addEventListener("pageshow", async (event) => {
    if (!event.persisted && !arrivedByHistory()) return;
    const entries = await readDraft(draftId(election));
    const isOutdated = entries && marksOf(entries) !== marksOf([...new FormData(form)]);
    if (isOutdated) location.replace(ballotAddress(election));
  });
}

/** @param {[string, unknown][]} entries */
function marksOf(entries) {
  const answers = entries.filter(([name, value]) => /^q\d/.test(name) && value !== "");
  return answers
    .map((answer) => answer.join("="))
    .sort()
    .join("&");
}
