// @ts-check
// The result of a secret ballot checks the reader's vote. The link names their stored ballot behind
// the #, or their login has kept the code. Without either, the page's own advice stays.
import { fetchDefinition } from "/booth/api/election.js";
import { addServers, getSite } from "/booth/api/http.js";
import { hint } from "/booth/ui/components.js";
import { make } from "/booth/ui/dom.js";
import { loadCatalogues, localized, setLanguage } from "/booth/ui/i18n.js";
import { checkResult } from "/booth/views/result_check.js";
import { linkedBallotStore, storedBallots } from "/booth/voter/ballot_store.js";
import { hasSeveralVoters, recallLetter } from "/booth/voter/remembered_code.js";

const box = /** @type {HTMLElement} */ (document.querySelector(".vote-check"));
const { e = "", name = "", result = "", token } = box.dataset;
const link = new URLSearchParams(location.hash.slice(1));
const servers = document.body.dataset.entrances?.match(/\S+/g) ?? [];
const signIn = document.getElementById("sign-in") ?? "";

/** Return the code of the browser's only voter, or "". Evidence can show the vote. */
async function loginCode() {
  if (!document.body.dataset.owner) return "";
  const { logins, storage_key, voter } = await getSite();
  return hasSeveralVoters(logins.length > 1) ? "" : (await recallLetter(storage_key, voter, name, "meeting" in box.dataset)).code;
}

/** Return links to this page at the site's other addresses. Each has its own storage and cookies. */
function otherAddresses() {
  const fields = new URLSearchParams(link);
  if (token) fields.set("t", token);
  const others = servers.map((each) => new URL(each)).filter(({ origin }) => origin !== location.origin);
  const links = others.flatMap(({ origin, host }, at) => [
    at ? ", " : " ",
    make("a", { href: `${origin}${location.pathname}${location.search}#${fields}`, translate: "no" }, host),
  ]);
  return others.length > 0 && make("p", { class: "hint" }, localized("check.addresses"), links);
}

async function start() {
  const isLinked = ["e", "ballot", "key"].every((field) => link.get(field));
  const code = isLinked ? "" : await loginCode();
  if (!isLinked && !code) return;
  setLanguage(document.documentElement.lang);
  await loadCatalogues();
  if (isLinked && link.get("e") !== e) return box.replaceChildren(hint("check.other"), signIn);
  addServers(servers);
  const whose = make("p", { class: "hint whose" });
  const findBallots = async () => {
    const definition = await fetchDefinition(e, token);
    if (code) return storedBallots(code, definition);
    const ballot = await linkedBallotStore(link, definition)?.load();
    if (!ballot) return [];
    // A false mail could name the ballot of another member who has voted in this browser.
    whose.replaceChildren(localized("who.number", { number: String(ballot.number) }));
    box.after(whose);
    return [ballot];
  };
  await checkResult(box, result, findBallots, { findDrawing: () => document, elsewhere: [isLinked && signIn, otherAddresses()] });
}

for (const each of document.querySelectorAll("a")) if (each.hreflang) each.hash = location.hash;
addEventListener("hashchange", () => location.reload()); // another member's link
start().catch(() => {}); // without a connection, the advice stays too
