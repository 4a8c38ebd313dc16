// @ts-check
/** Creating DOM elements. Strings are always inserted as text, never as HTML. */

/** @typedef {Record<string, string | number | boolean | ((event: any) => void)>} Attributes */
/** @typedef {Node | string | null | false | undefined | 0 | (Node | string)[]} Child */

/**
 * Return an element: `make("p", { class: "hint" }, "text")`. What begins with "on" is a listener.
 *
 * @template {keyof HTMLElementTagNameMap} Name
 * @param {Name} name
 * @param {Attributes} [given]
 * @param {...(Child | Child[])} children
 * @returns {HTMLElementTagNameMap[Name]}
 */
export function make(name, given = {}, ...children) {
  const created = document.createElement(name);
  for (const [key, value] of Object.entries(given)) {
    if (typeof value === "function") created.addEventListener(key.slice(2), value);
    else if (value !== false) created.setAttribute(key, value === true ? "" : String(value));
  }
  for (const child of children.flat(2)) if (child) created.append(child);
  return created;
}

/**
 * Return an element with text that people wrote, such as a name: it keeps its own direction, and a
 * browser's translator leaves it alone.
 *
 * @template {keyof HTMLElementTagNameMap} Name
 * @param {Name} name
 * @param {Node | string} text
 * @param {Attributes} [given]
 */
export const verbatim = (name, text, given = {}) =>
  make(name, { ...given, dir: "auto", translate: "no" }, text);

/**
 * Return letters in groups that can be compared with paper.
 *
 * @param {string} text groups between dashes
 */
export const grouped = (text) =>
  make(
    "span",
    { class: "code", translate: "no" },
    text.split("-").flatMap((group) => [make("span", {}, group), " "]),
  );

/**
 * Let the browser save a file.
 *
 * @param {string} name
 * @param {Uint8Array} bytes
 */
export function saveFile(name, bytes) {
  const url = URL.createObjectURL(
    new Blob([/** @type {BlobPart} */ (bytes)], { type: "application/octet-stream" }),
  );
  make("a", { href: url, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(url), 60_000);
}
