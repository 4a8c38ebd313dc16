// A personal link has the name and the code behind the #. They move into the login form, and stay
// neither in the address nor, once the page is left, in the form. With `?link=1` the form is then
// sent: a login uses nothing up, so a mail scanner that runs this does no harm.
import { invitationsOf, readInvitations } from "/booth/voter/sign_in.js";

const form = document.getElementById("entrance");
const fields = ["name", "code"].map((name) => form?.elements.namedItem(name));
const query = new URLSearchParams(location.search);
const isLink = query.has("link");

async function fillIn() {
  if (!form.isConnected) return location.pathname === "/" && location.reload(); // Back from the ballot in its place
  const given = new URLSearchParams(location.hash.slice(1));
  if (given.get("e")) {
    location.replace(`/booth/${isLink ? "?link=1" : ""}${location.hash}`); // a sealed election has its own page
    return;
  }
  if (given.get("name") && (await readInvitations()) && !given.get("code")) given.set("code", invitationsOf(given.get("name"))[0].code);
  document.getElementById("link-incomplete").hidden = !isLink || Boolean(given.get("code"));
  if (!given.get("name") && !given.get("code")) return;
  for (const field of fields) field.value = given.get(field.name) || "";
  query.delete("link");
  // A meeting's fingerprint is no secret. It stays behind the #, where no server can change it.
  const kept = given.get("m") ? `#${new URLSearchParams({ m: given.get("m") })}` : "";
  history.replaceState(null, "", location.pathname + `?${query}`.replace(/\?$/, "") + kept);
  form.toggleAttribute("data-link", isLink && Boolean(given.get("code")));
  if (form.hasAttribute("data-link")) form.querySelector("[type=submit]").click();
  else if (given.get("name")) document.getElementById("older-letter").open = true;
}

if (form) {
  addEventListener("DOMContentLoaded", fillIn); // by then login.js listens to the form
  addEventListener("hashchange", fillIn);
  addEventListener("pagehide", () => {
    for (const field of fields) field.value = "";
  });
}
