// Ranking by buttons, as in the booth. After Back the browser restores the form later than this
// script starts, so the buttons are updated then.
import { rankByButtons } from "/booth/ranking.js";

for (const list of document.querySelectorAll("[data-ranking]")) {
  addEventListener("pageshow", rankByButtons(list));
}
