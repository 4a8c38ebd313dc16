// The one script of the portal's pages.
import { holdConnection } from "/booth/api/hold.js";
import { trackVotes } from "/booth/vote_budget.js";
import { Draft } from "/booth/voter/drafts.js";
import { offerWriteIns } from "/booth/written_names.js";

/** A personal link has the code behind the #. It moves into the form, which only shows the member's page. */
function enter() {
  const [code, field] = [new URLSearchParams(location.hash.slice(1)).get("code"), document.getElementById("code")];
  if (!code || !(field instanceof HTMLInputElement)) return;
  history.replaceState(null, "", location.pathname + location.search);
  field.value = code;
  field.form?.submit();
  field.value = "";
}

/** Keep what a member types until they send it. @param {HTMLFormElement} form */
async function keepAnswers(form) {
  const address = new URL(form.action);
  address.searchParams.delete("language");
  // The address or the field `code` has the member's secret. The prefix keeps a page of the portal,
  // which the desk writes, from asking for a ballot's answers.
  const draft = new Draft(form, `portal ${address} ${new FormData(form).get("code")}`);
  form.addEventListener("submit", () => draft.drop());
  addEventListener("pageshow", () => draft.restore()); // after the browser has entered what it remembers
  const isRefused = document.querySelector(".problem") !== null;
  if (await draft.restore()) form.closest("details")?.setAttribute("open", "");
  else if (isRefused) draft.save();
}

holdConnection();
for (const form of document.forms) {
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
