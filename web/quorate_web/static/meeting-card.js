// A member's card in an open vote: a row for each of their ballots, and one button.
//
// Rule 1. The button counts the rows that are still to cast, and sends all of them or none. Only
// after a refusal does a second button offer to leave out the rows without an answer.
// Rule 2. The total names each ballot that did not count, and is green only once all have.
// Rule 3. The answer for all overrules neither an instruction nor a row's own answer.
import { focusAndAnnounce } from "/booth/ui/announce.js";
import { instructionsArrived, mayCast } from "/looks/meeting-instructions.js";
import {
  allIn,
  answersOf,
  dropAnswersWithoutFields,
  hasAnswer,
  keepAnswers,
  pendingRows,
  setAnswers,
} from "/looks/meeting-rows.js";

/**
 * The answer to a card or to one ballot. A card's has that of each ballot, unless all were refused alike.
 *
 * @typedef {object} Answer
 * @property {string} outcome
 * @property {string} [message]
 * @property {Record<string, Answer>} [ballots] by the number of the voting card
 * @property {string} [voter]
 * @property {string} [ballot]
 * @property {string} [file] the receipt, in base64
 */

const texts = /** @type {Record<string, string>} */ (document.getElementById("meeting")?.dataset);

/** @param {string} className @param {string} textContent */
const line = (className, textContent) =>
  Object.assign(document.createElement("p"), { className, textContent, tabIndex: -1 });

/** @param {HTMLElement[]} rows */
const ownersOf = (rows) => rows.map((row) => row.dataset.name || texts.ownBallot).join(", ");

/** Show a form's status. @param {Element} form @param {string} text */
export function say(form, text, isError = false) {
  const [status] = allIn(form, ":scope > [role=status]");
  Object.assign(status, { textContent: text, className: isError ? "flaw" : "hint" });
}

/** Follow the answers of a row, or those for all. Kept ones are the holder's own. @param {HTMLElement} row */
export async function watchAnswers(row) {
  for (const type of ["input", "change"]) row.addEventListener(type, () => noteAnswer(row));
  if (await keepAnswers(row)) noteAnswer(row);
}

/** @param {HTMLElement} row */
function noteAnswer(row) {
  const form = /** @type {HTMLElement} */ (row.closest("form"));
  row.toggleAttribute("data-changed", true);
  form.querySelector(".against")?.remove();
  let answered = [row];
  if (row.matches(".for-all")) {
    answered = pendingRows(form).filter((other) => !other.matches("[data-changed], [data-instructed]")); // rule 3
    for (const free of answered) setAnswers(free, answersOf(row));
  }
  for (const corrected of answered) corrected.querySelector(":scope > .flaw")?.remove();
  if (!form.querySelector(".row > .flaw:not(.cast)")) clearRefusal(form);
}

/** @param {HTMLElement} form */
function clearRefusal(form) {
  for (const error of allIn(form, ".row > .flaw:not(.cast), .question > .flaw")) error.remove();
  for (const button of allIn(form, "[name=partly]")) button.hidden = true;
  say(form, "");
}

/** Say that nothing was cast, and lead to the first row at fault. @param {HTMLElement} form @param {Map<HTMLElement, string>} errors */
function refuse(form, errors) {
  for (const [row, message] of errors) row.querySelector(".answers")?.before(line("flaw", message));
  if (form.closest(".holder")) say(form, texts.noneCast, true);
  const [first] = allIn(form, ".row > .flaw:not(.cast)");
  focusAndAnnounce(first);
}

/**
 * Return the rows to cast now. There are none if the member must answer or confirm something first.
 *
 * @param {HTMLFormElement} form
 * @param {HTMLElement | null} pressed the button that has submitted the form
 */
export async function rowsToCast(form, pressed) {
  const shownAnswers = () => JSON.stringify(pendingRows(form).map(answersOf));
  const seen = shownAnswers();
  await instructionsArrived(form); // a quick holder is asked too
  if (form.matches("[data-sending]")) return [];
  clearRefusal(form);
  if (shownAnswers() !== seen) {
    say(form, texts.arrived, true);
    return [];
  }

  const rows = pendingRows(form);
  const answered = rows.filter(hasAnswer);
  const unanswered = rows.filter((row) => !answered.includes(row));
  const mayLeaveOut = answered.length > 0 && pressed?.getAttribute("name") === "partly";
  if (unanswered.length > 0 && !mayLeaveOut) {
    for (const button of allIn(form, "[name=partly]")) button.hidden = answered.length === 0;
    refuse(form, new Map(unanswered.map((row) => [row, texts.noAnswer])));
    return [];
  }
  return mayCast(form, answered, pressed) ? answered : [];
}

/** Return the fields that cast these rows. @param {HTMLFormElement} form @param {HTMLElement[]} rows */
export function fieldsOf(form, rows) {
  const fields = new FormData(form);
  if (fields.has("cards")) {
    fields.delete("cards");
    for (const row of rows) fields.append("cards", String(row.dataset.card));
  }
  return fields;
}

/** Show what has become of the rows that were sent. @param {HTMLFormElement} form @param {HTMLElement[]} rows @param {Answer} answer */
export function showAnswer(form, rows, answer) {
  const card = /** @type {HTMLElement} */ (form.closest(".ballot"));
  const errors = new Map();
  say(form, "");
  for (const row of pendingRows(form).filter((pending) => rows.includes(pending))) {
    const own = answer.ballots ? answer.ballots[String(row.dataset.card)] : answer;
    if (own?.outcome === "INVALID_ANSWER") errors.set(row, own.message);
    else if (own) showOutcome(row, own);
  }
  updateCard(card);
  if (errors.size > 0) refuse(form, errors);
  else if (pendingRows(form).some((row) => rows.includes(row))) say(form, answer.message ?? texts.refused, true);
  else focusAndAnnounce(allIn(card, card.matches(".holder") ? ".total" : ".cast")[0]);
}

/** Replace a row's fields by its ballot's outcome. @param {HTMLElement} row @param {Answer} answer */
export function showOutcome(row, answer) {
  const isCounted = answer.outcome === "COUNTED";
  const key = answer.outcome.toLowerCase().replace(/_(.)/g, (_, letter) => letter.toUpperCase());
  const text = answer.message ?? (isCounted ? texts.cast : (texts[key] ?? texts.refused));
  const outcome = line(`cast ${isCounted ? "done" : "flaw"}`, text);
  row.dataset.outcome = answer.outcome;
  row.querySelector(":scope > .flaw")?.remove();
  row.querySelector(".answers")?.replaceWith(outcome, answer.file ? receipt(row, answer) : "");
}

/** @param {HTMLElement} row @param {Answer} answer */
function receipt(row, { voter = "", ballot = "", file }) {
  const template = /** @type {HTMLTemplateElement} */ (document.getElementById("receipt"));
  const made = /** @type {DocumentFragment} */ (template.content.cloneNode(true));
  const values = [row.closest(".ballot")?.getAttribute("data-vote"), voter, ballot.replace(/.{4}\B/g, "$& ")];
  for (const [index, cell] of allIn(made, "dd").entries()) cell.textContent = values[index] ?? "";
  made.querySelector("a")?.setAttribute("href", `data:application/octet-stream;base64,${file}`);
  return made;
}

/** Let the button and the total follow the rows. @param {HTMLElement} card */
export function updateCard(card) {
  const pending = pendingRows(card);
  const [button] = allIn(card, "button[data-labels]");
  if (pending.length === 0) for (const part of allIn(card, "form > :not(.row, [role=status])")) part.remove();
  else if (button) button.textContent = String(button.dataset.labels).split("|")[pending.length - 1];
  if (card.matches(".holder") && card.querySelector("[data-outcome]")) showTotal(card);
  dropAnswersWithoutFields();
}

/** Rule 2. @param {HTMLElement} card */
function showTotal(card) {
  const rows = allIn(card, ".row").filter((row) => !row.querySelector(".on-paper"));
  const cast = rows.filter((row) => row.querySelector(".cast.done"));
  const refused = rows.filter((row) => row.querySelector(".cast.flaw"));
  const pending = pendingRows(card);
  const sentences = [texts.progress.replace("{cast}", String(cast.length)).replace("{count}", String(rows.length))];
  if (refused.length > 0) sentences.push(texts.notCounted.replace("{}", () => ownersOf(refused)));
  if (pending.length > 0) sentences.push(texts.uncast.replace("{}", () => ownersOf(pending)));
  const total = card.querySelector(".total") ?? card.appendChild(line("total", ""));
  total.textContent = sentences.join(" ");
  if (refused.length > 0) total.className = "total cast flaw";
  else total.className = pending.length > 0 ? "total note warn" : "total cast done";
}

/** The vote is over. A ballot that was left out of it must not look as if it could be cast. @param {HTMLElement} card */
export function closeCard(card) {
  for (const row of pendingRows(card)) showOutcome(row, { outcome: "ELECTION_CLOSED" });
  updateCard(card);
}

/**
 * Return the card to show, now that the stream has sent it again. If a ballot was cast elsewhere or
 * marked for paper, that is the new card, into which the other rows move with their answers.
 *
 * @param {HTMLElement} old
 * @param {HTMLElement} made
 */
export function mergeCards(old, made) {
  if (old.querySelector("[data-sending]")) return old;
  const oldRows = new Map(allIn(old, ".row").map((row) => [row.dataset.card, row]));
  const madeRows = allIn(made, ".row");
  const standing = new Map();
  for (const madeRow of madeRows) {
    const row = oldRows.get(madeRow.dataset.card);
    const { state } = madeRow.dataset;
    const knowsMore = row?.dataset.outcome !== undefined && state !== "paper";
    if (knowsMore || row?.dataset.state === state) standing.set(madeRow, row);
  }
  if (standing.size === madeRows.length && standing.size === oldRows.size) return old;
  for (const [madeRow, row] of standing) madeRow.replaceWith(row);
  return made;
}
