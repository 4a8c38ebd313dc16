// Reads QR codes from the camera: by itself where the browser can, and else with the desk's help.
// The viewfinder shows the square in the middle of the picture, and only that is sent.

const SIDE_PX = 480;
const QUALITY = 0.5;
const PAUSE_MS = 200;
const SAME_CODE_MS = 5000;
const TIMEOUT_MS = 5000;
const REMEMBERED = "camera";

/** @typedef {(video: HTMLVideoElement) => Promise<string>} Reader Resolves with "" if it sees no code. */
/** @typedef {(text: string) => Promise<boolean>} Handler Resolves with false to get the code again. */

const canvas = document.createElement("canvas");

/** @type {Reader} */
async function readAtDesk(video) {
  const side = Math.min(video.videoWidth, video.videoHeight);
  const size = Math.min(SIDE_PX, side);
  canvas.width = canvas.height = size;
  canvas.getContext("2d")?.drawImage(video, (video.videoWidth - side) / 2, (video.videoHeight - side) / 2, side, side, 0, 0, size, size);
  const picture = await new Promise((resolve) => canvas.toBlob(resolve, "image/jpeg", QUALITY));
  const body = new FormData();
  body.set("frame", picture, "frame");
  const response = await fetch("/meeting/frame", { method: "POST", body, signal: AbortSignal.timeout(TIMEOUT_MS) });
  return (await response.json()).text;
}

/** @returns {Promise<Reader>} */
async function chooseReader() {
  const Detector = Reflect.get(window, "BarcodeDetector");
  const formats = (await Detector?.getSupportedFormats().catch(() => [])) ?? [];
  if (!formats.includes("qr_code")) return readAtDesk;
  const detector = new Detector({ formats: ["qr_code"] });
  return async (video) => {
    const codes = await detector.detect(video).catch(() => null); // as on Android without its scanning service
    return codes ? (codes[0]?.rawValue ?? "") : readAtDesk(video);
  };
}

/**
 * @param {HTMLVideoElement} video
 * @param {MediaStream} stream
 * @param {Handler} handle
 */
async function scan(video, stream, handle) {
  const read = await chooseReader();
  let last = { text: "", at: 0 };
  while (stream.active) {
    const text = video.videoWidth && !document.hidden ? await read(video).catch(() => "") : ""; // the page reports a silent desk
    const isNew = text !== last.text || Date.now() - last.at > SAME_CODE_MS;
    if (text && (!isNew || (await handle(text)))) last = { text, at: Date.now() };
    await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
  }
}

/**
 * Offer the camera, if the page has the macros of scanner.html.
 * @param {Handler} handle Gets each code once, for as long as it stays in sight.
 */
export function setUpScanner(handle) {
  const button = document.getElementById("camera");
  const video = document.querySelector("video");
  if (!button || !video || !navigator.mediaDevices) return;
  /** @type {MediaStream | null} */
  let stream = null;

  /** @param {boolean} isWanted */
  const useCamera = async (isWanted) => {
    const wish = { video: { facingMode: "environment", width: 1280 } };
    const opened = isWanted ? await navigator.mediaDevices.getUserMedia(wish).catch(() => null) : null;
    for (const track of stream?.getTracks() ?? []) track.stop();
    video.srcObject = stream = opened;
    video.hidden = !stream;
    video.classList.toggle("mirror", stream?.getVideoTracks()[0]?.getSettings().facingMode !== "environment");
    button.setAttribute("aria-pressed", String(Boolean(stream)));
    document.getElementById("no-camera")?.toggleAttribute("hidden", !isWanted || Boolean(stream));
    sessionStorage.setItem(REMEMBERED, stream ? "on" : "");
    if (stream) await scan(video, stream, handle);
  };

  button.hidden = false;
  button.addEventListener("click", () => useCamera(!stream));
  if (sessionStorage.getItem(REMEMBERED)) useCamera(true);
}
