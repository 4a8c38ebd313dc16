// @ts-check
// A link to something that is for members only has its read token behind the #, which no server and
// no log sees. This sends it in a form, and loads the page again with the cookie that it gets.

const form = /** @type {HTMLFormElement} */ (document.getElementById("read-link"));

function followAddress() {
  const fields = new URLSearchParams(location.hash.slice(1));
  if (!fields.get("t")) return;
  history.replaceState(null, "", location.pathname + location.search);
  send(fields);
}

/** Send only the token: a link's other fields are secret. @param {URLSearchParams} fields */
function send(fields) {
  const token = fields.get("t") ?? "";
  fields.delete("t");
  if (fields.has("ballot")) form.action = `/read#${fields}`; // the redirect keeps it, for result.js
  form.link.value = token;
  form.closest("main")?.setAttribute("hidden", "");
  form.submit();
}

form.addEventListener("submit", (event) => {
  const fragment = form.link.value.trim().split("#").pop();
  if (!fragment.includes("=")) return; // the token alone
  event.preventDefault();
  send(new URLSearchParams(fragment));
});
followAddress();
addEventListener("hashchange", followAddress);
addEventListener("pageshow", (event) => {
  if (event.persisted) location.reload();
});
