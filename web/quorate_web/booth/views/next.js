// @ts-check
/** The ways from the booth to a voter's other elections. */

import { getNextBallot } from "../api/http.js";
import { logInToPlainPages } from "../api/login.js";
import { toBase64 } from "../formats/bytes.js";
import { make } from "../ui/dom.js";
import { _, localized, withName } from "../ui/i18n.js";
import { leavePlainPages } from "../ui/session.js";
import { treatDeviceAsShared } from "../voter/remembered_code.js";
import { invitationsOf, isSignedIn } from "../voter/sign_in.js";

/** @type {import("../api/login.js").Voter | null} */
let loggedIn = null;
/** @type {Promise<{title?: string, address?: string}> | undefined} */
let foundEarly;
let leaving = Promise.resolve();

const findNext = (/** @type {Uint8Array} */ e) => getNextBallot(toBase64(e)).catch(() => ({}));

/** Find the next ballot while the login lasts. @param {{e: Uint8Array}} definition */
export function prepareToLeave({ e }) {
  if (isSignedIn()) foundEarly ??= findNext(e);
}

/** Forget the codes, and end a sign-in. Only this page's links bring it back. */
export function leaveSharedDevice() {
  treatDeviceAsShared();
  if (isSignedIn()) leaving = leavePlainPages();
}

export const isLoggedIn = () => loggedIn !== null;

/** @param {import("../api/login.js").Voter} voter */
export const setLoggedIn = (voter) => void (loggedIn = voter);

/** Follow a link to the plain pages without a second login. @param {MouseEvent} event */
export async function openPlainPage(event) {
  if (!loggedIn || event.ctrlKey || event.metaKey || event.shiftKey) return;
  event.preventDefault();
  const { href, target } = /** @type {HTMLAnchorElement} */ (event.currentTarget);
  const tab = target === "_blank" ? openEmptyTab() : window;
  await leaving;
  await logInToPlainPages(loggedIn).catch(() => {}); // then that page asks for the code
  tab?.location.assign(href);
}

/** Return a new tab, or null. Browsers allow one only during the click, and copy this tab's storage to it. */
function openEmptyTab() {
  const tab = window.open();
  try {
    tab?.sessionStorage.clear();
  } catch {
    // Blocked storage has no entries.
  }
  return tab;
}

/**
 * Return the links to the next ballot and to the list, for a member who has signed in.
 *
 * @param {{e: Uint8Array}} definition of the election that they come from
 */
export function nextLinks({ e }) {
  if (!loggedIn || !invitationsOf(loggedIn.letter.name).length) return null;
  const list = make("a", { class: "button plain", href: "/elections", onclick: openPlainPage }, localized("pages.elections"));
  const offer = (/** @type {{title?: string, address?: string}} */ { title = "", address }) => {
    const words = withName((values) => _("Next: %(name)s", values), () => title);
    if (address) list.before(make("a", { class: "button", id: "next", href: address, onclick: openPlainPage }, words), " ");
  };
  leaving.then(() => foundEarly ?? findNext(e)).then(offer);
  return make("p", { class: "buttons" }, list);
}
