// Shows the button that copies the auditors' link. Without this script, it can be copied by hand.

const field = /** @type {HTMLInputElement} */ (document.getElementById("auditors-link"));
const button = /** @type {HTMLElement} */ (document.getElementById("copy-link"));
const status = /** @type {HTMLElement} */ (document.getElementById("copied"));

button.hidden = false;
button.addEventListener("click", async () => {
  field.select();
  try {
    await navigator.clipboard.writeText(field.value);
    status.textContent = status.dataset.text ?? "";
  } catch {
    // not allowed here; the link is selected
  }
});
