// Shared browsers: a voter's page that comes back into view after a log-out or another voter's login
// is emptied at once. The server refuses its forms in any case: see session.py.
import { onEachPage } from "/looks/page.js";
import { hasChangedHands } from "/looks/servers.js";

const ballot = () => document.querySelector("form#ballot");

function check() {
  if (document.body.dataset.shown === undefined || !hasChangedHands()) return; // only a voter's page has it
  document.body.textContent = document.title = "";
  location.replace("/?lost=1");
}

const markOwner = () => ballot() && history.replaceState({ owner: document.body.dataset.owner }, "");

addEventListener("focus", check);
document.addEventListener("visibilitychange", () => document.hidden || check());
addEventListener("pageshow", (event) => {
  if (event.persisted) return check();
  // Back reloads this address for the voter who is logged in now, and may restore another voter's choices.
  if (history.state?.owner && history.state.owner !== document.body.dataset.owner) ballot()?.reset();
  markOwner();
});
onEachPage(() => history.state || markOwner());
