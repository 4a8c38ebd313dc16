// Fills in the findings of the check before opening as they arrive. "Check again" stays on the page,
// so that a passphrase or a tick in the form below is kept.

import { loadPage } from "./desk-refresh.js";

const POLL_MS = 700;
const RETRY_MS = 5000;
const card = document.getElementById("preflight");
const form = card.querySelector("form");
const address = `/preflight${form.elements.secret ? "?secret=yes" : ""}`;
let timer;

async function update(fields) {
  clearTimeout(timer);
  const fresh = (await loadPage(address, fields))?.getElementById("preflight");
  for (const part of fresh ? ["ul", ".hint"] : []) {
    const [shown, found] = [card.querySelector(part), fresh.querySelector(part)];
    if (!found.isEqualNode(shown)) shown.replaceWith(found);
  }
  if (fresh) {
    const { textContent, value } = fresh.querySelector("button");
    Object.assign(form.elements.again, { textContent, value }); // it keeps the focus
  }
  poll(fresh ? POLL_MS : RETRY_MS);
}

function poll(afterMs) {
  if (card.querySelector("[data-running]")) timer = setTimeout(update, afterMs, null);
}

form.addEventListener("submit", (event) => {
  event.preventDefault();
  event.stopPropagation(); // the page is not being left
  const fields = new URLSearchParams(new FormData(form));
  fields.set("page", address);
  fields.set("again", form.elements.again.value);
  update(fields);
});
poll(POLL_MS);
