// Shows how many members a day leaves out, as soon as the officer enters it. The desk counts them.
// Without this script, the count names its own day, and the next page has that of the chosen one.

const form = /** @type {HTMLFormElement} */ (document.getElementById("columns"));

/**
 * Ask the desk for the page with the form's present values, and show one part of it.
 * @param {XMLHttpRequest} request Opening it again cancels the question about an earlier day.
 * @param {string} id The element that shows the day's effect.
 */
function refresh(request, id) {
  const body = new URLSearchParams({ recount: "yes" });
  for (const [name, value] of new FormData(form)) {
    body.append(name, String(value));
  }
  request.open("POST", form.action);
  // Unlike DOMParser, XMLHttpRequest parses HTML without a Trusted Types policy.
  request.responseType = "document";
  request.onload = () => {
    const effect = request.responseXML?.getElementById(id);
    if (effect) document.getElementById(id)?.replaceChildren(...effect.childNodes);
  };
  request.send(body);
}

for (const field of form.querySelectorAll("input[type=date]")) {
  const request = new XMLHttpRequest();
  const box = /** @type {HTMLInputElement} */ (field.closest(".dated")?.querySelector("input[type=checkbox]"));
  field.addEventListener("change", () => {
    // Without its box, a day would show a count and then leave nobody out.
    if (/** @type {HTMLInputElement} */ (field).value) box.checked = true;
    refresh(request, `effect-${field.id}`);
  });
}
