// @ts-check
/** Reading a form's answers, and entering them again. */

/** A field's name and value. The fields for written names share one name. @typedef {[string, string]} Entry */

const ANSWERS = "input:not([type=hidden], [type=file], [name=code]), select, textarea";

/** @param {Element} part a form, or one of its questions */
const fieldsIn = (part) => /** @type {HTMLInputElement[]} */ ([...part.querySelectorAll(ANSWERS)]);

/** @param {HTMLInputElement} field */
const isTickable = (field) => field.type === "radio" || field.type === "checkbox";

/** Return what is chosen and typed, without a code. @param {Element} part @returns {Entry[]} */
export function readEntries(part) {
  const answered = fieldsIn(part).filter((field) => field.checked || !isTickable(field));
  return answered.map((field) => [field.name, field.value]);
}

/** Set every field, also those that have no entry. @param {Element} part @param {Entry[]} entries */
export function fillIn(part, entries) {
  const unplaced = [...entries];
  for (const field of fieldsIn(part)) {
    if (isTickable(field)) {
      field.checked = entries.some(([name, value]) => name === field.name && value === field.value);
      continue;
    }
    const index = unplaced.findIndex(([name]) => name === field.name);
    field.value = index < 0 ? "" : unplaced.splice(index, 1)[0][1];
  }
  for (const list of part.querySelectorAll(".ranks")) closeRanks(list, entries);
  for (const box of part.querySelectorAll(".ranks, .budget, .write-ins")) box.dispatchEvent(new Event("filled"));
}

/** If a candidate has withdrawn since, let the later ranks move up. @param {Element} list @param {Entry[]} entries */
function closeRanks(list, entries) {
  const selects = fieldsIn(list);
  const prefix = selects[0]?.name.replace(/\d+$/, "");
  const given = entries.filter(([name]) => name.startsWith(prefix));
  if (given.length <= selects.length) return;
  const rankOf = new Map(given);
  const ranked = selects.filter((select) => rankOf.get(select.name));
  const ranks = ranked.map((select) => Number(rankOf.get(select.name)));
  for (const [index, select] of ranked.entries()) {
    const ranksSoFar = new Set(ranks.filter((rank) => rank <= ranks[index]));
    select.value = String(ranksSoFar.size);
  }
}
