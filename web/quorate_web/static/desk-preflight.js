// Fills in the findings of the check before opening as they arrive. "Check again" stays on the page,
// so that a passphrase or a tick in the form below is kept.

import { loadPage } from "./desk-refresh.js";

const POLL_MS = 700;
const RETRY_MS = 5000;
const form = /** @type {HTMLFormElement} */ (document.querySelector("#preflight form"));
const button = /** @type {HTMLButtonElement} */ (form.querySelector("button"));
const secret = form.elements.namedItem("secret") ? "yes" : "";
const address = `/preflight?secret=${secret}`;
let timer = 0;

/** @param {URLSearchParams | null} fields are posted, if given. */
async function update(fields) {
  clearTimeout(timer);
  const page = /** @type {Document | null} */ (await loadPage(address, fields));
  const [shown, fresh] = [document, page].map((each) => each?.querySelector("#preflight ul"));
  if (shown && fresh && !fresh.isEqualNode(shown)) shown.replaceWith(fresh);
  // A meeting's page folds the card until a check fails.
  document.querySelector("details.checks:has(.failed:not(.check-mail-missing))")?.setAttribute("open", "");
  const next = page?.querySelector("#preflight button");
  if (next) Object.assign(button, { textContent: next.textContent, value: next.getAttribute("value") }); // it keeps the focus
  poll(next ? POLL_MS : RETRY_MS);
}

/** @param {number} afterMs */
function poll(afterMs) {
  if (document.querySelector("#preflight [data-running]")) timer = setTimeout(update, afterMs, null);
}

form.addEventListener("submit", (event) => {
  event.preventDefault();
  event.stopPropagation(); // the page is not being left
  update(new URLSearchParams({ page: address, again: button.value, secret }));
});
poll(POLL_MS);
