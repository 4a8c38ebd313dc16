// The list for a show of hands: ticks proxies with their holder, and counts who has no tick.
// The desk adds up by the same rule, so the page also works without this script.

/**
 * Return the name of the box that is ticked in a row, or "".
 * @param {Element} row
 */
function choiceOf(row) {
  return row.querySelector("input:checked")?.getAttribute("name") ?? "";
}

/**
 * Tick the box of this name in a row, and no other.
 * @param {Element} row
 * @param {string} choice
 */
function tick(row, choice) {
  for (const box of row.querySelectorAll("input")) box.checked = box.name === choice;
}

export function setUpHands() {
  const line = document.getElementById("unticked");
  const figure = line?.querySelector("strong");
  if (!line || !figure) return;
  const rows = [...document.querySelectorAll("tr[data-number]")];
  const rowByNumber = new Map(rows.map((row) => [row.getAttribute("data-number"), row]));

  // A proxy that the chair has ticked for another choice than its holder's keeps that tick.
  /** @type {Set<Element>} */
  const tickedApart = new Set();

  /** @param {Element} row */
  const noteIfApart = (row) => {
    const holder = rowByNumber.get(row.getAttribute("data-holder"));
    const isApart = holder && choiceOf(row) !== "" && choiceOf(row) !== choiceOf(holder);
    if (isApart) tickedApart.add(row);
    else tickedApart.delete(row);
  };

  const update = () => {
    for (const row of rows) {
      const holder = rowByNumber.get(row.getAttribute("data-holder"));
      if (holder && !tickedApart.has(row)) tick(row, choiceOf(holder));
    }
    const unticked = rows.filter((row) => row.hasAttribute("data-entitled") && !choiceOf(row));
    figure.textContent = String(unticked.length);
  };

  for (const row of rows) {
    noteIfApart(row);
    for (const box of row.querySelectorAll("input")) {
      box.addEventListener("change", () => {
        tick(row, box.checked ? box.name : "");
        noteIfApart(row);
        update();
      });
    }
  }
  update();
  line.hidden = false;
}
