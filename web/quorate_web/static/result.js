// @ts-check
// The result of a secret ballot checks the reader's vote. The link names their stored ballot behind
// the #, or their login has kept the code. Without either, the page's own advice stays.
import { fetchDefinition } from "/booth/api/election.js";
import { addServers, getSite } from "/booth/api/http.js";
import { fromBase64 } from "/booth/formats/bytes.js";
import { hint } from "/booth/ui/components.js";
import { make } from "/booth/ui/dom.js";
import { loadCatalogues, localized, setLanguage } from "/booth/ui/i18n.js";
import { checkResult } from "/booth/views/result_check.js";
import { derivePartCode, readCode } from "/booth/voter/codes.js";
import { hasStoredBallot, linkedBallotStore, storedBallots } from "/booth/voter/ballot_store.js";
import { hasSeveralVoters, recallLetter } from "/booth/voter/remembered_code.js";

const box = /** @type {HTMLElement} */ (document.querySelector(".vote-check"));
const { name = "" } = box.dataset;
const link = new URLSearchParams(location.hash.slice(1));
const servers = document.body.dataset.entrances?.match(/\S+/g) ?? [];
const signIn = document.getElementById("sign-in") ?? "";

/** Return the code of the browser's only voter, or "". Evidence can show the vote. */
async function loginCode() {
  if (!document.body.dataset.owner) return "";
  const { logins, storage_key, voter } = await getSite();
  return hasSeveralVoters(logins.length > 1) ? "" : (await recallLetter(storage_key, voter, name, "meeting" in box.dataset)).code;
}

/** Return links to this page at the site's other addresses. Each has its own storage and cookies. @param {string} [token] */
function otherAddresses(token) {
  const fields = new URLSearchParams(link);
  if (token) fields.set("t", token);
  const others = servers.map((each) => new URL(each)).filter(({ origin }) => origin !== location.origin);
  const links = others.flatMap(({ origin, host }, at) => [
    at ? ", " : " ",
    make("a", { href: `${origin}${location.pathname}${location.search}#${fields}`, translate: "no" }, host),
  ]);
  return others.length > 0 && make("p", { class: "hint" }, localized("check.addresses"), links);
}

/** Return the ballots that the link names. That of a set has one for each of the member's parts. */
function linkedBallots() {
  const [names, keys] = [link.getAll("ballot"), link.getAll("key")];
  const all = link.getAll("e").map((hash, index) => new URLSearchParams({ e: hash, ballot: names[index] ?? "", key: keys[index] ?? "" }));
  return all.filter((fields) => [...fields.values()].every(Boolean));
}

/** Move the check above the outcomes if it has failed. */
function raiseAlarm() {
  if (box.querySelector(".problem, .warn")) document.querySelector("main h1")?.after(box);
}

/** Return the reader's code for one election. @param {string} code of their login @param {HTMLElement} place */
async function codeFor(code, { dataset: { electorate } }) {
  return code && electorate ? derivePartCode(await readCode(code), fromBase64(electorate)) : code;
}

/**
 * Check the reader's ballot in one election, and show that in its box.
 *
 * @param {HTMLElement} ownBox
 * @param {{e: string, code: string, linked?: URLSearchParams}} subject
 * @param {Parameters<typeof checkResult>[3]} options
 */
function check(ownBox, { e, code, linked }, options) {
  const whose = make("p", { class: "hint whose" });
  const findBallots = async () => {
    const definition = await fetchDefinition(e, ownBox.dataset.token);
    if (!linked) return storedBallots(code, definition);
    const ballot = await linkedBallotStore(linked, definition)?.load();
    if (!ballot) return [];
    // A false mail could name the ballot of another member who has voted in this browser.
    whose.replaceChildren(localized("who.number", { number: String(ballot.number) }));
    ownBox.after(whose);
    return [ballot];
  };
  return checkResult(ownBox, ownBox.dataset.result ?? "", findBallots, options);
}

/** Check all of the reader's ballots in a set. Their parts move to the top. @param {string} setCode @param {URLSearchParams[]} links */
async function checkSet(setCode, links) {
  const own = [];
  for (const subject of /** @type {NodeListOf<HTMLElement>} */ (document.querySelectorAll("template.to-check"))) {
    const { e = "" } = subject.dataset;
    const code = await codeFor(setCode, subject);
    const linked = links.find((fields) => fields.get("e") === e);
    if (linked || (code && (await hasStoredBallot(code, fromBase64(e))))) own.push({ subject, e, code, linked });
  }
  if (!own.length) return box.replaceChildren(hint(links.length ? "check.other" : "check.elsewhere"), signIn);
  for (const { subject } of [...own].reverse()) moveToTop(drawingsOf(subject));

  // A browser that has none of the ballots says so once, and not for each of them.
  const notHere = make("div", { hidden: true }, hint("check.elsewhere"), otherAddresses(own[0].subject.dataset.token));
  box.replaceChildren(notHere, links.length > own.length ? hint("check.other") : "");
  // One record at a time, for a phone's memory.
  for (const { subject, ...ballot } of own) {
    const drawings = drawingsOf(subject);
    const ownBox = make("div");
    Object.assign(ownBox.dataset, subject.dataset);
    const label = make("strong", {}, subject.closest("details")?.querySelector("summary")?.textContent);
    const line = make("div", { class: "own-part" }, label, ownBox);
    notHere.before(line);
    const onShown = () => {
      const isDisproved = Boolean(ownBox.querySelector(".disproved"));
      for (const drawing of drawings) drawing.classList.toggle("struck", isDisproved);
      if (ownBox.querySelector(".not-here")) {
        line.remove();
        notHere.hidden = false;
      }
      raiseAlarm();
    };
    // Copies in a list of their own, so that the check sees no other part.
    const findDrawing = () => make("div", {}, make("ul", { class: "outcome-list" }, drawings.map((drawing) => drawing.cloneNode(true))));
    await check(ownBox, ballot, { findDrawing, elsewhere: [make("span", { class: "not-here" })], onShown });
  }
}

/** Return a part's outcomes in the list, and then its figures. @param {HTMLElement} subject */
function drawingsOf(subject) {
  const part = subject.closest("[data-part]")?.getAttribute("data-part");
  return [...document.querySelectorAll(`[data-part="${part}"]`)];
}

/** Put elements before those of the other parts, in their order. @param {Element[]} elements */
function moveToTop(elements) {
  for (const element of [...elements].reverse()) element.parentElement?.querySelector("[data-part]")?.before(element);
}

async function start() {
  const links = linkedBallots();
  const code = links.length ? "" : await loginCode();
  if (!links.length && !code) return;
  setLanguage(document.documentElement.lang);
  await loadCatalogues();
  addServers(servers);
  if (box.id === "own-votes") return checkSet(code, links);

  const { e = "", token } = box.dataset;
  const linked = links.find((each) => each.get("e") === e);
  if (links.length && !linked) return box.replaceChildren(hint("check.other"), signIn);
  const elsewhere = [Boolean(linked) && signIn, otherAddresses(token)];
  await check(box, { e, code: await codeFor(code, box), linked }, { findDrawing: () => document, elsewhere, onShown: raiseAlarm });
}

for (const each of document.querySelectorAll("a")) if (each.hreflang) each.hash = location.hash;
addEventListener("hashchange", () => location.reload()); // another member's link
start().catch(() => {}); // without a connection, the advice stays too
