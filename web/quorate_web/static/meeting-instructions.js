// Fills in a holder's ballots with the members' instructions, which the portal has. Only the form for
// all waits for them. The tab keeps them until their vote is over, in case the portal fails.

/** @typedef {{wording: string, text: string, fields: Record<string, string[]>, whole: boolean}} Instruction */

const [TIMEOUT_MS, RETRY_MS] = [5000, 10_000];
const KEY = "quorate-instructions";
const root = /** @type {HTMLElement} */ (document.getElementById("meeting"));
const texts = /** @type {Record<string, string>} */ (root.dataset);
/** @type {Record<string, Record<string, Instruction>>} by card and vote */
let known = {};
let [askedFor, fetchState] = ["", "pending"];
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
    const asked = { method: "POST", body: new URLSearchParams({ meeting: texts.name, session }), signal: AbortSignal.timeout?.(TIMEOUT_MS) };
    const found = await fetch(texts.portal, asked).then((answer) => (answer.ok ? answer.json() : null)).catch(() => null);
    if (askedFor !== step) return;
    fetchState = found ? "done" : "failed";
    if (found) keepInstructions(found);
    else setTimeout(load, RETRY_MS);
    show();
    onChange();
  };
  if (askedFor !== step) {
    [askedFor, fetchState] = [step, "pending"];
    if (step) load();
  }
  show();
}

function show() {
  const panel = /** @type {HTMLElement | null} */ (root.querySelector(".instructed"));
  if (!panel) return;
  const lines = [];
  const warnings = [];
  let isUnknown = false;
  for (const form of root.querySelectorAll("form")) {
    const ballot = /** @type {HTMLElement | null} */ (form.closest(".ballot.proxy"));
    const { card = "", vote = "", name = "" } = ballot?.dataset ?? {};
    if (vote !== panel.dataset.vote || "sending" in form.dataset) continue;
    const given = known[card]?.[vote];
    const fits = given?.wording === panel.dataset.wording;
    const text = given ? (fits ? texts.instruction : texts.amended).replace("{}", () => given.text) : "";
    const note = /** @type {HTMLElement} */ (ballot?.querySelector(".instruction"));
    isUnknown ||= !known[card];
    if (note.textContent !== text) {
      Object.assign(note, { textContent: text, hidden: !text });
      const isFilled = !("changed" in form.dataset) && fill(form, fits ? given.fields : {});
      form.dataset.instructed = !fits ? "" : isFilled && given.whole ? answersOf(form) : "decide";
      if (given && ["", "decide"].includes(form.dataset.instructed)) form.closest("details")?.setAttribute("open", "");
    }
    if (!given) continue;
    if (!fits || form.dataset.instructed === "decide") warnings.push(`${name} – ${text}`);
    const line = Object.assign(document.createElement("li"), { textContent: `${name}: ${given.text}`, dir: "auto" });
    line.dataset.card = card;
    lines.push(line);
  }
  panel.querySelector("ul")?.replaceChildren(...lines);
  const status = /** @type {HTMLElement} */ (root.querySelector(".to-decide"));
  if (fetchState === "pending") warnings.push(texts.loading);
  else if (isUnknown || fetchState === "failed") warnings.push(isUnknown ? texts.notLoaded : texts.stale);
  Object.assign(status, { textContent: warnings.join("\n"), hidden: !warnings.length });
}

/**
 * Return whether the form had every field. A candidate may have withdrawn.
 *
 * @param {HTMLFormElement} form
 * @param {Instruction["fields"]} fields
 */
function fill(form, fields) {
  for (const each of /** @type {NodeListOf<HTMLInputElement>} */ (form.querySelectorAll("[name^=q]"))) {
    if (["radio", "checkbox"].includes(each.type)) each.checked = fields[each.name]?.includes(each.value) ?? false;
    else each.value = fields[each.name]?.[0] ?? "";
  }
  for (const list of form.querySelectorAll("[data-ranking]")) list.dispatchEvent(new Event("filled"));
  const filled = new FormData(form);
  return Object.entries(fields).every(([name, values]) => values.every((value) => filled.getAll(name).includes(value)));
}

/** @param {HTMLFormElement} form */
export const answersOf = (form) => JSON.stringify([...new FormData(form)].filter(([name]) => /^q\d/.test(name)));
