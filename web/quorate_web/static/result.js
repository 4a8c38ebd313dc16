// @ts-check
// The result of a secret ballot checks the reader's vote. The link names their stored ballot behind
// the #, or their login has kept the code. Without either, the page's own advice stays.
import { fetchDefinition } from "/booth/api/election.js";
import { addServers, getSite } from "/booth/api/http.js";
import { hint } from "/booth/ui/components.js";
import { loadCatalogues, setLanguage } from "/booth/ui/i18n.js";
import { checkResult } from "/booth/views/result_check.js";
import { linkedBallotStore, storedBallots } from "/booth/voter/ballot_store.js";
import { hasSeveralVoters, recallLetter } from "/booth/voter/remembered_code.js";

const box = /** @type {HTMLElement} */ (document.querySelector(".vote-check"));
const { e = "", name = "", result = "", token } = box.dataset;
const link = new URLSearchParams(location.hash.slice(1));

/** Return the code of the browser's only voter, or "". Evidence can show the vote. */
async function loginCode() {
  if (!document.body.dataset.owner) return "";
  const { logins, storage_key, voter } = await getSite();
  return hasSeveralVoters(logins.length > 1) ? "" : (await recallLetter(storage_key, voter, name, "meeting" in box.dataset)).code;
}

async function start() {
  const isLinked = ["e", "ballot", "key"].every((field) => link.get(field));
  const code = isLinked ? "" : await loginCode();
  if (!isLinked && !code) return;
  setLanguage(document.documentElement.lang);
  await loadCatalogues();
  if (isLinked && link.get("e") !== e) return box.replaceChildren(hint("check.other"));
  addServers(document.body.dataset.entrances?.match(/\S+/g) ?? []);
  await checkResult(box, result, async () => {
    const definition = await fetchDefinition(e, token);
    if (code) return storedBallots(code, definition);
    const ballot = await linkedBallotStore(link, definition)?.load();
    return ballot ? [ballot] : [];
  });
}

for (const each of document.querySelectorAll("a")) if (each.hreflang) each.hash = location.hash;
addEventListener("hashchange", () => location.reload()); // another member's link
start().catch(() => {}); // without a connection, the advice stays too
