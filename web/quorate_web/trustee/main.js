// @ts-check
/** The trustee's page: shows the next step, and looks for a new one every few seconds. */

import { checkBrowser } from "../booth/crypto/onion.js";
import { LibraryMissing, setLibraryLoader } from "../booth/crypto/tweetnacl.js";
import { CodedError } from "../booth/errors.js";
import { runLibraryFrom } from "./crypto/tweetnacl.js";
import { ensure, Refusal } from "./refusal.js";
import { readLink } from "./relay.js";
import { isSameStep, Trustee } from "./steps/trustee.js";
import { setLanguage } from "./ui/i18n.js";
import { isSavedFile, showBusy, showNotice, showStep } from "./ui/page.js";

const POLL_MS = 5000;
const TELLER_POLL_MS = 1000; // a hall is waiting

// A saved file keeps the whole link after its own `#`, so that it can be bookmarked.
const link = readLink(isSavedFile() ? location.hash.slice(1) : location.href);
const trustee = link && new Trustee(link);
/** @type {import("./steps/trustee.js").Step | null} */
let shown = null;
let page = "";
/** Polls and actions run one after another. */
let queue = Promise.resolve();

/** @param {() => Promise<void>} task */
const enqueue = (task) => (queue = queue.then(task));

/** @param {unknown} error */
function refusalOf(error) {
  if (error instanceof Refusal) return { code: error.code, details: error.details };
  if (error instanceof LibraryMissing) return { code: "library", details: {} };
  console.error(error);
  return { code: "broken", details: {} };
}

function render() {
  if (!shown) return;
  const turnTo = (/** @type {string} */ next) => {
    page = next;
    showNotice(null);
    render();
  };
  showStep(shown, { act, page, turnTo }, (language) => {
    setLanguage([language]);
    turnTo(page);
  });
}

/** Draw a step only if it is new, so that nothing typed is lost. @param {import("./steps/trustee.js").Step} step */
function show(step) {
  if (shown && isSameStep(shown, step)) return;
  [shown, page] = [step, ""];
  showNotice(null);
  render();
}

async function refresh() {
  try {
    show(trustee ? await trustee.nextStep() : { view: "link" });
  } catch (error) {
    const facts = refusalOf(error);
    if (!shown || facts.code !== "offline") show({ view: "unavailable", facts });
  }
}

/** @param {string} typed */
function followLink(typed) {
  const given = readLink(typed);
  ensure(given, "link-form");
  const address = `${given.site}/trustee/#${given.token}`;
  if (isSavedFile()) location.hash = address;
  else location.assign(address);
}

/** @param {string} action @param {() => any} input */
function act(action, input = () => undefined) {
  const step = /** @type {import("./steps/trustee.js").Step} */ (shown);
  showNotice(null);
  showBusy(true);
  enqueue(async () => {
    let refusal = null;
    try {
      if (trustee) await trustee.perform(step, action, await input());
      else followLink(input());
    } catch (error) {
      refusal = refusalOf(error);
    }
    await refresh();
    showBusy(false);
    showNotice(refusal);
  });
}

async function poll() {
  if (!shown || !document.hidden) await enqueue(refresh);
  setTimeout(poll, shown?.isTeller ? TELLER_POLL_MS : POLL_MS);
}

async function start() {
  try {
    await checkBrowser();
  } catch (error) {
    const lacksLibrary = error instanceof CodedError && error.code === "browser-library";
    if (!lacksLibrary) return show({ view: "unavailable", facts: { code: "browser", details: {} } });
    // Without a link, the page asks for one: it names the site that has the library.
    if (link) {
      show({ view: "unavailable", facts: { code: "library", details: {} } });
      setTimeout(start, POLL_MS);
      return;
    }
  }
  await poll();
}

setLibraryLoader(async () => link && runLibraryFrom(link.site));
setLanguage(navigator.languages);
addEventListener("hashchange", () => location.reload());
start();
