// @ts-check
// A link to something that is for members only has its read token behind the #, which no server and
// no log sees. This sends it in a form, and loads the page again with the cookie that it gets.

const form = /** @type {HTMLFormElement} */ (document.getElementById("read-link"));

function send() {
  const fields = new URLSearchParams(location.hash.slice(1));
  const token = fields.get("t");
  if (!token) return;
  history.replaceState(null, "", location.pathname + location.search);
  fields.delete("t");
  if (fields.has("ballot")) form.action = `/read#${fields}`; // the redirect keeps it, for result.js
  form.link.value = token;
  form.closest("main")?.setAttribute("hidden", "");
  form.submit();
}

send();
addEventListener("hashchange", send);
addEventListener("pageshow", (event) => {
  if (event.persisted) location.reload();
});
