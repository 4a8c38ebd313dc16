// Ranking by buttons, as in the booth. After Back the browser restores the form later than this
// script starts, so the buttons are updated then. On a meeting's page, meeting.js adds them.
import { rankByButtons } from "/booth/ranking.js";
import { onEachPage } from "/looks/page.js";

onEachPage(() => {
  for (const list of document.querySelectorAll("[data-ranking]:not(#meeting *)")) {
    addEventListener("pageshow", rankByButtons(list));
  }
});
