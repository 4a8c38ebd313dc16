// @ts-check
/**
 * Checking this browser's ballots beside a result: on its page, and on a phone in a meeting.
 *
 * Rule 1. A vote is "in the count" only if it is in the published list, and that list gives the
 * result that the page shows: its data, and the outcomes and charts that were drawn from it. If the
 * page or the list is false, `result.css` strikes the result out. A members' copy gives no result, so
 * there the page's is compared with the signed one, and the ballot is only "opened unchanged".
 * Rule 2. A record that can't be had, or that has no result yet, is no alarm and no success.
 * Rule 3. Neither the vote nor its tracker is put on the page. A written name is, once a review has
 * decided whom it counts for, because only its voter knows if that is right. It stays hidden where
 * others use the browser: there every voter reads the same words about the review.
 */

import { downloadRecord, largeRecordMegabytes } from "../api/http.js";
import { falseResultCode } from "../audit/recount.js";
import { checkInWorker } from "../audit/worker_client.js";
import { CodedError } from "../errors.js";
import { toBase64 } from "../formats/bytes.js";
import { button, hint, paragraph } from "../ui/components.js";
import { make } from "../ui/dom.js";
import { keyFor, localized } from "../ui/i18n.js";
import { showsResults } from "./picture_check.js";
import { ALARM, isInCount, mayBeMisread, offerRecord, renderDecisions, renderUnchanged, renderVerdict, summaryOf } from "./verdict.js";

/** @typedef {import("../voter/ballot_file.js").Ballot} Ballot */
/** @typedef {import("../ui/dom.js").Child} Child */
/** Runs a task that downloads, when it is this phone's turn. @typedef {<T>(task: (signal?: AbortSignal) => Promise<T>, isAsked: boolean) => Promise<T>} Schedule */

/**
 * Run the check, and show its course in a box. Never throws.
 *
 * @param {HTMLElement} box
 * @param {string} shown the JSON from which the page's result is rendered
 * @param {() => Promise<Ballot[]>} findBallots
 * @param {object} options
 * @param {() => ParentNode | null} options.findDrawing the element around the result, if the page still has it
 * @param {Schedule} [options.schedule]
 * @param {Child[]} [options.elsewhere] more advice for a browser that has no ballot
 * @param {boolean} [options.isVoteHidden] others use this browser, so offer no evidence that shows the vote
 * @param {(hasPassed: boolean) => void} [options.onShown] called after each try
 */
export function checkResult(box, shown, findBallots, { findDrawing, schedule = (task) => task(), elsewhere = [], isVoteHidden = false, onShown }) {
  const show = (/** @type {Child[]} */ content) => box.replaceChildren(make("div", {}, content));
  let mayBeLarge = false;

  async function run(isAsked = true) {
    show([make("p", { class: "hint checking" }, localized("check.busy"))]);
    let hasPassed = false;
    try {
      const ballots = await findBallots();
      show(ballots.length ? await schedule((signal) => check(ballots, signal), isAsked) : [hint("check.elsewhere"), ...elsewhere]);
      hasPassed = ballots.length > 0 && !box.querySelector(".problem, .warn, button");
    } catch {
      show([hint("check.failed"), button("verify.again", run, "plain")]);
    }
    onShown?.(hasPassed);
  }

  /** @param {Ballot[]} ballots @param {AbortSignal} [signal] @returns {Promise<Child[]>} */
  async function check(ballots, signal) {
    const [{ definition }] = ballots;
    const e = toBase64(definition.e);
    const size = mayBeLarge ? 0 : await largeRecordMegabytes(e);
    mayBeLarge = true;
    if (size) return [hint("check.large", { size }), button("check.go", run, "plain")];
    const record = await downloadRecord(e, signal);
    try {
      return await report(record, ballots, shown, { findDrawing, isVoteHidden });
    } catch (error) {
      if (!(error instanceof CodedError && error.code === "record-other")) throw error;
      const texts = [paragraph("error.record-other"), paragraph(keyFor(definition, "wrong.do"))];
      return [make("div", ALARM, texts, offerRecord(record))];
    }
  }

  return run(false);
}

/**
 * @param {Uint8Array} record
 * @param {Ballot[]} ballots
 * @param {string} shown
 * @param {{findDrawing: () => ParentNode | null, isVoteHidden: boolean}} options
 * @returns {Promise<Child[]>}
 */
async function report(record, ballots, shown, { findDrawing, isVoteHidden }) {
  /** @type {Child[]} */
  const others = [];
  const counted = { own: 0, proxies: 0 };
  /** @type {Child[]} */
  const reviewed = [];
  /** The verdict on a ballot that a members' copy has. */
  let unchanged = null;
  for (const ballot of ballots) {
    const { definition, number } = ballot;
    const verdict = await checkInWorker(record, { ballot, number, shown });
    const drawing = findDrawing();
    if (drawing && !verdict.findings.length && !showsResults(drawing, definition, shownResults(shown))) {
      verdict.findings.push({ code: falseResultCode(verdict), who: [], details: {} });
    }
    const summary = summaryOf(verdict);
    const isProxy = Boolean(definition.meeting?.entitled.proxies.some(([, , card]) => card === number));
    const whose = isProxy && hint("check.proxy");
    const decisions = renderDecisions(verdict, isVoteHidden);
    if (decisions) reviewed.push(whose, decisions);
    const rendered = renderVerdict({ ballot, definition, number, isVoteHidden }, { ...verdict, vote: null }, record);
    if (summary === "found.doubt" || summary === "found.missing") {
      for (const passed of rendered.querySelectorAll(".looks > :not(.flaw)")) passed.remove();
      rendered.classList.toggle("disproved", verdict.findings.length > 0);
      if (summary === "found.doubt") return [rendered]; // it holds for every ballot
      others.push(whose, rendered);
    } else if (isInCount(verdict) && verdict.isMembersCopy) {
      unchanged = verdict;
      counted[isProxy ? "proxies" : "own"]++;
    } else if (isInCount(verdict) && mayBeMisread(verdict, isVoteHidden)) reviewed.push(hint("written.ballot"));
    else if (isInCount(verdict)) counted[isProxy ? "proxies" : "own"]++;
    else if (summary === "found.withheld") others.push(whose, ...withheld(definition));
    else if (summary === "unaccepted.title") others.push(whose, rendered);
    else throw new Error("the record has no result");
  }
  if (unchanged) return [...reviewed, renderUnchanged(unchanged, counted), ...others];
  const done = (/** @type {string} */ key, /** @type {number} */ count) => count > 0 && make("p", { class: "done" }, localized(key, { count }));
  return [...reviewed, done("check.counted", counted.own), done("check.proxies", counted.proxies), ...others];
}

/** Return a page's results, after any review of write-ins. @param {string} shown */
function shownResults(shown) {
  const { questions, write_ins = {} } = JSON.parse(shown);
  const reviewed = new Map(Object.entries(write_ins));
  return questions.map((/** @type {{id: string}} */ result) => reviewed.get(result.id) ?? result);
}

/** @param {Ballot["definition"]} definition */
const withheld = ({ classes, min_cast }) => [paragraph("found.withheld"), hint(classes.length > 1 ? "about.withheld" : "about.withheld-all", { least: min_cast })];
