// @ts-check
/** The ways from the booth to a voter's other elections. */

import { getNextBallot } from "../api/http.js";
import { logInToPlainPages } from "../api/login.js";
import { toBase64 } from "../formats/bytes.js";
import { make } from "../ui/dom.js";
import { _, localized, withName } from "../ui/i18n.js";
import { leavePlainPages } from "../ui/session.js";
import { isDeviceShared } from "../voter/remembered_code.js";
import { invitationsOf } from "../voter/sign_in.js";

/** @type {import("../api/login.js").Voter | null} */
let loggedIn = null;

export const isLoggedIn = () => loggedIn !== null;

/** @param {import("../api/login.js").Voter} voter */
export const setLoggedIn = (voter) => void (loggedIn = voter);

/** Follow a link to the plain pages without a second login. @param {MouseEvent} event */
export async function openPlainPage(event) {
  if (!loggedIn || event.ctrlKey || event.metaKey || event.shiftKey) return;
  event.preventDefault();
  const { href } = /** @type {HTMLAnchorElement} */ (event.currentTarget);
  await logInToPlainPages(loggedIn).catch(() => {}); // then that page asks for the code
  location.assign(href);
}

/**
 * Return the links to the next ballot and to the list, for a member who has signed in.
 * On a shared device the login then ends, and only these links bring it back.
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
  getNextBallot(toBase64(e)).catch(() => ({})).then(async (found) => {
    if (isDeviceShared()) await leavePlainPages();
    offer(found);
  });
  return make("p", { class: "buttons" }, list);
}
