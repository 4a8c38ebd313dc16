// The door: checks in the members whose QR codes the camera sees, without leaving the page.

import { loadPage } from "./desk-refresh.js";
import { setUpScanner } from "./desk-scanner.js";

const TIMEOUT_MS = 5000;
const form = document.getElementById("find");

/** Resolve with whether the desk has answered. */
async function checkIn(text) {
  const page = await loadPage(form.action, new URLSearchParams({ name: form.elements.name.value, q: text }), TIMEOUT_MS);
  const parts = ["notice", "added", "found"].map((id) => page?.getElementById(id));
  for (const part of parts.filter(Boolean)) document.getElementById(part.id).replaceWith(part);
  return parts.every(Boolean);
}

/** Take a shown code off the screen, also for the browser's Back button. */
function setUpCode(code) {
  addEventListener("pagehide", () => code.remove());
  document.getElementById("hide").addEventListener("click", (event) => {
    event.preventDefault();
    code.remove();
    location.replace(event.currentTarget.href);
  });
  const button = document.getElementById("print");
  button.hidden = false;
  button.addEventListener("click", () => print());
}

/** Offer the camera, if this page is the door. */
export function setUpDoor() {
  const code = document.getElementById("shown-code");
  if (code) setUpCode(code);
  if (!form) return;
  const search = form.elements.q;
  search.addEventListener("focus", () => search.select()); // the next name or scan replaces the last
  if (search === document.activeElement) search.select();
  setUpScanner(checkIn);
}
