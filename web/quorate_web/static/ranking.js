// Buttons for ranks and votes, as in the booth. After Back the browser restores the form later than
// this script starts, so the buttons are updated then. On a meeting's page, meeting.js adds them.
import { rankByButtons } from "/booth/ranking.js";
import { trackVotes } from "/booth/vote_budget.js";
import { onEachPage } from "/looks/page.js";

onEachPage(() => {
  for (const list of document.querySelectorAll("[data-ranking]:not(#meeting *)")) {
    addEventListener("pageshow", rankByButtons(list));
  }
  for (const box of document.querySelectorAll("[data-budget]:not(#meeting *)")) {
    addEventListener("pageshow", trackVotes(box));
  }
});
