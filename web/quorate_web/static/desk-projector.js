// Keeps the projector page up to date, and shrinks its text until it fits the screen.

import { REFRESHED } from "./desk-refresh.js";

const SMALLEST = 0.3;
const STEP = 0.05;
const root = document.documentElement;

function fit() {
  for (let size = 1; size >= SMALLEST; size -= STEP) {
    root.style.setProperty("--fit", size);
    if (root.scrollHeight <= root.clientHeight || root.clientWidth < 700) return;
  }
}

document.addEventListener(REFRESHED, fit);
addEventListener("resize", fit);
fit();

const button = document.getElementById("full-screen");
button.hidden = !document.fullscreenEnabled;
button.addEventListener("click", () => root.requestFullscreen());
