// @ts-check
/** Casting a ballot, and showing the outcome. */

import { SLOW_MS } from "../api/back_off.js";
import { Outdated, sendBallot } from "../api/cast.js";
import { Unavailable } from "../api/http.js";
import { toBase64 } from "../formats/bytes.js";
import { button, buttonRow, paragraph, title } from "../ui/components.js";
import { make } from "../ui/dom.js";
import { saveBallot } from "../ui/downloads.js";
import { _, keyForReason, live } from "../ui/i18n.js";
import { showFinalStep, warnOnLeave } from "../ui/navigation.js";
import { ballotHelp, headingOf, newLink, paperHelp } from "../ui/notices.js";
import { OUTCOMES, Quorum } from "../voter/quorum.js";
import { showDeleted } from "./deleted.js";
import { noteOutcome, wayOn } from "./set.js";
import { showStatus } from "./status.js";

/** @typedef {import("../voter/ballot_store.js").BallotStore} BallotStore */

/** For each refusal, the keys of its heading and its paragraphs. @type {Record<number, string[]>} */
const REFUSALS = {
  [OUTCOMES.ALREADY_CAST]: ["cast.other", "cast.other-why"],
  [OUTCOMES.ELECTION_ANNULLED]: ["cast.annulled", "cast.because"],
  [OUTCOMES.ELECTION_CLOSED]: ["cast.closed", "cast.late"],
  [OUTCOMES.ELECTION_NOT_OPEN]: ["wait.title", "cast.not-counted"],
  [OUTCOMES.GROUP_NOT_ALLOWED]: ["election-not-yours", "cast.not-counted"],
  [OUTCOMES.KEY_REPLACED]: ["cast.replaced", "cast.replaced-do"],
  [OUTCOMES.NUMBER_UNKNOWN]: ["cast.replaced", "cast.replaced-do"],
};

/** What a refusal tells about a ballot of a set, if it leaves the others open. @type {Record<number, object>} */
const NEWS = {
  [OUTCOMES.ALREADY_CAST]: { voted: true },
  [OUTCOMES.ELECTION_ANNULLED]: { is_open: false },
  [OUTCOMES.ON_PAPER]: { on_paper: true },
};

/** By signature, the ballots that were held back. A silent or dishonest server may have cast one. */
const heldBack = new Map();

/**
 * Store a ballot, send it, and show the outcome. If it is held back, return the new status instead.
 *
 * @param {import("../voter/ballot_file.js").Ballot} ballot
 * @param {BallotStore} [wantedStore] none on a shared device
 * @param {number} [seen] as for `sendBallot`
 * @param {HTMLElement} [notice] shown with the receipt
 * @returns {Promise<import("../api/election.js").Status | undefined>}
 */
export async function castBallot(ballot, wantedStore, seen, notice) {
  const store = (await wantedStore?.save(ballot)) ? wantedStore : undefined;
  warnOnLeave(!store);
  const quorum = new Quorum(ballot);
  const status = make("p", { class: "hint", role: "status" });
  document.getElementById("main")?.append(status);
  const slow = setTimeout(() => status.append(live(() => _("Still sending. Keep this page open."))), SLOW_MS);
  const failure = await sendBallot(quorum, seen);
  clearTimeout(slow);
  status.remove();
  if (failure instanceof Outdated) {
    store?.remove(); // else a reload would cast it
    heldBack.set(toBase64(ballot.signature), ballot);
    warnOnLeave(true);
    return failure.now;
  }
  const first = heldBack.get(quorum.otherSignature);
  if (heldBack.delete(quorum.otherSignature)) {
    const text = live(() => _("Your first ballot had already arrived, and it counts. Your changes do not."));
    return castBallot(first, wantedStore, undefined, make("p", { class: "flaw" }, text));
  }
  if (quorum.canNeverCount) store?.remove();
  else await store?.save(quorum.ballot);
  if (quorum.isOver) warnOnLeave(false);
  showOutcome(quorum, failure, store, notice);
}

/**
 * @param {Quorum} quorum
 * @param {unknown} failure
 * @param {BallotStore} [store]
 * @param {HTMLElement} [notice]
 */
function showOutcome({ ballot, result, doubt }, failure, store, notice) {
  const subject = { definition: ballot.definition, ballot, number: ballot.number, store };
  const news = result?.isCast ? { voted: true } : NEWS[result?.outcome ?? 0];
  if (news) noteOutcome(ballot.definition, news);
  if (result?.isCast) {
    showStatus(subject, { isFresh: true, notice });
    return;
  }
  if (result?.outcome === OUTCOMES.ELECTION_DELETED) {
    showDeleted(ballot.definition.title, headingOf(ballot.definition));
    return;
  }
  if (result?.outcome === OUTCOMES.ON_PAPER) {
    showFinalStep(title("paper.title"), paragraph("paper.not-cast"), paperHelp(), wayOn(ballot.definition));
    return;
  }
  const buttons = buttonRow(
    result?.outcome === OUTCOMES.ELECTION_CLOSED
      ? button("cast.look", () => showStatus(subject))
      : button("cast.again", () => castBallot(ballot, store, undefined, notice)),
    !store && button("done.save", () => saveBallot(ballot), "plain"),
  );
  const later = paragraph(store ? "cast.later" : "cast.later-file");
  if (result?.outcome === OUTCOMES.ACCEPTED) {
    const signed = paragraph("cast.signed", { signed: result.signed, majority: ballot.definition.majority });
    showFinalStep(title("cast.unfinished"), signed, paragraph("cast.go-on"), buttons, later);
  } else if (result) {
    const [heading, ...keys] = REFUSALS[result.outcome] ?? ["cast.refused", "cast.not-counted"];
    const reason = result.annulledBecause;
    const paragraphs = keys.map((key) => paragraph(keyForReason(reason, key), { reason }));
    const nextStep = result.outcome === OUTCOMES.ALREADY_CAST ? ballotHelp() : buttons;
    showFinalStep(title(heading), paragraphs, heading === "cast.replaced" && newLink(), nextStep, news && wayOn(ballot.definition));
  } else {
    const isRateLimited = failure instanceof Unavailable && failure.status === 429;
    showFinalStep(
      title("cast.unknown"),
      doubt && paragraph(`error.${doubt.code}`, doubt.details),
      paragraph(isRateLimited ? "often" : "cast.try-again"),
      buttons,
      later,
    );
  }
}
