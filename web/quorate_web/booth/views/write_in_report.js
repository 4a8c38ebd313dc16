// @ts-check
/** The write-ins on the page "Verify this election": their totals, warnings, and each spelling. */

import { findLookAlikes } from "../audit/resemblance.js";
import { sortByAmount, sum } from "../counting/seats.js";
import { choiceName } from "../form/rules.js";
import { isCumulative } from "../formats/questions.js";
import { make, verbatim } from "../ui/dom.js";
import { _, live, localized, withName } from "../ui/i18n.js";

/** @typedef {import("../audit/write_ins.js").Spelling} Spelling */
/** Writes a number of votes in the question's unit. @typedef {(votes: bigint) => string} Format */

/** A members' copy does not show the votes of spellings. @param {Spelling[]} spellings */
const hasVotes = (spellings) => spellings.some(({ votes }) => votes !== null);

/** @param {Spelling[]} spellings */
const votesOf = (spellings) => sum(spellings.map(({ votes }) => votes ?? 0n));

/**
 * Return the write-in votes, where a review has moved them, and how it may have decided the outcome.
 *
 * @param {import("../formats/questions.js").Question} question with the new names
 * @param {Record<string, any>} result
 * @param {{assessment: import("../counting/doubts.js").Assessment, format: Format, spellings: Spelling[]}} facts
 */
export function writeInLines(
  question,
  { ties = [], write_ins: { moved, names, votes } },
  { assessment, format, spellings },
) {
  if (!moved)
    return make(
      "p",
      {},
      live(() => _("Write-in votes that are not reviewed: {}.", format(BigInt(votes)))),
    );

  /** Return the choices that have any of these votes, with their figures. @param {bigint[]} amounts */
  function listVotes(amounts) {
    const choices = sortByAmount(
      amounts,
      [...amounts.keys()].filter((choice) => amounts[choice] > 0n),
    );
    return choices.map((choice) => `${choiceName(question, choice)} ${format(amounts[choice])}`).join(", ");
  }

  const gains = moved.map(BigInt);
  const voided = BigInt(votes) - sum(gains);
  const unlikeSpellings = spellings.filter(({ isUnlike }) => isUnlike);
  const unlike = question.choices.map((choice) => votesOf(unlikeSpellings.filter(({ name }) => name === choice)));
  const unlikeNames = new Set(unlikeSpellings.map(({ name }) => name));
  const listed = question.choices.slice(0, question.choices.length - names.length);
  const warnings = [
    assessment.voided &&
      live(() => _("Had the review counted the void write-in votes, the outcome could be different.")),
    unlikeSpellings.length > 0 &&
      withName(
        ({ name }) =>
          _(
            "The review counted write-in votes for a name that does not clearly resemble what the voters wrote: {}.",
            name,
          ),
        () => (hasVotes(spellings) ? listVotes(unlike) : [...unlikeNames].join(", ")),
      ),
    ties.some((/** @type {{by: string}} */ { by }) => by === "lot") &&
      live(() =>
        _(
          "The lot was drawn after the review of write-ins. The officer's decisions in a review can change whom the lot picks.",
        ),
      ),
    ...findLookAlikes(listed, names).map((pair) => localized("verify.look-alike", pair)),
  ].filter(Boolean);
  return [
    sum(gains) > 0n &&
      make(
        "p",
        {},
        withName(
          ({ name }) => _("Write-in votes counted after the review: {}.", name),
          () => listVotes(gains),
        ),
      ),
    voided > 0n &&
      make(
        "p",
        {},
        live(() => describeVoid(question, voided, spellings, format)),
      ),
    warnings.length > 0 &&
      make(
        "div",
        { class: "note warn" },
        warnings.map((warning) => make("p", {}, warning)),
      ),
  ];
}

/**
 * Return the void write-in votes, and why they are void.
 *
 * @param {import("../formats/questions.js").Question} question
 * @param {bigint} voided
 * @param {Spelling[]} spellings
 * @param {Format} format
 */
function describeVoid(question, voided, spellings, format) {
  const invalidSpellings = spellings.filter((spelling) => !spelling.name);
  const invalid = votesOf(invalidSpellings);
  const excess = hasVotes(spellings) ? voided - invalid : 0n;
  const sentences = [_("Void write-in votes: {}.", format(voided))];
  if (invalid > 0n) sentences.push(_("Declared invalid in the review: {}.", format(invalid)));
  if (excess > 0n && isCumulative(question))
    sentences.push(_("Above the limit for one candidate: {}.", format(excess)));
  else if (excess > 0n) sentences.push(_("Duplicates of a name on the same ballot: {}.", format(excess)));
  return sentences.join(" ");
}

/** Return each spelling with its votes, and whom it counts for. @param {Spelling[]} spellings @param {Format} format */
export function spellingTable(spellings, format) {
  const headings = make(
    "tr",
    {},
    make("th", { scope: "col" }, localized("verify.spelling")),
    make("th", { scope: "col" }, localized("verify.counts-for")),
    hasVotes(spellings) && make("th", { scope: "col", class: "figure" }, localized("verify.spelling-votes")),
  );
  const rows = spellings.map(({ spelling, name, isUnlike, votes }) =>
    make(
      "tr",
      {},
      make("td", {}, verbatim("bdi", spelling)),
      make(
        "td",
        {},
        name ? verbatim("bdi", name) : localized("verify.counts-for-nobody"),
        isUnlike && make("div", { class: "flaw" }, localized("verify.unlike")),
      ),
      votes !== null &&
        make(
          "td",
          { class: "figure" },
          live(() => format(votes)),
        ),
    ),
  );
  return [make("h3", {}, localized("verify.review")), make("table", { class: "spellings" }, headings, rows)];
}
