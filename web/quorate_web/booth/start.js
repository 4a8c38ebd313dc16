// Starts the booth, and says why if that fails. A phone that changes its network may lose a part, so
// the page reloads once by itself. The letter's link stays in the address until the booth has started.
// The page includes this file and booth.js: see booth_page.py. A page of an earlier release fetches them.
// Browsers that are too old for the booth must be able to parse this file.
const arrived = new Promise((resolve) => document.addEventListener("readystatechange", resolve));
(document.currentScript.src ? import("./booth.bundle.js") : arrived.then(() => window.$run())).catch(showFailure);
// If the connection breaks, Chromium stays at "loading" without any event. A page that is only slow still starts.
setTimeout(() => document.readyState === "loading" && showFailure(), 20000);

function showFailure() {
  const isCapable = "findLast" in Array.prototype; // the newest feature that the booth's scripts use
  document.getElementById("loading").setAttribute("hidden", "");
  document.getElementById(isCapable ? "not-loaded" : "too-old").removeAttribute("hidden");
  if (!isCapable) return;
  const reload = () => location.reload();
  document.getElementById("reload").addEventListener("click", reload);
  addEventListener("hashchange", reload);
  const [arrival] = performance.getEntriesByType("navigation");
  if (arrival && /** @type {PerformanceNavigationTiming} */ (arrival).type === "navigate") setTimeout(reload, 1000);
}
