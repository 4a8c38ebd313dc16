// @ts-check
/** The second step: the voter reviews the ballot, and casts it with one button. */

import { voteSummary } from "../form/summary.js";
import { button, buttonRow, hint, title } from "../ui/components.js";
import { make } from "../ui/dom.js";
import { localized } from "../ui/i18n.js";
import { showStep } from "../ui/navigation.js";
import { makeBallot } from "../voter/ballot_file.js";
import { castBallot } from "./cast.js";
import { leaveSharedDevice, prepareToLeave } from "./next.js";
import { continueWith } from "./restore.js";

/**
 * Show the voter's answers.
 *
 * @param {import("./login.js").Visit} visit
 * @param {unknown[]} vote
 */
export function showReview(visit, vote) {
  const { deadline, definition } = visit;
  const shared = make("input", {
    type: "checkbox",
    name: "shared",
    "aria-describedby": "storage",
    oninput: () => prepareToLeave(definition),
    onchange: () => storage.replaceChildren(shared.checked ? localized("review.shared-how") : ""),
  });
  const storage = make("p", { class: "hint", id: "storage", "aria-live": "polite" });
  const cast = button("review.cast", () => sealAndCast(visit, vote, shared.checked));
  showStep(
    title("review.title"),
    deadline.notice(cast, { isUrgentOnly: true }),
    deadline.officersNotices(),
    voteSummary(definition.questions, vote, deadline.withdrawn),
    make("label", { class: "tick" }, shared, localized("review.shared")),
    storage,
    hint("review.final"),
    buttonRow(cast, button("review.change", () => history.back(), "plain")),
  );
}

/**
 * @param {import("./login.js").Visit} visit
 * @param {unknown[]} vote
 * @param {boolean} isShared
 */
async function sealAndCast({ deadline, definition, store, voter }, vote, isShared) {
  const { keys, number, weight } = voter;
  if (isShared) leaveSharedDevice();
  const ballot = await makeBallot({ definition, number, weight, signer: keys.ballot, vote });
  // Another tab may have sent a ballot meanwhile. That one may count, so its seed must survive.
  const earlier = await store.load();
  if (earlier) continueWith(earlier, deadline, store, "again.other-tab");
  else await castBallot(ballot, isShared ? undefined : store);
}
