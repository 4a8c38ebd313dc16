// Keeps the parts of a desk page that have `data-refresh` and an id up to date, by loading the page
// again in the background. The attribute's value is the pause in seconds. A page that is slow
// to make names another address in `data-refresh-from`. Its `#offline` is shown while none answers.
//
// A connection to a machine that has died just goes quiet. So a request that takes much longer than
// the last one is given up, and sent again. The limit grows, in case the page has become slow.

export const REFRESHED = "refreshed";
const DEFAULT_S = 5;
const OFFLINE_MS = 6000;
const PAUSE_MS = 30_000;
const MIN_TIMEOUT_MS = 4000;
const MAX_TIMEOUT_MS = 30_000;
const QUICK_RETRIES = 2;
let tookMs = performance.getEntriesByType("navigation").map((each) => each.responseStart - each.requestStart)[0] ?? 0;
let timeouts = 0;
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
  const url = document.querySelector("[data-refresh-from]")?.dataset.refreshFrom ?? location.href;
  const limitMs = Math.min(MAX_TIMEOUT_MS, Math.max(MIN_TIMEOUT_MS, 2 * tookMs) * 2 ** Math.max(0, timeouts - QUICK_RETRIES));
  const began = performance.now();
  const page = await loadPage(url, null, limitMs);
  timeouts = !page && performance.now() - began > 0.9 * limitMs ? timeouts + 1 : 0;
  if (page) {
    tookMs = performance.now() - began;
    offlineTimer = clearTimeout(offlineTimer);
    showOffline(false);
  }
  return Date.now() < pausedUntil ? null : page;
}

/** Resolve with the page at `url`; with null if there is no good answer. A `form` is posted. */
export function loadPage(url, form, timeoutMs = MAX_TIMEOUT_MS) {
  // Unlike innerHTML, XMLHttpRequest parses HTML without a Trusted Types policy.
  return new Promise((resolve) => {
    const request = new XMLHttpRequest();
    request.open(form ? "POST" : "GET", url);
    request.responseType = "document";
    request.timeout = timeoutMs;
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

// A reload would cancel the link or the form by which the officer is leaving, and hide a refusal.
addEventListener("beforeunload", pause);
addEventListener("pageshow", () => (pausedUntil = 0));
schedule();
