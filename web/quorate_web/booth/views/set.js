// @ts-check
/** The way through a member's ballots in a set of elections. Without a set, nothing here shows. */

import { readLink } from "../api/election.js";
import { button, paragraph, runBusy, successBox } from "../ui/components.js";
import { make, verbatim } from "../ui/dom.js";
import { _, live, localized, withName } from "../ui/i18n.js";
import { showFinalStep } from "../ui/navigation.js";
import { ballotHelp, newLink } from "../ui/notices.js";
import { isVoteHidden } from "../ui/session.js";

/** @typedef {import("../api/login.js").SetBallot} SetBallot */
/** @typedef {{e: Uint8Array}} Definition */
/**
 * `open` shows the voter's next step in one ballot. `links` name the places where this browser keeps them.
 *
 * @typedef {{mine: import("../voter/my_ballots.js").MyBallots, open: (ballot: SetBallot) => Promise<unknown>,
 *   links: Record<string, string>[], isBegunElsewhere: boolean}} SetVisit
 */

/** @type {SetVisit | null} */
let visit = null;
let hasGoneOn = false;

/** @param {SetVisit} begun */
export const enterSet = (begun) => void (visit = begun);

/** Return the fingerprint that a set's letters have, or undefined. */
export const setFingerprint = () => visit?.mine.printed;

/** Return the set's title once all its ballots are cast, or undefined. */
export const finishedTitle = () => (visit?.mine.areAllCast ? several()?.title : undefined);

/** Return the number with which a ballot file is opened: a set's letters have none. @param {number} number */
export const numberForFile = (number) => visit && paragraph("who.number", { number: String(number) });

/** Return the member's ballots, if they have several. */
const several = () => (visit && visit.mine.ballots.length > 1 ? visit.mine : null);

export const hasBallotsLeft = () => Boolean(visit?.mine.due.length);

/** Note what has become of a ballot. @param {Definition} definition @param {Partial<SetBallot>} news */
export function noteOutcome(definition, news) {
  Object.assign(visit?.mine.find(definition) ?? {}, news);
  hasGoneOn = true;
}

/** Return "Ballot 1 of 2". @param {Definition} definition */
export function positionLabel(definition) {
  const mine = several();
  const ballot = mine?.find(definition);
  if (!mine || !ballot) return null;
  return make(
    "p",
    { class: "step" },
    live(() => _("Ballot %(number)s of %(total)s", mine.position(ballot))),
  );
}

/** Return why the member has fewer ballots than they were invited to. With none left, the page itself says why. */
export function annulledNotes() {
  if (!visit?.mine.ballots.length) return [];
  return visit.mine.annulled.map(({ title, reason }) => {
    const annulled = withName(
      ({ name }) => _("“%(title)s” is annulled.", { title: name }),
      () => title,
    );
    return make("p", { class: "note" }, annulled, " ", localized("cast.because", { reason }));
  });
}

/** Return whom to tell if the voter has not cast the ballots that they are spared. */
export function earlierBallotsHint() {
  if (!visit?.isBegunElsewhere || hasGoneOn || visit.mine.areAllCast) return null;
  const words = live(() => _("You go on after a ballot that was cast earlier."));
  return make("p", { class: "hint" }, words, " ", ...ballotHelp().childNodes);
}

/**
 * Return the box that reports a ballot as cast, or null if the usual one serves.
 *
 * @param {Definition} definition
 * @param {Node} advice on checking the vote later
 */
export function castBox(definition, advice) {
  const mine = several();
  const ballot = mine?.find(definition);
  if (!mine || !ballot) return null;
  if (mine.areAllCast) return successBox(allCastTitle(), advice);
  if (!mine.left.length) return null;
  // A voter who saw the green tick would stop here.
  const heading = make(
    "h1",
    {},
    live(() => _("Ballot %(number)s of %(total)s is cast", mine.position(ballot))),
  );
  return make("div", { class: "success" }, heading, wayOn(definition));
}

const allCastTitle = () =>
  make(
    "h1",
    {},
    live(() => _("All your ballots are cast")),
  );

/**
 * Return the button to the next ballot, or why this code cannot open it. Null if none is left.
 *
 * @param {Definition} [definition] of the ballot that the voter comes from
 */
export function wayOn(definition) {
  if (!visit) return null;
  const { mine, open } = visit;
  const current = definition && mine.find(definition);
  const next = mine.due.find((ballot) => ballot !== current);
  if (next) {
    const words = live(() => _("Go on to ballot %(number)s of %(total)s", mine.position(next)));
    const go = make("button", { type: "button", id: "next", onclick: () => runBusy(go, () => open(next)) }, words);
    return make("section", {}, go);
  }
  if (!mine.left.some((ballot) => ballot !== current)) return null;
  const why = live(() =>
    _("Your code was replaced. To go on, use the link or the code in your newest e-mail or letter."),
  );
  return make("section", {}, make("p", {}, make("strong", {}, why)), newLink());
}

/**
 * Return `wayOn`, hidden until officers annul this ballot under the voter's hands.
 *
 * @param {Definition} definition
 * @param {import("../ui/deadline.js").Deadline} deadline
 */
export function wayOnIfAnnulled(definition, deadline) {
  const way = wayOn(definition);
  if (!way) return null;
  way.hidden = true;
  deadline.watch(way, () => {
    way.hidden = !deadline.isAnnulled;
    if (deadline.isAnnulled) noteOutcome(definition, { is_open: false });
  });
  return way;
}

/** Return the button to the list of the member's ballots. */
export function overviewButton() {
  return (
    several() &&
    make(
      "p",
      {},
      make(
        "button",
        { type: "button", class: "plain", onclick: () => showOverview() },
        live(() => _("All my ballots")),
      ),
    )
  );
}

/** Return the address of the set's result, which checks all of the member's votes; or undefined. */
export function setResultAddress() {
  if (!visit) return undefined;
  const address = readLink(`/result?${new URLSearchParams({ name: visit.mine.name })}`);
  const stored = isVoteHidden() ? [] : visit.links.map((link) => new URLSearchParams(link));
  return stored.length ? `${address}${address.includes("#") ? "&" : "#"}${stored.join("&")}` : address;
}

/** Show all of the member's ballots. @param {import("../ui/dom.js").Child} [more] */
export function showOverview(more) {
  if (!visit) return;
  const { mine, open } = visit;
  const cards = mine.ballots.map((ballot) => {
    const look =
      !ballot.needs_other_code && button(ballot.voted ? "fill.go" : "choose.this", () => open(ballot), "plain");
    return make("li", {}, make("section", {}, verbatim("h2", ballot.title), stateOf(ballot), look));
  });
  let heading = [verbatim("h1", mine.title)];
  if (mine.areAllCast) heading = [successBox(allCastTitle(), verbatim("p", mine.title))];
  else if (mine.left.length)
    heading = [
      make(
        "h1",
        {},
        live(() => _("You still have a ballot to cast")),
      ),
      verbatim("p", mine.title, { class: "lead" }),
    ];
  const isOver = !mine.ballots.some((ballot) => ballot.is_open);
  const result =
    isOver && make("p", {}, make("a", { class: "button", href: setResultAddress() ?? "" }, localized("watch.result")));
  showFinalStep(heading, wayOn(), result, make("ul", { class: "cards" }, cards), annulledNotes(), more);
}

/** @param {SetBallot} ballot */
function stateOf({ on_paper, voted }) {
  if (voted) return make("p", {}, make("span", { class: "badge good done" }, localized("voted.title")));
  return make("p", {}, on_paper ? localized("paper.title") : live(() => _("You have not voted.")));
}
