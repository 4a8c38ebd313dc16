// @ts-check
/** The notices around a ballot: its weight, who could read the vote, what to compare, and help. */

import { needsWeights } from "../formats/questions.js";
import { fold, paragraph } from "./components.js";
import { grouped, make, verbatim } from "./dom.js";
import { _, currentLanguage, live, localized, onLanguageChange } from "./i18n.js";

/** @typedef {import("../formats/definition.js").Definition} Definition */
/** @typedef {import("../api/login.js").Voter} Voter */

/** Return the election's fingerprint, grouped as on the letter. @param {Definition} definition */
export const fingerprintOf = ({ printed }) =>
  make("p", {}, make("strong", {}, localized("e.label"), ": "), grouped(printed));

/**
 * Return what careful voters compare with their letter, folded.
 *
 * @param {Definition} definition
 * @param {Voter} voter
 */
export function comparison(definition, { number }) {
  const own = make("p", {}, make("strong", {}, localized("number.label"), ": "), String(number));
  return Object.assign(fold("careful", paragraph("compare.how"), fingerprintOf(definition), own), { className: "aside" });
}

let help = { contact: "", portal: "" };

/** @param {{contact?: string, portal?: string}} site where voters get their link again */
export const setHelp = ({ contact = "", portal = "" }) => void (help = { contact, portal });

/** Return the way to a new link, for a voter without a working code. */
export function newLink() {
  const link = make("a", {}, live(() => _("Send my link again")));
  const way = help.portal
    ? [onLanguageChange(link, (each) => (each.href = `${help.portal}/?language=${currentLanguage()}`))]
    : [live(() => _("Ask the election officers to send it again.")), " ", verbatim("span", help.contact)];
  return make("p", { class: "new-link" }, live(() => _("No link or code that works?")), " ", way);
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
      !key_holder && !wait_board && !wait_last && item("about.at-once"),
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
