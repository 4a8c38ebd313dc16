// @ts-check
/**
 * The last step, and the page of a returning voter. It verifies each stage as it is published.
 *
 * The page downloads the whole record, as everybody does, and searches locally. So no server learns
 * which ballot is the voter's.
 */

import { fetchStatus, recentStatus, resultAddress } from "../api/election.js";
import { downloadRecord, largeRecordMegabytes } from "../api/http.js";
import { checkInWorker } from "../audit/worker_client.js";
import { CodedError } from "../errors.js";
import { toBase64 } from "../formats/bytes.js";
import { button, buttonRow, fold, hint, paragraph, successBox, title } from "../ui/components.js";
import { make, verbatim } from "../ui/dom.js";
import { saveBallot } from "../ui/downloads.js";
import { keyFor, keyForReason, localized, translate } from "../ui/i18n.js";
import { showFinalStep } from "../ui/navigation.js";
import { ballotHelp, headingOf, paperHelp } from "../ui/notices.js";
import { isVoteHidden } from "../ui/session.js";
import { showDeleted } from "./deleted.js";
import { nextLinks } from "./next.js";
import { annulledNotes, castBox, finishedTitle, hasBallotsLeft, numberForFile, overviewButton, setResultAddress, wayOn } from "./set.js";
import { isInCount, mayBeMisread, renderDecisions, renderUnchanged, renderVerdict } from "./verdict.js";

const POLL_MS = 20_000; // and up to as much again, so that not all pages ask at once
const JUST_CAST_MS = 35_000; // an open ballot asks more often, and the nodes have just accepted it
const HAS_RECORD = new Set(["OPENING", "COUNTED", "PROVISIONAL", "FINAL", "ANNULLED"]);
const HAS_RESULT = new Set(["PROVISIONAL", "FINAL"]);

/** @typedef {import("../voter/ballot_file.js").Ballot} Ballot */
/** @typedef {import("../voter/ballot_store.js").BallotStore} BallotStore */
/**
 * The ballot to look for. `store`: where this device keeps it. Without a ballot, `key` is the
 * voter's public ballot key and `hasVoted` and `isOnPaper` are the server's claims.
 *
 * @typedef {{definition: import("../formats/definition.js").Definition, number: number,
 *   ballot: Ballot | null, store?: BallotStore, key?: Uint8Array, hasVoted?: boolean,
 *   isOnPaper?: boolean, isVoteHidden?: boolean}} Subject
 */

/**
 * Show a ballot's status, and keep it current.
 *
 * @param {Subject} subject
 * @param {{isFresh?: boolean, notice?: import("../ui/dom.js").Child, extras?: import("../ui/dom.js").Child[]}} [options]
 *   `isFresh`: the ballot was cast just now
 */
export function showStatus(subject, { isFresh = false, notice, extras = [] } = {}) {
  const { ballot, definition, hasVoted, isOnPaper, store } = subject;
  const isCast = ballot && ballot.signers.length >= definition.majority;
  /** @type {HTMLElement} */
  let heading = title(ballot ? "watch.title" : "cast.closed");
  const advice = paragraph(store ? "done.later" : "done.not-kept");
  const boxOfSet = isFresh ? castBox(definition, advice) : null;
  if (isFresh) heading = boxOfSet ?? successBox(title("done.title"), advice);
  else if (isCast || hasVoted) heading = title("voted.title");
  else if (isOnPaper) heading = title("paper.title");
  const monitor = new Monitor({ ...subject, isVoteHidden: isVoteHidden() }, () => heading.replaceWith(title("watch.title")));
  const details = [
    isCast && hint("done.signed", { count: ballot.signers.length }),
    hasVoted && hint("voted.once"),
    monitor.element,
    ballot && store && numberForFile(ballot.number),
    ballot && store && (isVoteHidden() ? hint("who.hidden") : storageOptions(ballot, store)),
  ];
  showFinalStep(
    heading,
    verbatim("p", (isFresh && finishedTitle()) || headingOf(definition), { class: "lead" }),
    notice,
    !isFresh && annulledNotes(),
    hasVoted && [paragraph("voted.elsewhere"), ballotHelp()],
    monitor.summary,
    monitor.resultLink,
    isOnPaper && [paragraph("paper.only"), paperHelp()],
    ...(ballot && isFresh && !store ? saveOffer(ballot, heading.contains(advice) ? null : advice) : []),
    !isFresh && wayOn(definition),
    !hasBallotsLeft() && nextLinks(definition),
    ...(isFresh ? [fold("done.receipt", ...details)] : details),
    ...extras,
    overviewButton(),
  );
  monitor.run(isFresh ? () => recentStatus(definition, JUST_CAST_MS) : fetchStatus);
}

/** Offer the file of a ballot that this browser has not kept. @param {Ballot} ballot @param {Node | null} advice */
const saveOffer = (ballot, advice) => [advice, numberForFile(ballot.number), buttonRow(button("done.save", () => saveBallot(ballot)))];

/** @param {Ballot} ballot @param {BallotStore} store */
function storageOptions(ballot, store) {
  const state = make("p", { role: "status" }, localized("done.kept"));
  const remove = () => {
    store.remove();
    state.replaceChildren(localized("done.removed"));
  };
  const buttons = buttonRow(button("done.save", () => saveBallot(ballot), "plain"), button("done.remove", remove, "plain"));
  return fold("done.storage", state, buttons);
}

/** Say what the result has made of a ballot. @param {import("../audit/record.js").Verdict} verdict */
function summarize(verdict, isHidden = false) {
  if (!isInCount(verdict)) return [];
  const decisions = renderDecisions(verdict, isHidden);
  if (verdict.isMembersCopy) return [decisions, renderUnchanged(verdict, { own: 1, proxies: 0 })];
  if (mayBeMisread(verdict, isHidden)) return [decisions];
  return [decisions, make("p", { class: "done" }, localized("check.counted"))];
}

/** Polls the election, and checks the record whenever it has grown. */
class Monitor {
  #subject;
  #onAlarm;
  #heading = make("h2", { id: "status" });
  #stage = make("p", { role: "status" });
  #progress = make("progress", { max: 1, value: 0, hidden: true, "aria-labelledby": "status" });
  #verdict = make("div", { "aria-live": "polite" });
  summary = make("div", { class: "vote-check" });
  resultLink = make("a", { class: "button", hidden: true }, localized("watch.result"));
  #checkedRecord = "";
  #isFinished = false;
  #mayBeLarge = false;
  /** @type {Promise<void>} */
  #queue = Promise.resolve();

  /** @param {Subject} subject @param {() => void} onAlarm called if a check fails */
  constructor(subject, onAlarm) {
    this.#onAlarm = onAlarm;
    this.#subject = subject;
    this.resultLink.href = setResultAddress() ?? resultAddress(subject.definition, subject.isVoteHidden ? undefined : subject.store?.link);
    this.#heading.append(localized(subject.ballot || subject.hasVoted || subject.isOnPaper ? "watch.fate" : "watch.nobody"));
    this.element = make(
      "section",
      { class: "card", "aria-labelledby": "status" },
      this.#heading,
      this.#stage,
      this.#progress,
      this.#verdict,
      buttonRow(button("watch.now", () => this.#refresh(), "plain")),
    );
  }

  /** Poll until the election is final, or the page shows something else. */
  async run(ask = fetchStatus) {
    do {
      await this.#refresh(ask).catch((error) => this.#showStage(error instanceof CodedError ? `error.${error.code}` : "silent", error.details));
      ask = fetchStatus;
      await new Promise((resolve) => setTimeout(resolve, POLL_MS * (1 + Math.random())));
    } while (!this.#isFinished && this.element.isConnected);
  }

  /** Update after any update in progress. Throws Unavailable, and CodedError for an unreadable record. */
  #refresh(ask = fetchStatus) {
    const updated = this.#queue.then(() => this.#update(ask));
    this.#queue = updated.catch(() => {});
    return updated;
  }

  async #update(ask = fetchStatus) {
    const status = await ask(this.#subject.definition);
    if (status.stage === "DELETED") {
      this.#isFinished = true;
      if (this.element.isConnected) showDeleted(this.#subject.definition.title, headingOf(this.#subject.definition));
      return;
    }
    if (status.stage !== "OPEN") this.element.closest("details")?.setAttribute("open", "");
    if (status.paper_until) {
      this.#isFinished = true; // that can take weeks; the button still asks
      this.#showStage("stage.paper", { when: { end: new Date(status.paper_until) } });
      return;
    }
    if (status.stage === "ANNULLED") this.#heading.replaceChildren(localized("cast.annulled"));
    const { definition } = this.#subject;
    const hasDeadline = status.stage === "PROVISIONAL" && definition.complaints > 0;
    const key = hasDeadline ? "stage.PROVISIONAL" : keyFor(definition, `stage.${status.stage}`);
    this.#showStage(keyForReason(status.annulled_because, key), {
      ends: { end: new Date(status.ends) },
      who: status.waits_for,
      until: { end: new Date(status.complaints_until) },
      reason: status.annulled_because,
    });
    this.resultLink.hidden = !HAS_RESULT.has(status.stage);
    if (!HAS_RECORD.has(status.stage) || status.record === this.#checkedRecord) return;
    const size = this.#mayBeLarge ? 0 : await largeRecordMegabytes(toBase64(this.#subject.definition.e));
    if (size) {
      const agree = () => {
        this.#mayBeLarge = true;
        return this.#refresh();
      };
      if (!this.summary.querySelector("button")) this.summary.replaceChildren(hint("check.large", { size }), buttonRow(button("check.go", agree)));
      return;
    }
    const { verdict, record } = await this.#check();
    this.summary.replaceChildren(...summarize(verdict, this.#subject.isVoteHidden));
    this.#checkedRecord = status.record;
    this.#isFinished = verdict.reached === "final" || verdict.reached === "annulled";
    this.#verdict.replaceChildren(renderVerdict(this.#subject, verdict, record));
    if (this.#verdict.querySelector(".problem")) this.#onAlarm();
    if (this.element.isConnected) document.title = this.#verdict.querySelector("h3")?.textContent ?? "";
  }

  async #check() {
    const { ballot, definition, number } = this.#subject;
    this.#progress.hidden = false;
    try {
      const record = await downloadRecord(toBase64(definition.e));
      const progress = (/** @type {number} */ part) => void (this.#progress.value = part);
      const verdict = await checkInWorker(record, { ballot, number }, progress);
      if (toBase64(verdict.e) !== toBase64(definition.e)) throw new CodedError("record-other");
      return { verdict, record };
    } finally {
      this.#progress.hidden = true;
    }
  }

  /**
   * @param {string} key
   * @param {import("../ui/i18n.js").Values} [values]
   */
  #showStage(key, values) {
    if (this.#stage.textContent === translate(key, values)) return; // else it is read aloud again
    this.#stage.replaceChildren(localized(key, values));
  }
}
