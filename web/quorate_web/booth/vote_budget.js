// @ts-check
/**
 * The votes that a voter has left: cumulative votes in number fields, or a limited number of yes
 * votes. The fields carry the answer, as they do without this script.
 */

const YES = 2; // the last of the grades No, Abstain and Yes

/** @typedef {{field: HTMLInputElement, name: () => string, fewer: HTMLElement, more: HTMLElement}} Stepper */

/**
 * Add a line that counts the votes, and buttons to each number field. The box's dataset has the
 * number of votes and the texts. Call the returned function when a script changes texts or fields.
 *
 * @param {HTMLElement} box
 */
export function trackVotes(box) {
  const status = document.createElement("p");
  status.className = "votes-left";
  status.setAttribute("role", "status");
  const lastChange = document.createElement("span"); // for screen readers, whose focus is on a button
  lastChange.className = "hidden";
  const balance = document.createElement("span");
  status.append(lastChange, balance);
  box.prepend(status);
  const steppers = numberFields(box).map((field) => addButtons(field, lastChange));

  function refresh() {
    const { budget, left = "", over = "" } = box.dataset;
    const used = usedVotes(box);
    const remaining = Number(budget) - used;
    const text = remaining < 0 ? over.replace("#", String(used)) : left.replace("#", String(remaining));
    if (balance.textContent !== text) balance.textContent = text; // or it would be announced again
    status.classList.toggle("over", remaining < 0);
    for (const stepper of steppers) showStepper(stepper, box.dataset, remaining);
  }

  box.addEventListener("input", () => lastChange.replaceChildren());
  for (const type of ["input", "change", "filled"]) box.addEventListener(type, refresh);
  refresh();
  return refresh;
}

/** @param {HTMLElement} box */
const numberFields = (box) => [...box.querySelectorAll("input")].filter(({ type }) => type === "number");

/** Return the votes in a field. The form's check reports a number that is not allowed. @param {HTMLInputElement} field */
const votesIn = (field) => Math.max(0, Math.floor(Number(field.value)));

/** @param {HTMLElement} box */
function usedVotes(box) {
  let used = box.querySelectorAll(`input[value="${YES}"]:checked`).length;
  for (const field of numberFields(box)) used += votesIn(field);
  return used;
}

/**
 * @param {HTMLInputElement} field
 * @param {HTMLElement} lastChange
 * @returns {Stepper}
 */
function addButtons(field, lastChange) {
  const name = () => field.closest(".score")?.querySelector("label")?.textContent?.trim() ?? "";

  /** @param {string} sign @param {number} step */
  function makeButton(sign, step) {
    const button = document.createElement("button");
    Object.assign(button, { type: "button", className: "plain", textContent: sign });
    button.addEventListener("click", () => {
      if (button.getAttribute("aria-disabled") === "true") return;
      const votes = Math.min(votesIn(field) + step, Number(field.max));
      field.value = votes ? String(votes) : "";
      for (const type of ["input", "change"]) field.dispatchEvent(new Event(type, { bubbles: true }));
      const candidate = Object.assign(document.createElement("bdi"), { textContent: name(), translate: false });
      lastChange.replaceChildren(candidate, `: ${votes}. `);
    });
    return button;
  }

  const fewer = makeButton("−", -1);
  const more = makeButton("+", 1);
  const stepper = document.createElement("span");
  stepper.className = "stepper";
  field.before(stepper);
  stepper.append(fewer, field, more);
  return { field, name, fewer, more };
}

/**
 * @param {Stepper} stepper
 * @param {DOMStringMap} texts
 * @param {number} remaining
 */
function showStepper({ field, name, fewer, more }, texts, remaining) {
  const votes = votesIn(field);
  // Not `disabled`: a button that was just pressed would lose the focus.
  fewer.setAttribute("aria-disabled", String(votes === 0));
  more.setAttribute("aria-disabled", String(remaining <= 0 || votes >= Number(field.max)));
  fewer.setAttribute("aria-label", (texts.fewer ?? "").replace("{}", name));
  more.setAttribute("aria-label", (texts.more ?? "").replace("{}", name));
  field.closest(".score")?.classList.toggle("has-votes", votes > 0);
}
