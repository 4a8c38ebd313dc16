// @ts-check
/** The first step: the ballot form. */

import { fetchAttachments } from "../api/attachments.js";
import { readVote } from "../form/answers.js";
import { fillIn, readEntries } from "../form/fill.js";
import { withdrawnFrom } from "../form/offer.js";
import { questionFieldset } from "../form/question.js";
import { toBase64 } from "../formats/bytes.js";
import { ballotWeight } from "../formats/definition.js";
import { focusAndAnnounce } from "../ui/announce.js";
import { make, verbatim } from "../ui/dom.js";
import { localized } from "../ui/i18n.js";
import { prose } from "../ui/markdown.js";
import { dropLaterSteps, showStep, warnOnLeave } from "../ui/navigation.js";
import { caveats, comparison, headingOf, riskNotice, weightNotice } from "../ui/notices.js";
import { boothDraftId, Draft } from "../voter/drafts.js";
import { backupOptions } from "./restore.js";
import { showReview } from "./review.js";
import { annulledNotes, earlierBallotsHint, positionLabel, setFingerprint, wayOnIfAnnulled } from "./set.js";

/**
 * Show the ballot form.
 *
 * @param {import("./login.js").Visit} visit
 * @param {number[][]} orders for each question, its choices as this voter sees them
 */
export async function showBallot(visit, orders) {
  const { deadline, definition, voter } = visit;
  const { questions } = definition;
  const files = fetchAttachments(questions);
  const withdrawn = questions.map((question) => withdrawnFrom(question, deadline.withdrawn));
  /** @returns {HTMLElement} */
  const fieldset = (/** @type {number} */ number) => {
    // A withdrawal is only the server's word, so the voter can overrule it.
    const restore = () => {
      withdrawn[number] = [];
      const whole = fieldset(number);
      fillIn(whole, readEntries(shown));
      shown.replaceWith(whole);
      whole.focus();
    };
    const offer = { order: orders[number], withdrawn: withdrawn[number], files, restore };
    const shown = questionFieldset(questions[number], number, questions.length, offer, definition);
    return shown;
  };
  const form = make(
    "form",
    {
      autocomplete: "off", // else the browser keeps the choices with its history
      novalidate: true,
      oninput: () => {
        warnOnLeave(true);
        dropLaterSteps();
      },
      onsubmit: (/** @type {SubmitEvent} */ event) => {
        event.preventDefault();
        for (const old of form.querySelectorAll(".flaw, .problem")) old.remove();
        const { vote, errors } = readVote(questions, new FormData(form), withdrawn);
        if (errors.length) showErrors(form, questions.length, errors);
        else showReview(visit, vote, draft);
      },
    },
    questions.map((_, number) => fieldset(number)),
    make("button", { type: "submit" }, localized("fill.go")),
  );
  const draft = new Draft(form, boothDraftId(toBase64(definition.e), voter.number), { needsLogin: true });
  if (await draft.restore()) warnOnLeave(true);
  const known = withdrawn.map((each) => each.length);
  deadline.watch(form, () => {
    for (const [number, question] of questions.entries()) {
      const gone = withdrawnFrom(question, deadline.withdrawn);
      if (gone.length <= known[number]) continue;
      [withdrawn[number], known[number]] = [gone, gone.length];
      const shorter = fieldset(number);
      fillIn(shorter, readEntries(form));
      form.querySelector(`#question-${number}`)?.replaceWith(shorter);
    }
  });
  const weight = ballotWeight(definition, voter);
  showStep(
    positionLabel(definition),
    verbatim("h1", headingOf(definition)),
    earlierBallotsHint(),
    deadline.notice(form),
    wayOnIfAnnulled(definition, deadline),
    weightNotice(definition, weight),
    riskNotice(definition),
    caveats(definition, comparison(definition, voter, setFingerprint()), backupOptions("fill.begun", visit)),
    deadline.officersNotices(),
    deadline.documentsLink(definition.title),
    annulledNotes(),
    definition.description && prose(definition.description),
    form,
  );
}

/**
 * Show the errors in a summary, and at each question.
 *
 * @param {HTMLFormElement} form
 * @param {number} count of all questions
 * @param {import("../form/answers.js").AnswerError[]} errors
 */
function showErrors(form, count, errors) {
  const items = errors.map(({ question, code, details }) => {
    const place = /** @type {HTMLElement} */ (form.querySelector(`#question-${question}`));
    place.querySelector("legend")?.after(make("p", { class: "flaw" }, localized(code, details)));
    const where = count > 1 ? [localized("question", { number: question + 1 }), " "] : [];
    const words = [...where, localized(code, details)];
    const jump = (/** @type {Event} */ event) => {
      event.preventDefault();
      place.scrollIntoView();
      place.focus();
    };
    return make("li", {}, make("a", { href: `#question-${question}`, onclick: jump }, words));
  });
  const heading = make("h2", {}, localized("wrong"));
  const box = make(
    "div",
    { class: "problem", role: "alert", tabindex: -1 },
    heading,
    make("ul", {}, items),
  );
  form.prepend(box);
  focusAndAnnounce(box);
}
