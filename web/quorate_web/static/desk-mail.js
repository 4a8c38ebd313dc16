// Saves the words of a mail as they are typed, and keeps its preview up to date.

import { loadPage } from "./desk-refresh.js";

const PAUSE_MS = 600;
const form = document.getElementById("write");
let timer;
let updating = Promise.resolve();

async function update() {
  const page = await loadPage(form.action, new URLSearchParams(new FormData(form)));
  const fresh = page?.getElementById("preview");
  if (fresh) document.getElementById("preview").replaceWith(fresh);
}

document.getElementById("update").hidden = true;
form.addEventListener("submit", () => clearTimeout(timer));
for (const field of [form.elements.subject, form.elements.text]) {
  field.addEventListener("input", () => {
    clearTimeout(timer);
    timer = setTimeout(() => (updating = updating.then(update)), PAUSE_MS);
  });
}
