// A page that comes with the answer to a script: the ballot with a login, the receipt with a ballot.
// That spares a round trip, and a server that dies next cannot withhold it.
import { showLocalTimes } from "/booth/times.js";
import { announceStep, liveRegion } from "/booth/ui/announce.js";

/** @type {(() => void)[]} */
const preparations = [];

/** The headers that ask for it (RFC 7240). */
export const WITH_PAGE = { Prefer: "return=representation" };

/** Return the address of the page in an answer, or "". @param {Response | null} answer */
export const pageIn = (answer) => answer?.headers.get("Content-Location") ?? "";

/** Return whether a reload, Back or Forward has loaded this page. */
export function arrivedByHistory() {
  const [arrival] = /** @type {PerformanceNavigationTiming[]} */ (performance.getEntriesByType("navigation"));
  return arrival?.type === "reload" || arrival?.type === "back_forward";
}

/** Call a function for this page, and for one that takes its place. @param {() => void} prepare */
export function onEachPage(prepare) {
  preparations.push(prepare);
  prepare();
}

/**
 * Put an answer's page in the place of this one, also in the history. If that fails, load it.
 *
 * @param {Response} answer
 */
export async function showPage(answer) {
  try {
    const page = parse(await answer.text());
    history.replaceState(null, "", pageIn(answer));
    document.title = page.title;
    replaceBody(page.body);
    showLocalTimes();
    for (const prepare of preparations) prepare();
    scrollTo(0, 0);
    document.querySelector("h1")?.focus({ preventScroll: true });
    announceStep();
  } catch {
    location.replace(pageIn(answer));
  }
}

/** The live region stays in place, or a screen reader would not listen to it. @param {HTMLElement} body */
function replaceBody(body) {
  const former = [...document.body.childNodes].filter((node) => node !== liveRegion);
  for (const node of former) node.remove();
  for (const name of document.body.getAttributeNames()) document.body.removeAttribute(name);
  for (const { name, value } of body.attributes) document.body.setAttribute(name, value);
  document.body.prepend(...body.childNodes);
}

/** @param {string} html */
function parse(html) {
  const types = /** @type {any} */ (globalThis).trustedTypes;
  const trusted = types?.createPolicy("quorate", { createHTML: () => html }).createHTML("");
  return new DOMParser().parseFromString(trusted ?? html, "text/html");
}
