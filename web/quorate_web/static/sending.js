// Failover for forms and links: the page stays until one of the web servers has answered. Each server
// gets the same form with the same id, so a ballot counts once. Without this script, or in a browser
// that lacks what it needs, forms and links work as usual and the voter opens another address by hand.
import { SLOW_MS } from "/booth/api/back_off.js";
import { inTurn } from "/booth/api/server_order.js";
import { announce } from "/booth/ui/announce.js";
import { forgetDrafts } from "/booth/voter/drafts.js";
import { forgetLogins, otherTabs } from "/booth/voter/remembered_code.js";
import { onEachPage, pageIn, showPage, WITH_PAGE } from "/looks/page.js";
import { canFetch, findServer, moveLoginTo, moveTo, servers, timeoutFor, Tries, voidLogin } from "/looks/servers.js";
import { forgetAnswers } from "/looks/unsent.js";

// Without `submitter` (Safari before 15.4) "Change it" could not be told from "Cast my ballot".
const knowsButton = typeof SubmitEvent === "function" && "submitter" in SubmitEvent.prototype;
const texts = document.body.dataset;

onEachPage(prepare);
if (canFetch && knowsButton && servers.length > 1) document.addEventListener("click", follow);

function prepare() {
  const forms = document.querySelectorAll("form[method=post]:not(#entrance, #read-link, #meeting *)");
  if (canFetch && knowsButton) forms.forEach(takeOver);
  for (const link of document.querySelectorAll("a[data-file]")) link.href = link.dataset.file; // needs no server
}

function takeOver(form) {
  // The action changes below, and Back shows the page as it was left.
  const usual = form.getAttribute("action") ?? location.pathname;
  let isBusy = false;
  form.addEventListener("submit", async (event) => {
    if (event.submitter === undefined) return;
    event.preventDefault();
    if (isBusy) return;
    isBusy = true;
    const path = event.submitter?.getAttribute("formaction") ?? usual;
    keepAnswer(form, event.submitter);
    say(form, texts.busy);
    if (path === "/switch") {
      forgetDrafts();
      otherTabs?.postMessage({ arrived: form.elements.voter.value });
    }
    try {
      if (path === "/cast") await cast(form);
      else if (path === "/logout") await logOut(form);
      else await send(form, path);
    } finally {
      isBusy = false;
    }
  });
}

/** Copy the value of an answer's button into the form: `form.submit()` sends that of no button. */
function keepAnswer(form, button) {
  form.querySelector("input[data-answer]")?.remove(); // Back shows the page with the earlier answer
  if (!button?.hasAttribute("data-answer")) return;
  const field = document.createElement("input");
  field.type = "hidden";
  field.name = button.name;
  field.value = button.value;
  field.dataset.answer = "";
  form.append(field);
}

async function send(form, path) {
  const found = await findServer();
  if (found?.isReady) await submit(form, found.server, path);
  else say(form, texts.silent);
}

async function cast(form) {
  form.dataset.sent = "true";
  const slow = setTimeout(say, SLOW_MS, form, form.dataset.slow);
  const found = await firstAnswer(new URLSearchParams(new FormData(form)));
  clearTimeout(slow);
  if (found) {
    const { server, answer } = found;
    if (pageIn(answer)) return showPage(answer);
    if (answer.type !== "opaqueredirect") return submit(form, server, "/cast"); // its answer is a page
    await forgetAnswers(form.elements.election.value); // the receipt may be at another address
    moveTo(server);
    return location.replace(`${server}/receipt`); // Back leads to the ballot, not to this form
  }
  // A server may have cast the ballot before it died, so the page must not say "Not cast yet".
  if (form.dataset.unknown) document.querySelector("h1").textContent = document.title = form.dataset.unknown;
  say(form, form.dataset.silent ?? texts.silent);
}

/** Offer a ballot to each server in turn, and then wait for one that is only slow. */
async function firstAnswer(body) {
  const tries = new Tries();
  for await (const { server, isLast } of inTurn(servers)) {
    const headers = server === location.origin ? WITH_PAGE : {};
    const found = await tries.send(server, "/cast", { method: "POST", body, headers, credentials: "include" }, timeoutFor(isLast));
    if (found) return found;
  }
  return tries.kept;
}

async function logOut(form) {
  forgetLogins();
  otherTabs?.postMessage({ name: form.querySelector("bdi")?.textContent }); // a booth in another tab ends too
  const found = await findServer();
  if (found) return submit(form, found.server, "/logout");
  voidLogin();
  document.querySelector("main").textContent = texts.loggedOut;
  announce([document.querySelector("main")]);
}

async function submit(form, server, path) {
  await (path === "/logout" ? moveTo : moveLoginTo)(server);
  form.action = server + path;
  form.submit();
}

async function follow(event) {
  const link = event.target.closest("a[href]");
  if (!link || event.button || event.ctrlKey || event.metaKey || event.shiftKey || event.altKey) return;
  if (!servers.includes(link.origin) || link.hash || link.target || link.hasAttribute("download")) return;
  if (link.origin !== location.origin) return moveTo(link.origin);
  event.preventDefault();
  const found = await findServer();
  if (!found) return say(link.parentElement, texts.silent);
  await moveLoginTo(found.server);
  location.assign(found.server + link.pathname + link.search);
}

function say(place, text) {
  let status = place.querySelector(".hint[role=status]");
  if (!status) {
    status = place.appendChild(document.createElement("span"));
    status.className = "hint";
    status.setAttribute("role", "status");
    announce([status]); // a live region that comes with its text is not heard
  }
  status.textContent = text;
}
