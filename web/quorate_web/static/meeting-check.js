// @ts-check
// A phone checks its secret ballots once their result is there, also if the meeting has moved on.
//
// Rule 1. Each phone waits for a random time, which grows with the hall.
// Rule 2. It downloads no record while a vote is open, and breaks off when one opens.
// Rule 3. An earlier vote's check moves to the agenda. An alarm stays above the ballot, and a
// check that needs a tap below it.
// Rule 4. After a reload, it checks the earlier votes whose ballots it has, unless they have passed.
import { pause } from "/booth/api/back_off.js";
import { make, verbatim } from "/booth/ui/dom.js";
import { checkResult } from "/booth/views/result_check.js";
import { hasSeveralVoters } from "/booth/voter/remembered_code.js";

const [SPREAD_MS_PER_VOTER, MIN_SPREAD_MS, MAX_SPREAD_MS] = [100, 3000, 120_000];
const TRIES = 3;

/**
 * Return the function to call whenever the page has changed.
 *
 * @param {{number: number, code: string}} member
 * @param {(e: string) => Promise<import("/booth/voter/ballot_file.js").Ballot[]>} ballotsOf
 */
export function resultChecks(member, ballotsOf) {
  /** By the vote's hash and its result. @type {Map<string, HTMLElement>} */
  const boxes = new Map();
  const searched = new Set();
  const isVoteHidden = hasSeveralVoters(document.querySelector(".logins") !== null);
  const passName = (/** @type {string} */ e) => `quorate-passed ${e} ${member.number}`;
  let quiet = new AbortController(); // aborted while a vote is open

  /** @param {number} voters @returns {import("/booth/views/result_check.js").Schedule} */
  const schedule = (voters) => async (task, isAsked) => {
    for (let failures = 0, waits = !isAsked; ; waits = true) {
      if (waits) await pause(Math.random() * Math.min(MIN_SPREAD_MS + voters * SPREAD_MS_PER_VOTER, MAX_SPREAD_MS));
      const { signal } = quiet;
      try {
        if (!signal.aborted) return await task(signal);
      } catch (error) {
        if (!signal.aborted && (isAsked || ++failures === TRIES)) throw error;
      }
    }
  };

  /** @param {string} e @param {string} result */
  function begin(e, result) {
    const box = make("div", { class: "vote-check", "aria-live": "polite" });
    boxes.set(e + result, box);
    const onShown = (/** @type {boolean} */ hasPassed) => {
      withStorage((storage) => storage.setItem(passName(e), hasPassed ? result : ""));
      update();
    };
    const findDrawing = () => box.closest("#meeting"); // an earlier vote has only a line on the agenda
    checkResult(box, result, () => ballotsOf(e), { findDrawing, schedule: schedule(JSON.parse(result).voted), isVoteHidden, onShown });
    return box;
  }

  /** Apply rule 4. The member may type their code only later. @param {string} e @param {string} result */
  async function resume(e, result) {
    if (quiet.signal.aborted || !member.code || searched.has(e + result)) return;
    searched.add(e + result);
    if (withStorage((storage) => storage.getItem(passName(e))) === result) return;
    const ballots = await ballotsOf(e).catch(() => null); // the check tries again, and reports a failure
    if (ballots?.length === 0 || boxes.has(e + result)) return;
    begin(e, result);
    update();
  }

  function update() {
    if (document.querySelector("#meeting[data-state=open]")) quiet.abort();
    else if (quiet.signal.aborted) quiet = new AbortController();
    const placed = new Set();
    for (const slot of /** @type {NodeListOf<HTMLElement>} */ (document.querySelectorAll("[data-result]"))) {
      const { e = "", result = "", title = "" } = slot.dataset;
      const isCurrent = slot.closest("#meeting");
      const box = boxes.get(e + result) ?? (isCurrent && begin(e, result));
      if (!box) resume(e, result);
      if (!box || placed.has(box)) continue;
      placed.add(box);
      const [titled, isAlarm] = [box.closest("#alarms > *, #checks > *"), box.querySelector(".problem") !== null];
      if (titled || (!isCurrent && box.querySelector(".problem, button"))) {
        const list = document.getElementById(isAlarm ? "alarms" : "checks");
        if (list?.contains(box)) continue;
        titled?.remove();
        list?.append(make("details", { open: true }, verbatim("summary", title, { class: isAlarm && "flaw" }), box));
        if (titled && !quiet.signal.aborted) list?.scrollIntoView(); // the member is waiting for it further down
      } else if (box.parentElement !== slot) slot.append(box);
    }
  }

  return update;
}

/** @param {(storage: Storage) => unknown} use */
function withStorage(use) {
  try {
    return use(sessionStorage);
  } catch {
    return null; // storage is blocked or full
  }
}
