// Keeps a meeting's pages up to date, and guards the chair's buttons against a double click.

import { setUpDoor } from "./desk-door.js";
import { setUpHands } from "./desk-hands.js";
import { setUpProxies } from "./desk-proxies.js";
import { pause } from "./desk-refresh.js";

// The second half of a double click would land on the next page's button, and close the vote.
document.addEventListener("click", (event) => {
  if (event.detail > 1 && event.target.closest("button")) event.preventDefault();
});

// A chair may use an iPad, where Safari has no `beforeunload` to pause the refresh.
document.addEventListener("submit", pause);

// A window of its own can be dragged to the projector.
document.getElementById("projector")?.addEventListener("click", (event) => {
  const link = event.currentTarget;
  if (open(link.href, link.target, "popup,width=1280,height=720")) event.preventDefault();
});

setUpDoor();
setUpHands();
setUpProxies();
