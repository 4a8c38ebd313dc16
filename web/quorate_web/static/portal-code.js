// The one script of the portal's pages.
import { holdConnection } from "/booth/api/hold.js";
import { trackVotes } from "/booth/vote_budget.js";
import { Draft, dropDrafts } from "/booth/voter/drafts.js";
import { dropAnswersOfLeftBooth } from "/booth/voter/remembered_code.js";
import { offerWriteIns } from "/booth/written_names.js";

const SENT = "quorate-sent"; // the name of the form that this tab has sent last

/** A personal link has the code behind the #. It moves into the form, which only shows the member's page. */
function enter() {
  const [code, field] = [new URLSearchParams(location.hash.slice(1)).get("code"), document.getElementById("code")];
  if (!code || !(field instanceof HTMLInputElement)) return;
  history.replaceState(null, "", location.pathname + location.search);
  field.value = code;
  field.form?.submit();
  field.value = "";
}

/** Return a form's name, which has no secret. @param {HTMLFormElement} form */
function nameOf(form) {
  const address = new URL(form.action);
  address.searchParams.delete("language");
  address.searchParams.delete("code");
  // The prefix keeps a page of the portal, which the desk writes, from asking for a ballot's answers.
  return `portal ${address}`;
}

/** @param {HTMLFormElement} form */
function noteSending(form) {
  try {
    sessionStorage.setItem(SENT, nameOf(form));
  } catch {
    // Blocked storage has no drafts.
  }
}

/** Drop the answers of the form that was sent, if this page is the desk's confirmation. */
function dropSavedAnswers() {
  const [arrival] = /** @type {PerformanceNavigationTiming[]} */ (performance.getEntriesByType("navigation"));
  const isEarlierPage = arrival?.type === "back_forward" || arrival?.type === "reload";
  if (isEarlierPage || !document.querySelector("[data-saved]")) return;
  try {
    const sent = sessionStorage.getItem(SENT);
    sessionStorage.removeItem(SENT);
    if (sent) dropDrafts((id) => id.startsWith(`${sent} `));
  } catch {
    // Blocked storage has no drafts.
  }
}

/** Keep what a member types until the desk has saved it. @param {HTMLFormElement} form */
async function keepAnswers(form) {
  const code = new URL(form.action).searchParams.get("code") ?? new FormData(form).get("code");
  const draft = new Draft(form, `${nameOf(form)} ${code}`);
  addEventListener("pageshow", () => draft.restore()); // after the browser has entered what it remembers
  const isRefused = document.querySelector(".problem") !== null;
  if (await draft.restore()) form.closest("details")?.setAttribute("open", "");
  else if (isRefused) draft.save();
}

holdConnection();
dropSavedAnswers();
addEventListener("pageshow", dropAnswersOfLeftBooth);
for (const form of document.forms) {
  form.addEventListener("submit", () => noteSending(form));
  if (form.hasAttribute("data-keeps-answers")) keepAnswers(form);
}
enter();
addEventListener("hashchange", enter);
for (const box of /** @type {NodeListOf<HTMLElement>} */ (document.querySelectorAll("[data-budget]"))) {
  addEventListener("pageshow", trackVotes(box));
}
for (const box of /** @type {NodeListOf<HTMLElement>} */ (document.querySelectorAll("[data-write-ins]"))) {
  addEventListener("pageshow", offerWriteIns(box));
}
