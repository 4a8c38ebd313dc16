// @ts-check
/** The notices above a ballot: its fingerprint, its weight, and who could read the vote. */

import { needsWeights } from "../formats/questions.js";
import { paragraph } from "./components.js";
import { grouped, make } from "./dom.js";
import { localized } from "./i18n.js";

/** @typedef {import("../formats/definition.js").Definition} Definition */
/** @typedef {import("../api/login.js").Voter} Voter */

/** Return the election's fingerprint, grouped as on the letter. @param {Definition} definition */
export const fingerprintOf = ({ printed }) =>
  make("p", {}, make("strong", {}, localized("e.label"), ": "), grouped(printed));

/**
 * Ask the voter to compare the values that no link has brought; null if a link brought both.
 *
 * @param {Definition} definition
 * @param {Voter} voter
 */
export function comparisonNotice(definition, { letter, number }) {
  if (letter.printed && letter.number) return null;
  return make(
    "div",
    { class: "note" },
    paragraph("compare.how"),
    !letter.printed && fingerprintOf(definition),
    !letter.number && make("p", {}, make("strong", {}, localized("number.label"), ": "), String(number)),
  );
}

/**
 * Return who could read a vote. The first line names them, and the rest is folded.
 *
 * @param {Definition} definition
 */
export function secrecyNotice(definition) {
  const { classes, key_holder, min_cast, small, trustees, wait_board, wait_last } = definition;
  const names = trustees.map(({ name }) => name).join(", ");
  const readers = definition.meeting ? trustees.length : Math.floor(trustees.length / 2) + 1; // tellers have no key shares
  const isAlone = trustees.length === 1;
  const title = key_holder ? "about.title-officer" : "about.title-one";
  const item = (/** @type {string} */ key, values = {}) => make("li", {}, localized(key, values));
  return make(
    "details",
    { class: "note" },
    make("summary", {}, isAlone ? localized(title, { names }) : localized("about.title", { all: trustees.length })),
    make(
      "ul",
      {},
      isAlone ? item(key_holder ? "about.officer" : "about.trustee", { names }) : item("about.trustees", { names, readers }),
      item("about.server"),
      small === "withhold" && min_cast > 1 && item(classes.length > 1 ? "about.withheld" : "about.withheld-all", { least: min_cast }),
      !wait_board && !wait_last && item("about.at-once"),
    ),
  );
}

/** Warn that the only ballot of a weight is opened too; null if it is not. @param {Definition} definition */
export function rareWeightNotice({ classes, min_cast, questions, small }) {
  const isExposed = classes.length > 1 ? small === "accept" || min_cast === 1 : small === "accept" && needsWeights(questions);
  return isExposed ? make("p", { class: "note" }, localized("about.readable")) : null;
}

/**
 * Say how often a ballot counts; null if all ballots count once. Unless the election is by heads, a
 * weight is published even if no question uses it.
 *
 * @param {Definition} definition
 * @param {number} weight
 */
export function weightNotice({ classes, questions }, weight) {
  const holders = classes.find((each) => each.weight === weight)?.holders ?? 1;
  if (weight === 1 && classes.length === 1 && holders > 1) return null;
  const weighted = questions.filter((question) => question.weighted !== false).length;
  const attributes = { class: holders > 1 ? "hint" : "flaw" };
  if (weight > 1 && !weighted) {
    return make("p", attributes, localized("about.unweighted", { weight }), " ", holders === 1 && localized("about.unweighted-alone"));
  }
  const key = weight > 1 && weighted < questions.length ? "about.weight-some" : "about.weight";
  return make("p", attributes, localized(key, { count: weight }), " ", localized(holders > 1 ? "about.shared" : "about.alone", { holders }));
}
