// The web servers of this site: finding one that answers, and leaving this one.
import { pauseFor } from "/booth/api/back_off.js";
import { inTurn } from "/booth/api/server_order.js";
import { onEachPage } from "/looks/page.js";

const [SHORT_MS, LONG_MS] = [4000, 25000]; // while there are others to try; for the last one
const LEFT_S = 7 * 86400; // longer than any login
const site = {};
onEachPage(() => Object.assign(site, document.body.dataset)); // a receipt keeps the login to hand over

/** All web servers, this one first. */
export const servers = [...new Set([location.origin, ...site.entrances.split(" ").filter(Boolean)])];

/** The servers' own names, if this page has the name that they share. */
export const ownNames = servers.filter((server) => new URL(server).hostname.endsWith(`.${location.hostname}`));

/** Whether this browser can make requests from scripts. If not, it uses the plain forms. */
export const canFetch = typeof fetch === "function" && typeof AbortController === "function";

/** Return a server's answer, or null if it is dead or too slow. A failure shows the other addresses. */
export async function request(server, path, options = {}, timeoutMs = timeoutFor(server === servers[servers.length - 1])) {
  const controller = new AbortController(); // Safari 15 has no AbortSignal.timeout
  setTimeout(() => controller.abort(), timeoutMs);
  const usual = { cache: "no-store", redirect: "manual", signal: controller.signal };
  const answer = await fetch(server + path, { ...usual, ...options }).catch(() => null);
  if (!answer || answer.status >= 502) document.getElementById("servers")?.setAttribute("open", "");
  return answer;
}

/** Return how long to wait for a server. */
export const timeoutFor = (isLast) => (isLast ? LONG_MS : SHORT_MS);

/**
 * The tries of one form. A server that is only slow keeps its try while the next ones go out, so
 * the form keeps its place in that server's queue. The first answer counts.
 */
export class Tries {
  /** The oldest try that has not failed. It gives `{ server, answer }`, or null. */
  kept = null;

  /** Return the first `{ server, answer }` of this try or the kept one, or null if this one fails or is slow. */
  async send(server, path, options, timeoutMs) {
    const earlier = this.kept;
    const own = request(server, path, options, earlier ? timeoutMs : LONG_MS).then((answer) =>
      answer && answer.status < 502 ? { server, answer } : null,
    );
    if (!earlier) (this.kept = own).then((found) => found || this.forget(own));
    const found = await Promise.race([own, pauseFor(server, timeoutMs), earlier?.then((first) => first ?? own) ?? own]);
    if (found) this.kept = null;
    return found ?? null;
  }

  forget(failed) {
    if (this.kept === failed) this.kept = null;
  }
}

/** Send a form's fields, and wait for as long as the cluster may need. */
export function post(server, path, fields, headers = {}) {
  return request(server, path, { method: "POST", body: new URLSearchParams(fields), headers }, LONG_MS);
}

/** Return the first server that reaches the cluster, or else the first that answers, or null. */
export async function findServer() {
  let alive = null;
  for await (const { server, isLast } of inTurn(servers)) {
    const answer = await request(server, "/ready", {}, timeoutFor(isLast && !alive));
    if (answer?.ok) return { server, isReady: true };
    if (answer && !alive) alive = { server, isReady: false };
  }
  return alive;
}

/**
 * Return one of `ownNames` that is ready, or null. A member's number spreads a hall over them.
 *
 * @param {number} memberNumber
 */
export async function findOwnName(memberNumber) {
  const first = memberNumber % ownNames.length;
  for (const server of [...ownNames.slice(first), ...ownNames.slice(0, first)]) {
    const controller = new AbortController();
    setTimeout(() => controller.abort(), SHORT_MS);
    const answer = await fetch(`${server}/ready`, { cache: "no-store", signal: controller.signal }).catch(() => null);
    if (answer?.ok) return server;
  }
  return null;
}

/** Prepare to go on at a server. If it has its own login, logging out there cannot end this one. */
export function moveTo(server) {
  if (site.cookieDomain || new URL(server).hostname === location.hostname) return;
  addEventListener("pagehide", voidLogin, { once: true });
}

/** Move to a server with this page's login, if it has one to hand over: see session.py. */
export async function moveLoginTo(server) {
  moveTo(server);
  const { session, logins, owner, shown } = site;
  if (!session || server === location.origin || hasChangedHands()) return;
  const body = new URLSearchParams({ session, ...(logins && { logins }), owner, shown });
  await request(server, "/resume", { method: "POST", body, credentials: "include" }, LONG_MS);
}

/** Return whether somebody has logged out, or another voter has logged in, since this page was shown. */
export function hasChangedHands() {
  const handover = /(?:^|; )(?:__Host-|__Secure-)?handover=(\d+)/.exec(document.cookie);
  return /(?:^|; )left=1/.test(document.cookie) || Number(handover?.[1]) > Number(site.shown);
}

/** End the login on this host without its server: see session.py. */
export function voidLogin() {
  document.cookie = `left=1; path=/; max-age=${LEFT_S}; samesite=strict`;
}
