// The pages of officers and keys: adds a passkey's answer to the forms that need one, and copies a link.

import { Refusal, createPasskey, onSubmit, post, usePasskey } from "./desk-passkeys.js";

/** Leaving the page could cancel a download that has not begun, and no event says when it has. */
const DOWNLOAD_START_MS = 500;

async function answerFor(form) {
  if (form.dataset.create) return createPasskey(JSON.parse(form.dataset.create));
  return usePasskey(await post("/settings/officers/options", { path: form.getAttribute("action") }));
}

/** Post a form, and resolve with the finished request. Its response is a file, or else a page. */
function send(form) {
  // Unlike DOMParser, XMLHttpRequest parses HTML without a Trusted Types policy.
  return new Promise((resolve) => {
    const request = new XMLHttpRequest();
    request.open("POST", form.getAttribute("action"));
    request.onreadystatechange = () => {
      if (request.readyState !== XMLHttpRequest.HEADERS_RECEIVED) return;
      request.responseType = request.getResponseHeader("Content-Disposition") ? "blob" : "document";
    };
    request.onloadend = () => resolve(request);
    request.send(new URLSearchParams(new FormData(form)));
  });
}

/** Save the file that a form asks for, or throw the refusal on the page that comes instead. */
async function download(form) {
  const request = await send(form);
  if (!(request.response instanceof Blob)) {
    const reason = request.responseType === "document" ? request.response?.querySelector("main p") : null;
    throw reason ? new Refusal(reason.textContent) : new Error("the desk has sent no file");
  }
  const [, fileName] = request.getResponseHeader("Content-Disposition").split("UTF-8''");
  const link = document.createElement("a");
  link.href = URL.createObjectURL(request.response);
  link.download = decodeURIComponent(fileName);
  link.click();
  await new Promise((resolve) => setTimeout(resolve, DOWNLOAD_START_MS));
}

for (const form of document.querySelectorAll("form[data-confirm], form[data-create]")) {
  onSubmit(form, async () => {
    form.elements.credential.value = await answerFor(form);
    if (form.dataset.then) {
      await download(form);
      document.getElementById(form.dataset.then).submit();
      await new Promise(() => {}); // the form stays busy until the next page comes
    } else {
      form.submit();
    }
  });
}

document.getElementById("copy-link")?.addEventListener("click", async () => {
  const link = document.getElementById("link");
  getSelection().selectAllChildren(link); // to copy by hand, if the browser refuses
  await navigator.clipboard.writeText(link.textContent);
  const copied = document.getElementById("copied");
  copied.textContent = copied.dataset.text;
});
