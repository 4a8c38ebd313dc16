// @ts-check
/** The notices around a ballot: its weight, who could read the vote, what to compare, and help. */

import { formatWeight } from "../formats/definition.js";
import { MIN_BALLOTS } from "../formats/meeting.js";
import { fold, hint, paragraph } from "./components.js";
import { grouped, make, verbatim } from "./dom.js";
import { _, currentLanguage, live, localized, numberFormat, onLanguageChange, withName } from "./i18n.js";

/** @typedef {import("../formats/definition.js").Definition} Definition */
/** @typedef {import("../api/login.js").Voter} Voter */

const MAX_HEADING_CHARS = 120;

/** Return what an election is called. A meeting's vote has only a short name, so its question stands in. @param {Definition} definition */
export function headingOf({ meeting, questions, title }) {
  const letters = [...questions[0].text.replace(/\s+/g, " ")];
  if (!meeting) return title;
  return letters.length > MAX_HEADING_CHARS ? `${letters.slice(0, MAX_HEADING_CHARS - 1).join("")}…` : letters.join("");
}

/** Return the election's fingerprint, grouped as on the letter. @param {{printed: string}} definition */
export const fingerprintOf = ({ printed }) =>
  make("p", {}, make("strong", {}, localized("e.label"), live(() => `${_(":")} `)), grouped(printed));

/**
 * Return what careful voters compare with their letter, folded.
 *
 * @param {Definition} definition
 * @param {Voter} voter
 * @param {string} [ofSet] the fingerprint of the election's set, whose letters have no number
 */
export function comparison(definition, { number }, ofSet) {
  const own = !ofSet && make("p", {}, make("strong", {}, localized("number.label"), live(() => `${_(":")} `)), String(number));
  return Object.assign(fold("careful", paragraph("compare.how"), fingerprintOf({ printed: ofSet ?? definition.printed }), own), { className: "aside" });
}

let help = { contact: "", portal: "", mails: true, provider: "" };

/** @param {{contact?: string, portal?: string, portal_mails?: boolean, sign_in?: string}} site where voters get their link */
export const setHelp = ({ contact = "", portal = "", portal_mails = true, sign_in = "" }) => void (help = { contact, portal, mails: portal_mails, provider: sign_in });

/** Say what the sign-in provider could do; null if there is none. */
function signInNotice() {
  const words = (/** @type {{name: string}} */ values) =>
    _("Members can sign in with %(name)s. The people who run that service see who signs in, and could vote in a member's place.", values);
  return help.provider ? make("li", { class: "sign-in-notice" }, withName(words, () => help.provider)) : null;
}

/** Return the way to sign in; null if there is none. @param {string} to an election's name, or "" */
export function signInLink(to) {
  if (!help.portal || !help.provider) return null;
  const link = make("a", { class: "button", id: "sign-in" }, withName((values) => _("Sign in with %(name)s", values), () => help.provider));
  const query = () => new URLSearchParams({ ...(to && { to }), language: currentLanguage() });
  return make("p", {}, onLanguageChange(link, (each) => (each.href = `${help.portal}/sign-in?${query()}`)));
}

/** Return the way to a new link, for a voter without a working code. */
export function newLink() {
  const link = make("a", {}, live(() => _("Send my link again")));
  const way = help.portal && help.mails
    ? [onLanguageChange(link, (each) => (each.href = `${help.portal}/?language=${currentLanguage()}`))]
    : [live(() => _("Ask the election officers to send it again.")), " ", verbatim("span", help.contact)];
  return make("p", { class: "new-link" }, live(() => _("No link or code that works?")), " ", way);
}

/** Return whom to tell about a ballot that somebody else has cast in the voter's name. */
export function ballotHelp() {
  if (!help.contact) return paragraph("voted.tell");
  return paragraph("voted.tell-contact", { contact: help.contact });
}

/** Return whom to tell about a mark for paper that is wrong. */
export const paperHelp = () => (help.contact ? paragraph("paper.wrong-contact", { contact: help.contact }) : paragraph("paper.wrong"));

/** Return who holds the keys, and how many of them could read a vote. @param {Definition} definition */
const keyHolders = ({ meeting, trustees }) => ({
  names: trustees.map(({ name }) => name).join(", "),
  readers: meeting ? trustees.length : Math.floor(trustees.length / 2) + 1, // tellers have no key shares
});

/**
 * Return who could find out a vote, and what unequal shares can give away.
 *
 * @param {Definition} definition
 */
export function riskNotice(definition) {
  const { classes, key_holder, questions, trustees } = definition;
  const withTrustees = trustees.length === 1 ? "risk.trustee" : "risk.trustees";
  const holders = localized(key_holder ? "risk.officer" : withTrustees, keyHolders(definition));
  if (classes.length === 1) return make("p", { class: "risk" }, holders);
  const countsByWeight = questions.some((question) => question.weighted !== false);
  return make("p", { class: "risk" }, holders, " ", localized(countsByWeight ? "risk.shares" : "risk.quorum"));
}

/**
 * Return all caveats of the signed definition, folded.
 *
 * @param {Definition} definition
 * @param {Node[]} more
 */
export function caveats(definition, ...more) {
  const { classes, key_holder, min_cast, small, trustees, wait_board, wait_last } = definition;
  const withholds = small === "withhold";
  // A key holder who counts every ballot still opens none of a very few.
  const least = withholds ? min_cast : Math.min(min_cast, MIN_BALLOTS);
  const hasLimit = least > 1 && (withholds || Boolean(key_holder));
  const keys = [
    !key_holder && (trustees.length > 1 ? "about.trustees" : "about.trustee"),
    "about.server",
    definition.officers_see_voters && "about.who-voted",
    definition.paper && "about.paper",
    hasLimit && (withholds && classes.length > 1 ? "about.withheld" : "about.withheld-all"),
    !key_holder && !wait_board && !wait_last && "about.at-once",
    definition.close_by_hand && !definition.meeting && "about.early",
  ];
  const items = keys.map((key) => key && make("li", {}, localized(key, { ...keyHolders(definition), least })));
  return Object.assign(fold("about.title", make("ul", {}, items, signInNotice()), more), { className: "caveats" });
}

/**
 * Say how often a ballot counts; null if all ballots count once.
 *
 * @param {Definition} definition
 * @param {number} weight
 */
export function weightNotice(definition, weight) {
  const { classes, questions, weight_unit } = definition;
  const weighted = questions.filter((question) => question.weighted !== false).length;
  if (!weighted || (weight === 1 && classes.length === 1)) return null;
  if (!weight_unit) return hint(weight > 1 && weighted < questions.length ? "about.weight-some" : "about.weight", { count: weight });
  return make("p", { class: "hint" }, live(() => _("Your share is %(share)s.", { share: formatWeight(definition, weight, numberFormat()) })));
}
