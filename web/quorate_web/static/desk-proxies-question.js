// A number of proxies answers the question above it with yes.

const yes = /** @type {HTMLInputElement} */ (document.querySelector("[name=proxies][value=yes]"));
document.getElementById("max_proxies")?.addEventListener("input", () => (yes.checked = true));
