// The form for a proxy: suggests the members who match what has been typed.

let latest = "";

/** @param {HTMLInputElement} field */
async function suggest(field) {
  const name = String(new FormData(field.form ?? undefined).get("name"));
  const url = `/meeting/members?${new URLSearchParams({ name, q: field.value })}`;
  latest = url;
  /** @type {{names: string[]} | null} */
  const answer = await fetch(url).then((each) => each.json()).catch(() => null);
  if (answer && url === latest) field.list?.replaceChildren(...answer.names.map((each) => new Option("", each)));
}

/** Offer suggestions, if this page has the form. */
export function setUpProxies() {
  for (const field of document.querySelectorAll("input")) {
    if (field.list?.id === "members") field.addEventListener("input", () => suggest(field));
  }
}
