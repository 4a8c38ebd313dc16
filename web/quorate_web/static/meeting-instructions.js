// Fills in a holder's ballots with the members' instructions, which the portal has, and asks before
// one is cast against its instruction. The tab keeps them until their vote is over, in case the portal fails.
import { fillIn } from "/booth/form/fill.js";
import { focusAndAnnounce } from "/booth/ui/announce.js";
import { dropAnswers } from "/looks/meeting-unsent.js";

/**
 * @typedef {object} Instruction
 * @property {string} wording the digest of the vote's wording, or "" if it is for an earlier one
 * @property {string} text the answers in words
 * @property {Record<string, string[]>} fields the answers as the fields of a ballot
 * @property {boolean} whole whether it answers every question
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

export const awaitsInstructions = () => fetchState === "pending" && root.querySelector(".instructed") !== null;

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
 * @param {() => void} onChange
 */
export function followInstructions(now, session, onChange) {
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
    onChange();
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
 * Return the ballot of a proxy in the open vote, with its instruction. `fits`: that is for this wording.
 *
 * @param {HTMLFormElement} form
 */
function proxyBallotOf(form) {
  const panel = /** @type {HTMLElement | null} */ (root.querySelector(".instructed"));
  const element = /** @type {HTMLElement | null} */ (form.closest(".ballot.proxy"));
  if (!panel || !element || element.dataset.vote !== panel.dataset.vote) return null;
  const { card = "", vote = "", name = "" } = element.dataset;
  const given = /** @type {Instruction | undefined} */ (known[card]?.[vote]);
  return { element, card, name, given, fits: given?.wording === panel.dataset.wording };
}

function show() {
  const panel = root.querySelector(".instructed");
  if (!panel) return;
  const lines = [];
  const warnings = [];
  const amended = [];
  let isUnknown = false;
  for (const form of root.querySelectorAll("form")) {
    const ballot = proxyBallotOf(form);
    if (!ballot || "sending" in form.dataset) continue;
    const { card, name, given, fits } = ballot;
    const text = given ? (fits ? texts.instruction : texts.amended).replace("{}", () => given.text) : "";
    const note = /** @type {HTMLElement} */ (ballot.element.querySelector(".instruction"));
    isUnknown ||= !known[card];
    if (note.textContent !== text) {
      Object.assign(note, { textContent: text, hidden: !text });
      prefill(form, fits ? given : undefined);
    }
    if (!given) continue;
    if (!fits) amended.push({ name, earlier: given.earlier });
    else if (form.dataset.instructed === "decide") warnings.push(`${name} – ${text}`);
    const textContent = `${name}${texts.colon} ${given.text}`;
    const line = Object.assign(document.createElement("li"), { textContent, dir: "auto" });
    line.dataset.card = card;
    lines.push(line);
  }
  panel.querySelector("ul")?.replaceChildren(...lines);
  showAmendment(amended);
  const status = /** @type {HTMLElement} */ (root.querySelector(".to-decide"));
  if (fetchState === "pending") warnings.push(texts.loading);
  else if (isUnknown || fetchState === "failed") warnings.push(isUnknown ? texts.notLoaded : texts.stale);
  Object.assign(status, { textContent: warnings.join("\n"), hidden: !warnings.length });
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
  // The holder should see each member's instruction before casting one answer for all.
  if (note.hidden && !root.querySelector(".apart")) root.querySelector(".all-ballots")?.removeAttribute("open");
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

/**
 * Put an instruction into a form, unless the holder has begun to answer it.
 *
 * @param {HTMLFormElement} form
 * @param {Instruction | undefined} given
 */
function prefill(form, given) {
  const isFilled = !("changed" in form.dataset) && fill(form, given?.fields ?? {});
  if (!given) {
    form.dataset.instructed = "";
  } else if (isFilled && given.whole) {
    form.dataset.instructed = answersOf(form);
  } else {
    form.dataset.instructed = "decide";
    form.closest("details")?.setAttribute("open", "");
  }
}

/**
 * Return whether a ballot may be cast now. If it goes against an instruction, ask the holder first.
 *
 * @param {HTMLFormElement} form
 * @param {HTMLElement | null} pressed the button that has submitted the form
 * @param {() => void} onChange
 */
export async function mayCast(form, pressed, onChange) {
  const isConfirmed = Boolean(pressed?.closest(".against"));
  if (!isConfirmed && proxyBallotOf(form)) await firstAttempt; // a quick holder is asked too
  form.querySelector(".against")?.remove();
  const ballot = proxyBallotOf(form);
  const given = ballot?.given;
  if (isConfirmed || !given || !ballot.fits || isFollowed(form, given)) return true;

  const template = /** @type {HTMLTemplateElement} */ (document.getElementById("against"));
  const question = /** @type {HTMLElement} */ (template.content.children[0].cloneNode(true));
  const [text, back] = /** @type {Iterable<HTMLElement>} */ (question.children);
  text.textContent = texts.against.replace(/\{name\}|\{answer\}/g, (place) => (place === "{name}" ? ballot.name : given.text));
  back.addEventListener("click", () => {
    question.remove();
    delete form.dataset.changed;
    dropAnswers(form);
    prefill(form, given);
    onChange();
    /** @type {HTMLElement} */ (form.querySelector(":scope > button")).focus();
  });
  form.addEventListener("change", () => question.remove(), { once: true });
  form.append(question);
  focusAndAnnounce(text);
  question.scrollIntoView({ block: "nearest" });
  return false;
}

/**
 * Return whether a form has the instructed answer to every question that has one.
 *
 * @param {HTMLFormElement} form
 * @param {Instruction} given
 */
function isFollowed(form, given) {
  const questionOf = (/** @type {string} */ field) => field.split(".")[0];
  const instructed = new Set(Object.keys(given.fields).map(questionOf));
  const wanted = new Set();
  for (const [field, values] of Object.entries(given.fields)) {
    for (const value of values) if (value) wanted.add(`${field}=${value}`);
  }
  const chosen = [];
  for (const [field, value] of answerFields(form)) {
    if (value && instructed.has(questionOf(field))) chosen.push(`${field}=${value}`);
  }
  return chosen.length === wanted.size && chosen.every((mark) => wanted.has(mark));
}

/**
 * Return whether the form had every field. A candidate may have withdrawn.
 *
 * @param {HTMLFormElement} form
 * @param {Instruction["fields"]} fields
 */
function fill(form, fields) {
  const entries = Object.entries(fields).flatMap(([name, values]) => values.map((value) => /** @type {[string, string]} */ ([name, value])));
  fillIn(form, entries);
  const filled = new FormData(form);
  return Object.entries(fields).every(([name, values]) => values.every((value) => filled.getAll(name).includes(value)));
}

/**
 * Return the names and values of a form's answers. Of cumulative votes, 0 is the same as none.
 *
 * @param {HTMLFormElement} form
 */
function answerFields(form) {
  const voteFields = new Set([...form.querySelectorAll("[data-budget] [type=number]")].map((input) => input.getAttribute("name")));
  const fields = [...new FormData(form)].filter(([name]) => /^q\d/.test(name));
  return fields.filter(([name, value]) => !voteFields.has(name) || Number(value) !== 0);
}

/** @param {HTMLFormElement} form */
export const answersOf = (form) => JSON.stringify(answerFields(form));
