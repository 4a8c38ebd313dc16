// Refreshes live figures. Without JavaScript, a link on the page reloads them.

const EVERY_MS = 5000;
const FASTER_MS = 1000;
const TIMEOUT_MS = 5000; // a connection to a machine that has died just goes quiet
const WARN_AFTER_FAILURES = 3;
const live = document.querySelector("[data-live]");
let failures = 0;

if (live) setTimeout(look, pause());

function pause() {
  return "fast" in live.dataset ? FASTER_MS : EVERY_MS;
}

async function look() {
  try {
    const answer = await fetch(live.dataset.live, { cache: "no-store", signal: AbortSignal.timeout?.(TIMEOUT_MS) });
    const now = await answer.json();
    failures = 0;
    if (now.over) return location.reload();
    for (const [id, text] of Object.entries(now.texts)) document.getElementById(id).textContent = text;
    for (const [id, value] of Object.entries(now.values)) document.getElementById(id).value = value;
  } catch {
    failures += 1; // the next answer may come
  }
  document.getElementById("no-answer")?.toggleAttribute("hidden", failures < WARN_AFTER_FAILURES);
  setTimeout(look, pause());
}
