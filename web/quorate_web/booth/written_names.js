// @ts-check
/** The fields for write-ins. They carry the names, as they do without this script. */

/**
 * Show one empty field at a time, and choose "Somebody else" for a voter who types. Call the
 * returned function when a script changes the fields.
 *
 * @param {HTMLElement} box
 */
export function offerWriteIns(box) {
  // With cumulative votes, a row also has a field for the name's votes.
  const rows = [...box.querySelectorAll("label")].map((label) => label.closest(".score") ?? label);
  const isFilled = (/** @type {Element} */ row) => [...row.querySelectorAll("input")].some((field) => field.value !== "");
  const somebodyElse = box.closest("li")?.querySelector("input"); // only where voters choose one

  function refresh() {
    // Not `findLast`: the ordinary ballot also serves browsers that lack it.
    const lastFilled = rows.map(isFilled).lastIndexOf(true);
    for (const [index, row] of rows.entries()) {
      row.toggleAttribute("hidden", index > lastFilled + 1 && !row.contains(document.activeElement));
    }
  }

  box.addEventListener("input", () => {
    if (somebodyElse && box.querySelector("input")?.value.trim()) somebodyElse.checked = true;
    refresh();
  });
  box.addEventListener("filled", refresh);
  refresh();
  return refresh;
}
