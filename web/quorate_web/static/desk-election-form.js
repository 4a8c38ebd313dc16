// Keeps the ballot's preview up to date, and offers only the rules that fit the election.
// Without this script a button updates the preview, and the server explains a rule that does not fit.

import { loadPage } from "./desk-refresh.js";

const PAUSE_MS = 250;
const form = document.getElementById("election");
let timer;
let latest = 0;

function typedFields() {
  return new URLSearchParams([...new FormData(form)].filter(([, value]) => typeof value === "string"));
}

async function updatePreview() {
  const request = ++latest;
  const paper = (await loadPage("/draft/preview", typedFields()))?.getElementById("ballot-preview");
  if (paper && request === latest) document.getElementById("ballot-preview").replaceWith(paper);
}

function showRulesForSecrecy() {
  const sealed = form.elements.sealed.value || "no";
  for (const rules of form.querySelectorAll("[data-sealed]")) {
    rules.hidden = !rules.dataset.sealed.split(" ").includes(sealed);
  }
  document.getElementById("rare-weights").hidden = sealed === "no" || !mayUseWeights();
}

/** Tell the server which fields do not count. They are sent all the same, so that their values come back. */
function markHiddenFields({ formData }) {
  for (const part of form.querySelectorAll("[data-sealed], [data-needs]")) {
    if (getComputedStyle(part).display !== "none") continue;
    for (const field of part.querySelectorAll("input, select, textarea")) formData.set(`${field.name}_hidden`, "yes");
  }
}

/** Return whether the election, a question or a quorum is set to go by weight. */
function mayUseWeights() {
  return [...new FormData(form)].some(([name, value]) =>
    name.endsWith("weighted") ? value === "yes" : name.includes("quorum") && ["weight", "both"].includes(value),
  );
}

/** An instant run-off fills one seat. For more, the same ranking is counted as a transferable vote. */
function fitMethodToSeats(seats) {
  const method = form.elements[seats.name.replace("seats", "method")];
  const wasIrv = form.elements[seats.name.replace("seats", "was_irv")];
  if (method.value !== "irv" && !wasIrv.value) return;
  const hasSeveral = Number(seats.value) > 1;
  method.value = hasSeveral ? "scottish-stv" : "irv";
  wasIrv.value = hasSeveral ? "yes" : "";
}

/** Name the ticked groups in the summary of "Only for", which stays in view when that is folded. */
function listGroups(fold) {
  const groups = [...fold.querySelectorAll("input:checked")].map((box) => box.value);
  fold.querySelector(".chosen").textContent = groups.join(", ") || "…";
}

/** Add a question without leaving the page. If that fails, the server's page says why. */
async function addQuestion(button) {
  const [fields, questions] = [typedFields(), document.getElementById("questions")];
  const at = questions.children.length;
  fields.set("do", button.value);
  const card = (await loadPage("/draft/write", fields))?.getElementById("questions")?.children[at];
  if (questions.children.length > at) return; // a double click
  if (!card) return form.requestSubmit(button);
  const wording = Object.assign(card.querySelector("textarea"), { autofocus: false });
  questions.append(card);
  wording.focus();
  updatePreview();
}

for (const button of form.querySelectorAll(".add [name=do]")) {
  button.addEventListener("click", (event) => {
    event.preventDefault();
    addQuestion(button);
  });
}
form.addEventListener("input", ({ target }) => {
  showRulesForSecrecy();
  if (target.name.endsWith(".seats")) fitMethodToSeats(target);
  if (target.name.endsWith(".method")) form.elements[target.name.replace("method", "was_irv")].value = "";
  if (target.name.endsWith(".groups")) listGroups(target.closest(".only-for"));
  clearTimeout(timer);
  timer = setTimeout(updatePreview, PAUSE_MS);
});
form.addEventListener("formdata", markHiddenFields);
addEventListener("pageshow", showRulesForSecrecy); // Back restores the form after this script has run
showRulesForSecrecy();
document.getElementById("update-preview").hidden = true;
