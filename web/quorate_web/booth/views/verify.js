// @ts-check
/** "Verify this election": the page on which any reader of a result checks it. */

import { fetchDefinition, fetchMisplaced, fetchPartList } from "../api/election.js";
import { Unavailable, downloadRecord, recordAddress } from "../api/http.js";
import { runInWorker } from "../audit/worker_client.js";
import { winnersOf } from "../counting/margins.js";
import { withNewNames } from "../counting/write_ins.js";
import { CodedError } from "../errors.js";
import { choiceName } from "../form/rules.js";
import { toBase64 } from "../formats/bytes.js";
import { formatWeight } from "../formats/definition.js";
import { needsWeights } from "../formats/questions.js";
import { button, buttonRow, hint, paragraph, successBox, title } from "../ui/components.js";
import { grouped, make, saveFile, verbatim } from "../ui/dom.js";
import { _, keyFor, live, localized, numberFormat, translate, withName } from "../ui/i18n.js";
import { showFinalStep, showStep } from "../ui/navigation.js";
import { fingerprintOf, headingOf } from "../ui/notices.js";
import { readTokenOf } from "../voter/read_token.js";
import { VoterError } from "../voter/voter_error.js";
import { showDeleted } from "./deleted.js";
import { recountCaveat } from "./verdict.js";
import { spellingTable, writeInLines } from "./write_in_report.js";

/** @typedef {import("../audit/election.js").Report} Report */

/**
 * Download an election's record, verify it, and show the report.
 *
 * @param {string} e the election's hash, base64url
 * @param {string} readToken from the link, if the election is for members only
 */
export function showVerification(e, readToken) {
  const step = make("p", { id: "step", role: "status" });
  const bar = make("progress", { max: 1, "aria-labelledby": "step" });
  const progress = (/** @type {number} */ part, /** @type {string} */ name) => {
    bar.value = part;
    if (step.textContent !== translate(`verify.step.${name}`)) step.replaceChildren(localized(`verify.step.${name}`));
  };
  const start = button("verify.again", async () => {
    start.hidden = true;
    try {
      progress(0, "download");
      if (readToken) await fetchDefinition(e, readToken);
      /** @type {Report} */
      const report = await runInWorker({ task: "election", record: await downloadRecord(e) }, progress);
      if (toBase64(report.definition.e) !== e) throw new CodedError("record-other");
      // A record with findings is reported even if its server has nothing more to say.
      if (report.findings.length) showReport(report, [], await fetchPartList(e).catch(() => null));
      else showReport(report, await fetchMisplaced(e), await fetchPartList(e));
    } catch (error) {
      if (error instanceof Unavailable && error.status === 404) throw new VoterError("verify.unknown");
      if (!(error instanceof Unavailable && error.isGone)) throw error;
      showDeleted((await fetchDefinition(e).catch(() => null))?.title);
    } finally {
      start.hidden = false;
    }
  });
  showStep(title("verify.title"), make("section", {}, step, bar, start));
  start.click();
}

/**
 * @param {Report} report
 * @param {string[]} misplaced the IDs of the questions with answers in the wrong order
 * @param {Awaited<ReturnType<typeof fetchPartList>>} partList
 */
function showReport(report, misplaced, partList) {
  const { ballots, closedEarly, corrections, definition, doubts, findings, isMembersCopy, meeting, paper, reached, results } = report;
  const sections = (results ?? []).map((result, at) => resultSection(report, result, at, misplaced));
  const { printed } = partList ?? definition;
  const isSound = !findings.length;
  const passed = (/** @type {string} */ key, values = {}) =>
    make("li", {}, make("span", { class: "done", "aria-hidden": "true" }, "✓ "), localized(keyFor(definition, key), values));
  showFinalStep(
    verdictHeading(report),
    make(
      "div",
      { class: "card" },
      verbatim("p", headingOf(definition), { class: "lead" }),
      meeting ? make("p", {}, make("strong", {}, localized("verify.meeting"), live(() => `${_(":")} `)), grouped(meeting)) : fingerprintOf({ printed }),
      hint(meeting ? "verify.compare-meeting" : "verify.compare"),
    ),
    isSound && !meeting && closedEarly && paragraph("verify.closed-early", { when: closedEarly }),
    isSound && corrections && correctionLines(definition, corrections, Number(doubts.disputedMarks)),
    isSound && paper && paperLines(paper),
    !isSound && findingsBox(definition, findings),
    isSound && results && reached !== "annulled" && [
      make("h2", {}, localized("verify.checked")),
      make(
        "ul",
        { class: "card looks" },
        passed(meeting ? "verify.signatures-meeting" : "verify.signatures"),
        passed("verify.officers"),
        Boolean(meeting) && passed("verify.entitled"),
        passed(paper?.ballots ? "verify.ballots-paper" : "verify.ballots", { count: ballots }),
        passed("verify.lists"),
        passed("verify.rules"),
        !isMembersCopy && passed("verify.count"),
      ),
      ...(isMembersCopy ? [paragraph("verify.not-recounted")] : []),
      ...(report.unopened ? [make("p", {}, make("strong", {}, localized("verify.unopened", { count: report.unopened })))] : []),
      ...(report.invalid ? [paragraph("verify.invalid", { count: report.invalid })] : []),
      ...sections,
    ],
    make("h2", {}, localized("verify.left")),
    paragraph(isMembersCopy ? "verify.audit-members" : "verify.audit"),
    make("p", { class: "code", translate: "no" }, `quorate audit election.qrecord --fingerprint ${meeting || printed}`),
    buttonRow(recordButton(toBase64(definition.e), isMembersCopy ? "verify.members-copy" : "verify.record")),
    partList && partListOffer(partList.file),
  );
}

/** @param {Uint8Array} file */
function partListOffer(file) {
  const why = live(() => _("Each ballot of this election has its own record. An audit needs the list of their fingerprints in the same folder."));
  const label = live(() => _("Download the list of fingerprints"));
  const save = make("button", { type: "button", class: "plain", onclick: () => saveFile("election.qparts", file) }, label);
  return [make("p", {}, why), buttonRow(save)];
}

/** Return a weight as a share, if the election has shares. @param {{weight_unit?: string}} unit @param {number | bigint} weight */
const share = (unit, weight) => formatWeight(unit, weight, numberFormat());

/** Return a list under a heading, or nothing without lines. @param {string} heading @param {unknown[]} lines */
function listOf(heading, lines) {
  const items = lines.filter(Boolean).map((line) => make("li", {}, /** @type {Node} */ (line)));
  return items.length > 0 && [make("h2", {}, localized(heading)), make("ul", {}, items)];
}

/** @param {NonNullable<Report["paper"]>} paper */
const paperLines = ({ ballots, lateMarks, marks, missing }) =>
  listOf("verify.paper", [
    ballots && localized("verify.paper-ballots", { count: ballots }),
    marks && localized("verify.paper-marks", { count: marks, late: lateMarks }),
    missing && localized("verify.paper-missing", { count: missing }),
  ]);

/**
 * Return what the officers have changed since the announcement.
 *
 * @param {Report["definition"]} definition
 * @param {NonNullable<Report["corrections"]>} corrections
 * @param {number} marks how many of the disputes are about paper marks
 */
function correctionLines(definition, { added, rekeyed, disputed, disputedWeight, notices }, marks) {
  const weight = () => (definition.weight_unit && needsWeights(definition.questions) ? share(definition, disputedWeight) : disputedWeight);
  return listOf("verify.corrections", [
    added && [localized("verify.added", { count: added }), " ", localized("verify.added-when")],
    rekeyed && localized("verify.rekeyed", { count: rekeyed }),
    disputed && live(() => translate(marks ? "verify.disputed-marks" : "verify.disputed", { count: disputed, marks, weight: weight() })),
    ...notices.map(({ at, text }) => localized("verify.notice", { when: new Date(at / 1000), text })),
  ]);
}

/** A link cannot carry a read token. @param {string} e @param {string} label */
function recordButton(e, label) {
  const name = "election.qrecord";
  if (readTokenOf(e)) return button(label, async () => saveFile(name, await downloadRecord(e)), "plain");
  return make("a", { class: "button plain", href: recordAddress(e), download: name }, localized(label));
}

/** @param {Report} report */
function verdictHeading(report) {
  const { definition, findings, isMembersCopy, reached, results } = report;
  if (findings.length) return title("verify.failed");
  if (reached === "annulled") return title("cast.annulled");
  if (!results) return title("verify.no-result");
  return successBox(
    title(isMembersCopy ? "verify.passed-members" : "verify.passed"),
    ...(isMembersCopy ? [make("p", {}, recountCaveat(report))] : []),
    paragraph(reached === "final" ? "stage.FINAL" : definition.complaints ? "verify.provisional" : keyFor(definition, "verify.provisional")),
    paragraph(keyFor(definition, "verify.replaced")),
  );
}

/** @param {Report["definition"]} definition @param {Report["findings"]} findings */
function findingsBox(definition, findings) {
  const items = findings.map(({ code, details, who }) =>
    make("li", {}, localized(`error.${code}`, details), " ", who.length > 0 && localized("wrong.who", { who: who.join(", ") })),
  );
  return make("div", { class: "problem" }, make("ul", {}, items), paragraph(keyFor(definition, "wrong.do")));
}

/**
 * Return a question's result in the record, to compare with the result page.
 *
 * @param {Report} report
 * @param {Record<string, any>} result
 * @param {number} at the question's place
 * @param {string[]} misplaced
 */
function resultSection({ assessments, castingVotes, definition, doubts, spellings }, result, at, misplaced) {
  const [question, assessment] = [withNewNames(definition.questions[at], result), assessments[at]];
  const [{ counts = [], heads, seats, withdrawn = [] }, { undecided }] = [result, assessment];
  const unit = question.weighted === false ? {} : definition;
  const votes = question.weighted === false ? doubts.withheld.voters : doubts.withheld.weight;
  const format = (/** @type {bigint} */ amount) => share(unit, amount);
  const winners = undecided ? [] : winnersOf(question, result);
  const rows = question.choices.map((_name, choice) =>
    make(
      "tr",
      {},
      make(
        "th",
        { scope: "row" },
        verbatim("bdi", live(() => choiceName(question, choice))),
        " ",
        winners.includes(choice) && make("span", { class: "mark" }, seats ? localized("verify.seats", { count: seats[choice] }) : localized("verify.wins")),
        withdrawn.includes(choice) && make("span", { class: "mark" }, live(() => _("withdrawn"))),
      ),
      counts.length > 0 && make("td", { class: "figure" }, !withdrawn.includes(choice) && live(() => share(unit, counts[choice]))),
      Boolean(heads) && make("td", { class: "figure" }, String(heads.counts[choice])),
    ),
  );
  const measures = [definition.weight_unit ? "verify.by-shares" : "verify.by-weight", "verify.by-heads"];
  return make(
    "section",
    { class: "answer" },
    verbatim("h2", question.text),
    undecided === "withheld" && headline(() => _("No decision: withheld ballots could change the outcome.")),
    undecided === "uncounted" && headline(() => _("No decision: uncounted paper ballots could change the outcome.")),
    undecided === "write-ins" && [headline(() => _("No decision")), headline(() => _("Write-in votes could change the outcome."))],
    undecided ? castingVotes.includes(question.id) && paragraph("verify.casting-vote-void") : decisionLines(result),
    misplaced.includes(question.id) && headline(() => _("Warning: the answers were in the wrong order, so this result may be wrong.")),
    withdrawn.map((/** @type {number} */ choice) =>
      make("p", {}, withName(({ name }) => _("{} withdrew, and is left out of the count.", name), () => question.choices[choice])),
    ),
    result.write_ins && writeInLines(question, result, { assessment, format, spellings: spellings[at] }),
    votes > 0n && make("p", {}, live(() => withheldSentence(question, share(unit, votes)))),
    doubts.papers.voters > 0n && make("p", {}, live(() => paperSentences(doubts, assessment).join(" "))),
    doubts.disputed.voters > 0n && make("p", {}, live(() => disputeSentence(assessment))),
    counts.length > 0 && ["irv", "meek", "scottish-stv"].includes(question.method) && hint("verify.first"),
    make("table", {}, Boolean(heads) && make("tr", {}, make("td"), measures.map((key) => make("th", { class: "figure", scope: "col" }, localized(key)))), rows),
    spellings[at].length > 0 && spellingTable(spellings[at], format),
  );
}

/** @param {{weighted?: boolean}} question @param {string} votes */
function withheldSentence({ weighted }, votes) {
  if (weighted === false) return _("Votes withheld: {}. They are too few to keep them secret, so they stay unopened.", votes);
  return _("Votes withheld: {}. Too few ballots have their weight to keep them secret, so they stay unopened.", votes);
}

/** @param {Report["doubts"]} doubts @param {Report["assessments"][number]} assessment */
function paperSentences({ isPaperDone, papers }, assessment) {
  const marks = String(papers.voters);
  const said = isPaperDone ? _("Papers that the tellers report as missing: {}.", marks) : _("Paper ballots not counted by the deadline: {}.", marks);
  if (assessment.undecided) return [said];
  if (assessment.papers === null) return [said, _("The totals do not show whether they could have changed the outcome.")];
  return [said, assessment.papers ? _("They could have changed the outcome, but the result stands.") : _("They could not have changed the outcome.")];
}

/** @param {Report["assessments"][number]} assessment */
function disputeSentence({ disputed }) {
  if (disputed === null) return _("The totals do not show whether the disputed votes changed the outcome.");
  return disputed ? _("The disputed votes could have changed the outcome.") : _("The disputed votes could not have changed the outcome.");
}

/** @param {() => string} words */
const headline = (words) => make("p", {}, make("strong", {}, live(words)));

/** @param {Record<string, any>} result */
function decisionLines({ decision, ties = [] }) {
  const tieBreaks = ties.map((/** @type {{by: string}} */ { by }) => by);
  return [
    decision && decision !== "elected" && paragraph(`verify.decision.${decision}`),
    tieBreaks.includes("lot") && headline(() => _("The lot decided a tie.")),
    ["ballot-order", "reverse-ballot-order"].some((by) => tieBreaks.includes(by)) && headline(() => _("The order on the ballot decided a tie.")),
  ];
}
