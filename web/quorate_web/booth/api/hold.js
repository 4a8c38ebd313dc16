// @ts-check
/**
 * Keeps Firefox able to leave a dead machine behind a name that several servers share.
 *
 * Firefox tries the name's next address after 5 seconds only while it has a connection to that name.
 * Otherwise it waits for minutes. So a page holds one open, which the proxy has marked as closing:
 * no reload or form is sent on it. Other browsers need none. See views/hold.py.
 */

const RENEW_MS = 30_000; // Firefox drops a silent connection after a minute
const START_MS = 1000; // the page's own requests go first

/** Hold a connection while the page is visible, unless the site answers that it needs none. */
export function holdConnection() {
  if (!navigator.userAgent.includes("Firefox/")) return;
  let held = new AbortController();
  let isNeeded = true;

  async function renew() {
    const former = held;
    held = new AbortController();
    if (isNeeded && !document.hidden) {
      const answer = await fetch("/hold", { cache: "no-store", signal: held.signal }).catch(() => null);
      if (answer?.status === 204 || answer?.status === 404) isNeeded = false;
      answer?.text().catch(() => {}); // an unread response may be cancelled
    }
    former.abort();
  }

  setTimeout(renew, START_MS);
  setInterval(renew, RENEW_MS);
  document.addEventListener("visibilitychange", renew);
}
