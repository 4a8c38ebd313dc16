// The controls for ranks, votes and written names, as in the booth. After Back the browser restores
// the form later than this script starts, so they are updated then. On a meeting's page, meeting.js adds them.
import { rankByButtons } from "/booth/ranking.js";
import { trackVotes } from "/booth/vote_budget.js";
import { offerWriteIns } from "/booth/written_names.js";
import { onEachPage } from "/looks/page.js";

onEachPage(() => {
  for (const list of document.querySelectorAll("[data-ranking]:not(#meeting *)")) {
    addEventListener("pageshow", rankByButtons(list));
  }
  for (const box of document.querySelectorAll("[data-budget]:not(#meeting *)")) {
    addEventListener("pageshow", trackVotes(box));
  }
  for (const box of document.querySelectorAll("[data-write-ins]:not(#meeting *)")) {
    addEventListener("pageshow", offerWriteIns(box));
  }
});
