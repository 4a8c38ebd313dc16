// @ts-check
/** The second step: the voter reviews the ballot, and casts it with one button. */

import { voteSummary } from "../form/summary.js";
import { announceStep } from "../ui/announce.js";
import { button, buttonRow, hint, title } from "../ui/components.js";
import { make } from "../ui/dom.js";
import { _, live, localized } from "../ui/i18n.js";
import { showStep } from "../ui/navigation.js";
import { makeBallot } from "../voter/ballot_file.js";
import { forgetDrafts } from "../voter/drafts.js";
import { isDeviceShared } from "../voter/remembered_code.js";
import { castBallot } from "./cast.js";
import { leaveSharedDevice, prepareToLeave } from "./next.js";
import { continueWith } from "./restore.js";
import { positionLabel, wayOnIfAnnulled } from "./set.js";

/** That a ballot was held back is only a server's word. So the same vote is sent with the same seed. */
const lastBallots = new WeakMap();

/**
 * Show the voter's answers.
 *
 * @param {import("./login.js").Visit} visit
 * @param {unknown[]} vote
 * @param {import("../voter/drafts.js").Draft} draft
 */
export function showReview(visit, vote, draft) {
  const { deadline, definition } = visit;
  const shared = make("input", {
    type: "checkbox",
    name: "shared",
    checked: isDeviceShared() || !draft.isKept, // as on the voter's ballot or review before this one
    "aria-describedby": "storage",
    oninput: () => prepareToLeave(definition),
    onchange: () => {
      storage.replaceChildren(shared.checked ? localized("review.shared-how") : "");
      draft.isKept = !shared.checked;
      if (shared.checked) forgetDrafts();
      else draft.save();
    },
  });
  const storage = make("p", { class: "hint", id: "storage", "aria-live": "polite" });
  const heading = title("review.title");
  const answers = () => voteSummary(definition.questions, vote, deadline.withdrawn);
  const summary = make("div", { class: "card" }, answers());
  let seen = deadline.changes;
  const cast = button("review.cast", async () => {
    const now = await sealAndCast(visit, vote, shared.checked, seen, draft);
    if (!now) return;
    draft.save();
    deadline.receive(now);
    seen = deadline.changes;
    summary.replaceChildren(answers());
    heading.replaceChildren(live(() => _("The ballot has changed. Check your choices, and then cast it.")));
    heading.focus();
    announceStep();
    scrollTo(0, 0);
  });
  showStep(
    positionLabel(definition),
    heading,
    deadline.notice(cast, { isUrgentOnly: true }),
    wayOnIfAnnulled(definition, deadline),
    deadline.officersNotices(),
    summary,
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
 * @param {number} seen
 * @param {import("../voter/drafts.js").Draft} draft
 */
async function sealAndCast({ deadline, definition, store, voter }, vote, isShared, seen, draft) {
  const { keys, number, weight } = voter;
  if (isShared) leaveSharedDevice();
  const last = lastBallots.get(deadline);
  const isSame = last && JSON.stringify(last.vote) === JSON.stringify(vote);
  const ballot = isSame ? last : await makeBallot({ definition, number, weight, signer: keys.ballot, vote });
  lastBallots.set(deadline, ballot);
  await draft.drop(); // from here on, the browser keeps only the sealed ballot
  // Another tab may have sent a ballot meanwhile. That one may count, so its seed must survive.
  const earlier = await store.load();
  if (earlier) continueWith(earlier, deadline, store, "again.other-tab");
  else return castBallot(ballot, isShared ? undefined : store, seen);
}
