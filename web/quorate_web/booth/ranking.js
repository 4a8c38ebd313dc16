// Ranking with buttons: better, worse, in, out. The list stays where it is, numbers appear, and each
// change is announced. The selects below carry the ranks, as they do without this script.

/**
 * Add the buttons to a list of choices. Its dataset has their labels; call the returned function when those change.
 *
 * @param {HTMLElement} list
 */
export function rankByButtons(list) {
  const status = document.createElement("p");
  status.className = "hidden";
  status.setAttribute("role", "status");
  list.before(status);
  const rows = [];
  for (const item of list.children) rows.push(rowOf(list, item, rows, status));
  show(rows);
  for (const type of ["change", "filled"]) list.addEventListener(type, () => show(rows));
  return () => show(rows);
}

function rowOf(list, item, rows, status) {
  const select = item.querySelector("select");
  const label = item.querySelector("label");
  const row = { select, label, labels: list.dataset, most: Number(list.dataset.most) };
  select.hidden = true;
  row.rank = document.createElement("span");
  row.rank.className = "rank";
  item.prepend(row.rank);
  const moves = document.createElement("span");
  moves.className = "moves";
  select.before(moves);
  const button = (sign, what, wanted) => {
    const made = document.createElement("button");
    Object.assign(made, { type: "button", className: "plain", textContent: sign });
    made.dataset.what = what;
    made.addEventListener("click", () => {
      move(rows, row, wanted());
      show(rows);
      select.dispatchEvent(new Event("input", { bubbles: true })); // as if the voter had used the select
      const usable = (each) => !each.hidden && !each.disabled;
      [made, row.add, row.up, row.down, row.out].find(usable)?.focus();
      const words = select.value ? row.labels.is : row.labels.none;
      const [before, after] = words.replace("#", select.value).split("{}");
      const named = Object.assign(document.createElement("bdi"), { textContent: label.textContent, translate: false });
      status.replaceChildren(before, named, after);
    });
    moves.append(made);
    return made;
  };
  row.add = button("+", "add", () => rows.filter((each) => each.select.value).length + 1);
  row.up = button("↑", "up", () => Number(select.value) - 1);
  row.down = button("↓", "down", () => Number(select.value) + 1);
  row.out = button("×", "out", () => 0);
  label.removeAttribute("for");
  return row;
}

/** Give a choice another rank, and the others what is left, in their order. */
function move(rows, row, rank) {
  const ranked = rows.filter((each) => each.select.value && each !== row);
  ranked.sort((a, b) => a.select.value - b.select.value);
  if (rank > 0) ranked.splice(rank - 1, 0, row);
  else row.select.value = "";
  ranked.forEach((each, place) => (each.select.value = String(place + 1)));
}

function show(rows) {
  const count = rows.filter((each) => each.select.value).length;
  for (const row of rows) {
    const rank = Number(row.select.value);
    row.rank.textContent = rank || "–";
    row.add.hidden = rank > 0;
    row.add.disabled = count >= row.most;
    for (const each of [row.up, row.down, row.out]) each.hidden = rank === 0;
    row.up.disabled = rank === 1;
    row.down.disabled = rank === count;
    for (const each of [row.add, row.up, row.down, row.out]) {
      each.setAttribute("aria-label", row.labels[each.dataset.what].replace("{}", () => row.label.textContent));
    }
  }
}
