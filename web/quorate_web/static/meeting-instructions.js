// Fills in a holder's ballots with the members' instructions, which the portal has, and asks before
// one is cast against its instruction. The tab keeps them until their vote is over, in case the portal fails.
import { focusAndAnnounce } from "/booth/ui/announce.js";
import { allIn, answersOf, dropAnswers, pendingRows, setAnswers } from "/looks/meeting-rows.js";

/**
 * @typedef {object} Instruction
 * @property {string} wording the digest of the vote's wording, or "" if it is for an earlier one
 * @property {string} text the answers in words
 * @property {Record<string, string[]>} fields the answers as the fields of a ballot
 * @property {string} [earlier] the wording that the member saw, if it has changed
 * @property {string} [title] the title of the vote
 */

const [TIMEOUT_MS, RETRY_MS] = [5000, 10_000];
const KEY = "quorate-instructions";
const root = /** @type {HTMLElement} */ (document.getElementById("meeting"));
const texts = /** @type {Record<string, string>} */ (root.dataset);
/** @type {Record<string, Record<string, Instruction>>} by card and vote */
let known = {};
let [askedFor, fetchState] = ["", "pending"];
let firstAttempt = Promise.resolve();
try {
  known = JSON.parse(sessionStorage.getItem(KEY) ?? "{}");
} catch {
  // storage is blocked
}

/** Wait for the portal's first answer, if this form may get instructions. @param {Element} form */
export const instructionsArrived = (form) => (form.matches("[data-e]") || !form.querySelector(".proxy") ? null : firstAttempt);

/** @param {typeof known} instructions */
export function keepInstructions(instructions) {
  known = instructions;
  try {
    if (Object.keys(known).length) sessionStorage.setItem(KEY, JSON.stringify(known));
    else sessionStorage.removeItem(KEY);
  } catch {
    // storage is blocked
  }
}

/**
 * Show what is known, and ask again if the meeting has moved on.
 *
 * @param {{vote: string, state: string, holds: number, ballots: {card: number}[]}} now
 * @param {string} session
 */
export function followInstructions(now, session) {
  const isHolder = now.state !== "ended" && (now.holds || now.ballots.some((each) => each.card));
  const step = texts.portal && isHolder ? `${now.vote} ${now.state} ${now.holds}` : "";
  if (["counting", "result"].includes(now.state)) for (const each of Object.values(known)) delete each[now.vote];
  keepInstructions(step ? known : {});
  const load = async () => {
    if (askedFor !== step) return;
    const found = await fetchInstructions({ session });
    if (askedFor !== step) return;
    fetchState = found ? "done" : "failed";
    if (found) keepInstructions(found);
    else setTimeout(load, RETRY_MS);
    show();
  };
  if (askedFor !== step) {
    [askedFor, fetchState] = [step, "pending"];
    if (step) firstAttempt = load();
  }
  show();
}

/**
 * Return the portal's instructions by card and vote, or null if it does not answer.
 *
 * @param {Record<string, string>} fields
 * @returns {Promise<typeof known | null>}
 */
export async function fetchInstructions(fields) {
  const body = new URLSearchParams({ meeting: texts.name, ...fields });
  try {
    const answer = await fetch(texts.portal, { method: "POST", body, signal: AbortSignal.timeout?.(TIMEOUT_MS) });
    return answer.ok ? await answer.json() : null;
  } catch {
    return null;
  }
}

/**
 * Return the instruction for a row of the open vote. `fits`: it is for this wording.
 *
 * @param {HTMLElement} row
 */
function instructionOf(row) {
  const [panel] = allIn(root, ".instructions");
  const vote = row.closest(".ballot")?.getAttribute("data-vote");
  if (!vote || vote !== panel?.dataset.vote) return null;
  const given = known[String(row.dataset.card)]?.[vote];
  return given ? { ...given, fits: given.wording === panel.dataset.wording } : null;
}

function show() {
  const [status] = allIn(root, ".instructions .unknown");
  if (!status) return;
  const rows = pendingRows(root).filter((row) => row.matches(".proxy") && !row.closest("[data-sending]"));
  const amended = [];
  for (const row of rows) {
    const given = instructionOf(row);
    const text = given ? (given.fits ? texts.instruction : texts.amended).replace("{}", () => given.text) : "";
    const [note] = allIn(row, ".instruction");
    if (note.textContent !== text) {
      Object.assign(note, { textContent: text, hidden: !text });
      prefill(row);
    }
    if (given && !given.fits) amended.push({ name: String(row.dataset.name), earlier: given.earlier });
  }
  showAmendment(amended);

  let warning = "";
  if (fetchState === "pending") warning = texts.loading;
  else if (rows.some((row) => !known[String(row.dataset.card)])) warning = texts.notLoaded;
  else if (fetchState === "failed") warning = texts.stale;
  Object.assign(status, { textContent: warning, hidden: !warning });
}

/**
 * Say once that the wording has changed, and what the members had read.
 *
 * @param {{name: string, earlier?: string}[]} ballots
 */
function showAmendment(ballots) {
  const note = /** @type {HTMLElement} */ (root.querySelector(".amended"));
  if (!ballots.length) {
    note.hidden = true;
    return;
  }
  note.hidden = false;
  const wordings = new Set(ballots.map((ballot) => ballot.earlier));
  const lines = [];
  for (const wording of wordings) {
    if (!wording) continue;
    const readers = ballots.filter((ballot) => ballot.earlier === wording).map((ballot) => ballot.name);
    const line = texts.earlier.replace("{}", () => wording);
    lines.push(wordings.size > 1 ? `${readers.join(", ")} – ${line}` : line);
  }
  /** @type {HTMLElement} */ (note.lastElementChild).textContent = lines.join("\n");
}

/** Enter a row's instruction, unless the holder has begun to answer it. @param {HTMLElement} row */
function prefill(row) {
  const given = instructionOf(row);
  row.toggleAttribute("data-instructed", Boolean(given?.fits));
  if (!row.matches("[data-changed]")) setAnswers(row, given?.fits ? entriesOf(given) : []);
}

/** @param {Instruction} given @returns {import("/booth/form/fill.js").Entry[]} */
function entriesOf({ fields }) {
  return Object.entries(fields).flatMap(([name, values]) => values.map((value) => /** @type {[string, string]} */ ([name, value])));
}

/**
 * Return whether these rows may be cast now. If some go against an instruction, ask the holder first.
 *
 * @param {HTMLFormElement} form
 * @param {HTMLElement[]} rows
 * @param {HTMLElement | null} pressed the button that has submitted the form
 */
export function mayCast(form, rows, pressed) {
  const isConfirmed = Boolean(pressed?.closest(".against"));
  form.querySelector(".against")?.remove();
  const contrary = rows.filter(isContrary);
  if (isConfirmed || contrary.length === 0) return true;

  const template = /** @type {HTMLTemplateElement} */ (document.getElementById("against"));
  const question = /** @type {HTMLElement} */ (template.content.children[0].cloneNode(true));
  const [text, back, confirm] = allIn(question, "*");
  const [button] = allIn(form, "button.main");
  const sentences = contrary.map((row) =>
    texts.against.replace(/\{name\}|\{answer\}/g, (place) => String(place === "{name}" ? row.dataset.name : instructionOf(row)?.text)),
  );
  text.textContent = sentences.join("\n");
  if (pressed?.getAttribute("name") === "partly") confirm.setAttribute("name", "partly");
  back.addEventListener("click", () => {
    question.remove();
    for (const row of contrary) {
      delete row.dataset.changed;
      dropAnswers(row);
      prefill(row);
    }
    button.focus();
  });
  button.before(question);
  focusAndAnnounce(text);
  question.scrollIntoView({ block: "nearest" });
  return false;
}

/** Return whether a row differs from its instruction in a question that has one. @param {HTMLElement} row */
function isContrary(row) {
  const given = instructionOf(row);
  if (!given?.fits) return false;
  const questionOf = (/** @type {string} */ field) => field.split(".")[0];
  const instructed = new Set(Object.keys(given.fields).map(questionOf));
  // Of cumulative votes, 0 is the same as none.
  const voteFields = new Set(allIn(row, "[data-budget] [type=number]").map((input) => input.getAttribute("name")));
  const marksOf = (/** @type {[string, string][]} */ entries) => {
    const marks = entries.filter(([field, value]) => {
      const isNoVote = voteFields.has(row.dataset.prefix + field) && Number(value) === 0;
      return value !== "" && !isNoVote && instructed.has(questionOf(field));
    });
    return JSON.stringify(marks.map(String).sort());
  };
  return marksOf(answersOf(row)) !== marksOf(entriesOf(given));
}
