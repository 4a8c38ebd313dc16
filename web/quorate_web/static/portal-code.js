// The one script of the portal's pages.
import { holdConnection } from "/booth/api/hold.js";
import { trackVotes } from "/booth/vote_budget.js";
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

holdConnection();
enter();
addEventListener("hashchange", enter);
for (const box of /** @type {NodeListOf<HTMLElement>} */ (document.querySelectorAll("[data-budget]"))) {
  addEventListener("pageshow", trackVotes(box));
}
for (const box of /** @type {NodeListOf<HTMLElement>} */ (document.querySelectorAll("[data-write-ins]"))) {
  addEventListener("pageshow", offerWriteIns(box));
}
