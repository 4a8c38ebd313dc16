// Loads the booth, and says why if that fails. A phone that changes its network may lose a file, so
// the page reloads once by itself. The letter's link stays in the address until the booth has started.
// The server makes NAME.bundle.js from NAME.js and the modules that it imports.
import("./booth.bundle.js").catch(async () => {
  const isCapable = await canSign();
  document.getElementById("loading")?.remove();
  document.getElementById(isCapable ? "not-loaded" : "too-old")?.removeAttribute("hidden");
  if (!isCapable) return;
  const reload = () => location.reload();
  document.getElementById("reload")?.addEventListener("click", reload);
  addEventListener("hashchange", reload);
  const [arrival] = performance.getEntriesByType("navigation");
  if (/** @type {PerformanceNavigationTiming} */ (arrival)?.type === "navigate") setTimeout(reload, 1000);
});

/** Ed25519 is the newest feature that the booth needs: a browser that has it can run the booth. */
async function canSign() {
  if (!isSecureContext) return true; // no browser has WebCrypto here; the booth says so once it loads
  return crypto.subtle.generateKey("Ed25519", false, ["sign"]).then(Boolean, () => false);
}
