// Keeps the parts of a desk page that have `data-refresh` and an id up to date, by loading the page
// again in the background. The attribute's value is the pause in seconds. A page that is slow
// to make names another address in `data-refresh-from`. Its `#offline` is shown while none answers.

export const REFRESHED = "refreshed";
const DEFAULT_S = 5;
const OFFLINE_MS = 6000;
const PAUSE_MS = 30_000;
let pausedUntil = 0;
let offlineTimer;

/** Change nothing for a while, because the browser is leaving the page. */
export function pause() {
  pausedUntil = Date.now() + PAUSE_MS;
}

function showOffline(isOffline) {
  document.getElementById("offline")?.toggleAttribute("hidden", !isOffline);
}

async function loadAgain() {
  offlineTimer ??= setTimeout(showOffline, OFFLINE_MS, true);
  const page = await loadPage(document.querySelector("[data-refresh-from]")?.dataset.refreshFrom ?? location.href);
  if (page) {
    offlineTimer = clearTimeout(offlineTimer);
    showOffline(false);
  }
  return Date.now() < pausedUntil ? null : page;
}

/** Resolve with the page at `url`; with null if there is no good answer. A `form` is posted. */
export function loadPage(url, form) {
  // Unlike innerHTML, XMLHttpRequest parses HTML without a Trusted Types policy.
  return new Promise((resolve) => {
    const request = new XMLHttpRequest();
    request.open(form ? "POST" : "GET", url);
    request.responseType = "document";
    request.timeout = 30_000;
    request.onloadend = () => resolve(request.status === 200 ? request.response : null);
    request.send(form);
  });
}

function schedule() {
  const pauses = [...document.querySelectorAll("[data-refresh]")].map((part) => Number(part.dataset.refresh) || DEFAULT_S);
  if (pauses.length) setTimeout(refresh, 1000 * Math.min(...pauses));
}

async function refresh() {
  const page = document.hidden ? null : await loadAgain();
  for (const part of page ? document.querySelectorAll("[data-refresh]") : []) {
    const fresh = page.getElementById(part.id);
    if (!fresh) return location.reload(); // the page has moved on to another state
    const isInUse = part.contains(document.activeElement) || part.querySelector("details[open]");
    if (!isInUse && !fresh.isEqualNode(part)) part.replaceWith(fresh);
  }
  if (page) document.dispatchEvent(new Event(REFRESHED));
  schedule();
}

schedule();
