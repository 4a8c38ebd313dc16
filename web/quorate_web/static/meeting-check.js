// @ts-check
// A phone checks its secret ballots once their result is there, also if the meeting has moved on.
//
// Rule 1. Each phone waits for a random time, which grows with the hall.
// Rule 2. It downloads nothing unasked while a vote is open, and breaks off when one opens.
// Rule 3. An earlier vote's check moves to the agenda. An alarm stays in sight.
import { pause } from "/booth/api/back_off.js";
import { make, verbatim } from "/booth/ui/dom.js";
import { checkResult } from "/booth/views/result_check.js";

const [SPREAD_MS_PER_VOTER, MIN_SPREAD_MS, MAX_SPREAD_MS] = [100, 3000, 120_000];
const TRIES = 3;

/**
 * Return the function to call whenever the page has changed.
 *
 * @param {(e: string) => boolean} isKnown whether this page has shown a vote's ballot or result
 * @param {(e: string) => Promise<import("/booth/voter/ballot_file.js").Ballot[]>} ballotsOf
 */
export function resultChecks(isKnown, ballotsOf) {
  /** By the vote's hash and its result. @type {Map<string, HTMLElement>} */
  const boxes = new Map();
  let quiet = new AbortController(); // aborted while a vote is open

  /** @param {number} voters @returns {import("/booth/views/result_check.js").Schedule} */
  const schedule = (voters) => async (task) => {
    for (let failures = 0; ; ) {
      await pause(Math.random() * Math.min(MIN_SPREAD_MS + voters * SPREAD_MS_PER_VOTER, MAX_SPREAD_MS));
      const { signal } = quiet;
      try {
        if (!signal.aborted) return await task(signal);
      } catch (error) {
        if (!signal.aborted && ++failures === TRIES) throw error;
      }
    }
  };

  /** @param {string} e @param {string} result */
  function begin(e, result) {
    const box = make("div", { class: "vote-check", "aria-live": "polite" });
    boxes.set(e + result, box);
    checkResult(box, result, () => ballotsOf(e), schedule(JSON.parse(result).voted)).then(update);
    return box;
  }

  function update() {
    if (document.querySelector("#meeting[data-state=open]")) quiet.abort();
    else if (quiet.signal.aborted) quiet = new AbortController();
    const placed = new Set();
    for (const slot of /** @type {NodeListOf<HTMLElement>} */ (document.querySelectorAll("[data-result]"))) {
      const { e = "", result = "", title = "" } = slot.dataset;
      const isCurrent = slot.closest("#meeting");
      if (!isCurrent && !isKnown(e)) continue;
      const box = boxes.get(e + result) ?? begin(e, result);
      if (placed.has(box) || box.closest("#alarms")) continue;
      placed.add(box);
      if (!isCurrent && box.querySelector(".problem")) document.getElementById("alarms")?.append(make("details", { open: true }, verbatim("summary", title, { class: "flaw" }), box));
      else if (box.parentElement !== slot) slot.append(box);
    }
  }

  return update;
}
