// @ts-check
/** The fields for write-ins. They carry the names, as they do without this script. */

/**
 * Show one empty field at a time, and choose "Somebody else" for a voter who types. Call the
 * returned function when a script changes the fields.
 *
 * @param {HTMLElement} box
 */
export function offerWriteIns(box) {
  const fields = [...box.querySelectorAll("input")];
  const somebodyElse = box.closest("li")?.querySelector("input"); // only where voters choose one

  function refresh() {
    // Not `findLast`: the ordinary ballot also serves browsers that lack it.
    const lastFilled = fields.map((field) => field.value !== "").lastIndexOf(true);
    for (const [index, field] of fields.entries()) {
      field.closest("label")?.toggleAttribute("hidden", index > lastFilled + 1 && field !== document.activeElement);
    }
  }

  box.addEventListener("input", () => {
    if (somebodyElse && fields[0].value.trim()) somebodyElse.checked = true;
    refresh();
  });
  box.addEventListener("filled", refresh);
  refresh();
  return refresh;
}
