// The door: reads QR codes from the camera, and checks their members in without leaving the page.
// The desk decodes the pictures, since few browsers can. It keeps none of them.

import { loadPage } from "./desk-refresh.js";

const WIDTH = 800;
const PAUSE_MS = 150;
const SAME_CODE_MS = 5000;
const TIMEOUT_MS = 5000;
const REMEMBERED = "camera";
const form = document.getElementById("find");
const button = document.getElementById("camera");
const video = document.getElementById("viewfinder");
const canvas = document.createElement("canvas");

/** Resolve with the text of the QR code that the camera sees, or with "". */
async function readCode() {
  if (!video.videoWidth) return "";
  canvas.width = Math.min(WIDTH, video.videoWidth);
  canvas.height = Math.round((canvas.width * video.videoHeight) / video.videoWidth);
  const context = canvas.getContext("2d", { willReadFrequently: true });
  context.drawImage(video, 0, 0, canvas.width, canvas.height);
  const { data } = context.getImageData(0, 0, canvas.width, canvas.height);
  const green = new Uint8Array(data.length / 4).map((_, at) => data[4 * at + 1]);
  const body = new FormData();
  body.set("width", canvas.width);
  body.set("frame", new Blob([green]), "frame");
  try {
    return (await (await fetch("/meeting/frame", { method: "POST", body, signal: AbortSignal.timeout(TIMEOUT_MS) })).json()).text;
  } catch {
    return ""; // the page reports a desk that does not answer
  }
}

/** Resolve with whether the desk has answered. */
async function checkIn(text) {
  const page = await loadPage(form.action, new URLSearchParams({ name: form.elements.name.value, q: text }), TIMEOUT_MS);
  const parts = ["notice", "found"].map((id) => page?.getElementById(id));
  for (const part of parts.filter(Boolean)) document.getElementById(part.id).replaceWith(part);
  return parts.every(Boolean);
}

async function scan(stream) {
  let last = { text: "", at: 0 };
  while (stream.active) {
    const text = await readCode();
    const isNew = text !== last.text || Date.now() - last.at > SAME_CODE_MS;
    if (text && (!isNew || (await checkIn(text)))) last = { text, at: Date.now() };
    await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
  }
}

async function useCamera(isWanted) {
  for (const track of video.srcObject?.getTracks() ?? []) track.stop();
  const stream = isWanted ? await navigator.mediaDevices.getUserMedia({ video: { width: 1280 } }).catch(() => null) : null;
  video.srcObject = stream;
  video.hidden = !stream;
  button.setAttribute("aria-pressed", Boolean(stream));
  document.getElementById("no-camera").hidden = !isWanted || Boolean(stream);
  sessionStorage.setItem(REMEMBERED, stream ? "on" : "");
  if (stream) await scan(stream);
}

/** Offer the camera, if this page is the door. */
export function setUpDoor() {
  const search = form?.elements.q;
  search?.addEventListener("focus", () => search.select()); // the next name or scan replaces the last
  if (search === document.activeElement) search.select();
  if (!button || !navigator.mediaDevices) return;
  button.hidden = false;
  button.addEventListener("click", () => useCamera(!video.srcObject));
  if (sessionStorage.getItem(REMEMBERED)) useCamera(true);
}
