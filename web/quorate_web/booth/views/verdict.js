// @ts-check
/** Rendering the verification's result: any problem, who is at fault, and what to do. */

import { voteSummary } from "../form/summary.js";
import { toBase64 } from "../formats/bytes.js";
import { button, fold, paragraph } from "../ui/components.js";
import { make, saveFile } from "../ui/dom.js";
import { fileName } from "../ui/downloads.js";
import { keyFor, localized } from "../ui/i18n.js";
import { ballotHelp } from "../ui/notices.js";

/** @typedef {import("../audit/record.js").Verdict} Verdict */

/** Findings that the list of checks already shows. */
const LOOKED_FOR = new Set(["ballot-not-on-board", "ballot-dropped"]);
export const ALARM = Object.freeze({ class: "problem", role: "alert", "data-alarm": true });
const SIGNS = Object.freeze({ found: "✓", "not-yet": "…", missing: "✗" });

/** Return the key of the heading for a ballot's checks. @param {Verdict} verdict */
export function summaryOf({ checks, findings, reached, unaccepted, vote }) {
  // Other flaws in the record, or a key that is not the voter's, are still an alarm.
  const isRestSound = findings.every(({ code }) => LOOKED_FOR.has(code)) && checks[0].state === "found";
  if (unaccepted && isRestSound) return "unaccepted.title";
  if (checks.some(({ state }) => state === "missing")) return "found.missing";
  if (findings.length) return "found.doubt";
  if (reached === "annulled") return "found.annulled";
  if (checks.some(({ state }) => state === "not-yet")) return "found.so-far";
  return vote ? "found.all" : "found.withheld";
}

/** Return whether a result is published for the list that has the ballot's vote. @param {Verdict} verdict */
export const isInCount = (verdict) => summaryOf(verdict) === "found.all" && ["outcome", "final"].includes(verdict.reached);

/** Say whose word the totals of a members' copy rest on. @param {{isUnsigned: boolean}} verdict */
export const recountCaveat = ({ isUnsigned }) => [localized(isUnsigned ? "check.unsigned" : "check.signed"), " ", localized("check.auditor")];

/**
 * Say that ballots are in a members' copy, which cannot show that the totals count them.
 *
 * @param {{isUnsigned: boolean}} verdict
 * @param {{own: number, proxies: number}} counts of the ballots
 */
export function renderUnchanged(verdict, { own, proxies }) {
  const sentence = (/** @type {string} */ key, /** @type {number} */ count) => count > 0 && [localized(key, { count }), " "];
  const done = make("span", { class: "done" }, sentence("check.unchanged", own), sentence("check.unchanged-proxies", proxies));
  return make("p", {}, done, recountCaveat(verdict));
}

/**
 * Return the result of a voter's checks. Its heading sums it up.
 *
 * @param {import("./status.js").Subject} subject
 * @param {Verdict} verdict
 * @param {Uint8Array} record the one that was checked
 */
export function renderVerdict(subject, verdict, record) {
  const { ballot, definition, isVoteHidden } = subject;
  if (!ballot) return renderWithoutSeed(subject, verdict, record);
  const { checks, vote, tracker, paper, unaccepted } = verdict;
  const heading = summaryOf(verdict);
  if (heading === "unaccepted.title") return neverAccepted(unaccepted, paper);
  const isAlarm = heading === "found.missing" || heading === "found.doubt";
  const isOnlyUnchanged = heading === "found.all" && (verdict.isMembersCopy || mayBeMisread(verdict, isVoteHidden));
  const lines = checks.map(({ what, who = "", state }) =>
    make(
      "li",
      { class: state === "missing" ? "flaw" : state === "found" ? "done" : "" },
      make("span", { "aria-hidden": "true" }, `${SIGNS[state]} `),
      localized(keyFor(definition, `look.${what.startsWith("layer-") ? "layer" : what}.${state}`), { who }),
    ),
  );
  return make(
    "div",
    isAlarm ? ALARM : { class: "receipt" },
    make("h3", {}, localized(isOnlyUnchanged ? "written.ballot" : heading)),
    heading !== "found.doubt" && make("ul", { class: "looks" }, lines),
    Boolean(paper) && markLines(paper),
    vote &&
      !isVoteHidden &&
      fold(
        "found.show",
        paragraph(verdict.isMembersCopy ? "found.opened" : "found.vote"),
        make("p", { class: "code", translate: "no" }, tracker),
        voteSummary(definition.questions, vote),
      ),
    isAlarm && renderFindings(subject, verdict, record),
  );
}

/** Return whether a review may have gone against a voter's intent. @param {import("../audit/write_ins.js").Decision} decision */
const isDoubtful = ({ isUnlike, name }) => isUnlike || !name;

/**
 * Return whether a review keeps the page from saying that a vote counts as it was meant.
 * Where others use the browser, any review does: the answer must not depend on the vote.
 *
 * @param {Verdict} verdict
 */
export function mayBeMisread({ decisions }, isVoteHidden = false) {
  if (!decisions) return false;
  return isVoteHidden || decisions.some(isDoubtful);
}

/** Say whom a voter's written names count for, or how to see that in private. @param {Verdict} verdict */
export function renderDecisions({ decisions }, isVoteHidden = false) {
  if (decisions && isVoteHidden) return make("div", { class: "note warn" }, paragraph("written.hidden"));
  if (!decisions?.length) return "";
  const lines = decisions.map(({ exceedsLimit, name, spelling }) => {
    if (!name) return paragraph("written.invalid", { spelling });
    return paragraph(exceedsLimit ? "written.excess" : "written.accepted", { spelling, name });
  });
  if (!decisions.some(isDoubtful)) return make("div", { class: "note" }, lines);
  return make("div", { class: "note warn" }, lines, paragraph("written.misread"));
}

/**
 * Say whether the public list has a ballot that the voter's key has signed.
 *
 * @param {import("./status.js").Subject} subject
 * @param {Verdict} verdict
 * @param {Uint8Array} record
 */
function renderWithoutSeed(subject, verdict, record) {
  const { hasVoted, key } = subject;
  const [{ state }] = verdict.checks;
  const isOwn = key && verdict.listedKey === toBase64(key);
  let outcome = "listed.not-yet";
  if (state === "found") outcome = hasVoted ? "listed.lost" : "listed.none";
  if (state === "missing") outcome = isOwn ? "listed.own" : "listed.other";
  if (verdict.paper) outcome = hasVoted && state !== "not-yet" ? "listed.lost" : `listed.paper.${verdict.paper}`;
  const isAlarm = outcome === "listed.lost" || outcome === "listed.other" || verdict.findings.length > 0;
  return make(
    "div",
    isAlarm ? ALARM : { class: "receipt" },
    make("h3", {}, localized(verdict.findings.length ? "found.doubt" : outcome)),
    isOwn && paragraph("listed.limit"),
    isOwn && !hasVoted && ballotHelp(), // otherwise the page begins with it
    Boolean(verdict.paper) && paragraph("listed.paper.limit"),
    isAlarm && renderFindings(subject, verdict, record),
  );
}

/** @param {string} paper */
const markLines = (paper) => [make("p", {}, make("strong", {}, localized(`listed.paper.${paper}`))), paragraph("listed.paper.limit")];

/** @param {string} unaccepted @param {string} paper */
const neverAccepted = (unaccepted, paper) =>
  make(
    "div",
    { class: "receipt" },
    make("h3", {}, localized("unaccepted.title")),
    paragraph("unaccepted.why"),
    paper ? markLines(paper) : paragraph(unaccepted === "other-cast" ? "unaccepted.other-cast" : "unaccepted.none-cast"),
    paragraph("unaccepted.receipt"),
  );

/**
 * @param {import("./status.js").Subject} subject
 * @param {Verdict} verdict
 * @param {Uint8Array} record
 */
function renderFindings({ definition, isVoteHidden }, { findings, evidence }, record) {
  const items = findings.map(({ code, who, details }) => {
    const isShown = LOOKED_FOR.has(code);
    const names = who.length > 0 && make("strong", {}, localized("wrong.who", { who: who.join(", ") }));
    return (!isShown || names) && make("li", {}, !isShown && localized(`error.${code}`, details), " ", names);
  });
  const readers = findings.find(({ code }) => code === "ballot-dropped")?.details.readers;
  const secret =
    readers === undefined ? "wrong.no-vote" : readers ? "wrong.readers" : "wrong.shows-vote";
  return [
    make("ul", {}, items),
    paragraph(definition.meeting ? "wrong.chair" : keyFor(definition, "wrong.do")),
    evidence && !isVoteHidden
      ? [paragraph(secret, { readers: readers ?? "" }), button("wrong.save", () => saveFile(`${fileName(definition.title)}.evidence.json`, evidence))]
      : offerRecord(record),
    evidence && isVoteHidden && paragraph("wrong.hidden"),
  ].flat();
}

/** @param {Uint8Array} record */
export const offerRecord = (record) => [paragraph("check.keep"), button("verify.record", () => saveFile("election.qrecord", record))];
