// Exchanges the token in a projector link's fragment for a cookie, and leads to the meeting's screen.

const RETRY_MS = 2000;
const token = location.hash.slice(1);
history.replaceState(null, "", location.pathname + location.search); // the hall sees the address bar

async function open() {
  const body = new URLSearchParams({ token });
  const response = await fetch(location.pathname, { method: "POST", body }).catch(() => null);
  if (response && response.status < 500) location.replace(`/projector${location.search}`);
  else setTimeout(open, RETRY_MS);
}

open();
