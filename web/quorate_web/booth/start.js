// Starts the booth, and says why if that fails. A phone that changes its network may lose a part, so
// the page reloads once by itself. The letter's link stays in the address until the booth has started.
// The page includes this file and booth.js: see booth_page.py. A page of an earlier release fetches them.
// Browsers that are too old for the booth must be able to parse this file.
const started = document.currentScript.src
  ? import("./booth.bundle.js")
  : new Promise((resolve) => document.addEventListener("readystatechange", resolve)).then(() => window.$run());
started.catch(() => {
  const isCapable = "findLast" in Array.prototype; // the newest feature that the booth's scripts use
  document.getElementById("loading").remove();
  document.getElementById(isCapable ? "not-loaded" : "too-old").removeAttribute("hidden");
  if (!isCapable) return;
  const reload = () => location.reload();
  document.getElementById("reload").addEventListener("click", reload);
  addEventListener("hashchange", reload);
  const [arrival] = performance.getEntriesByType("navigation");
  if (arrival && /** @type {PerformanceNavigationTiming} */ (arrival).type === "navigate") setTimeout(reload, 1000);
});
