// @ts-check
/**
 * The booth for sealed elections: ballot, review, done, and then verification.
 *
 * Rule 1. The code, the vote and the seed never leave this browser. Only signed or sealed data does.
 * Rule 2. A ballot is stored on the device before it is sent, unless the device is shared.
 * Rule 3. A server's statement is shown only if it has the required signatures.
 */

import { siteWithTexts } from "./head_start.js"; // must be the first
import { holdConnection } from "./api/hold.js";
import { addServers, getSite, hasAnyFailed, watchFailures } from "./api/http.js";
import { checkBrowser } from "./crypto/onion.js";
import { errorBox, paragraph, title } from "./ui/components.js";
import { make, verbatim } from "./ui/dom.js";
import { LANGUAGES, currentLanguage, errorMessage, loadCatalogues, localized, setConventions, setLanguage, translate } from "./ui/i18n.js";
import { aimElectionsLink, isVoting, notedElection, retranslateSteps, showStep } from "./ui/navigation.js";
import { setHelp } from "./ui/notices.js";
import { endLoginsForLink, startSession } from "./ui/session.js";
import { showLogin } from "./views/login.js";
import { openPlainPage } from "./views/next.js";
import { showVerification } from "./views/verify.js";
import { forgetDrafts } from "./voter/drafts.js";
import { boothLogins, hasSeveralVoters, recallInTab, recallLetter } from "./voter/remembered_code.js";
import { holdInvitations, readInvitations } from "./voter/sign_in.js";

const element = (/** @type {string} */ id) => /** @type {HTMLElement} */ (document.getElementById(id));
const query = new URLSearchParams(location.search);

// All that the page needs from its own server is fetched now: later, that server may be gone.
const site = await siteWithTexts;
setLanguage(site.language);
await loadCatalogues(currentLanguage(), site.texts);
addServers(site.entrances);
await setConventions(site);
holdConnection();
setHelp(site);
watchFailures(() => document.getElementById("servers")?.removeAttribute("hidden"));
if (/^#[0-9a-f]{6}$/i.test(site.colour))
  document.documentElement.style.setProperty("--ours", site.colour);
renderFrame();
if (await endLoginsForLink(site.logins ?? [])) Object.assign(site, { voter: "", logins: [], storage_key: "" });
const hasSignedIn = await readInvitations();
const letter = startSession(site.voter ?? "", site.logins ?? []);

try {
  await checkBrowser();
  const verified = query.get("verify");
  if (verified) showVerification(verified, /^#t=([\w-]{43})$/.exec(location.hash)?.[1] ?? "");
  else await begin();
} catch (error) {
  showStep(
    title(isSecureContext ? "browser.title" : "browser.insecure"),
    errorBox(() => errorMessage(error)),
    isSecureContext && paragraph("browser.else"),
  );
}

/** Begin with the code from before a reload, of a link, or of a login to the plain pages. */
async function begin() {
  const chosen = query.get("name") ?? "";
  if (query.has("adding") && !letter.code) return showLogin({}, chosen, false);
  const { invitations, ...recalled } = await recallLetter(site.storage_key ?? "", site.voter, chosen);
  if (!hasSignedIn) holdInvitations(site.voter, invitations);
  const kept = await recallInTab();
  if (kept && (!site.voter || site.voter === kept.name)) {
    await keepDraftsOf(kept.name);
    return showLogin(kept, chosen, true);
  }
  // A meeting's page has led here, and the meeting's code does not fit an election on its agenda.
  const isInvited = invitations.some((invitation) => invitation.election === chosen);
  if (query.has("item") && !isInvited) return showLogin({}, chosen, false);
  // A link takes precedence, even if it has lost its code: it may be another voter's.
  const isLink = letter.code || letter.name !== (site.voter ?? "") || query.has("link");
  if (isLink || !recalled.code) {
    forgetDrafts();
    return showLogin(letter, chosen, false);
  }
  if (hasSeveralVoters(false)) forgetDrafts(); // anybody may have switched to this voter
  else await keepDraftsOf(site.voter);
  // If this page has lost its own login, that of the plain pages may open no other election here.
  showLogin({ ...letter, ...recalled, e: notedElection() || recalled.e }, chosen, true);
}

/** Drop the unsent answers if another voter has used the booth since: a sleeping tab misses that. @param {string} name */
async function keepDraftsOf(name) {
  const [latest] = await boothLogins();
  if (latest?.letter.name !== name) forgetDrafts();
}

/** Render the header and footer in the current language. */
function renderFrame() {
  const { organisation, contact, entrances, logo } = site;
  const picture = logo && make("img", { src: "/looks/logo", alt: "", height: 40 });
  element("organisation").replaceChildren(
    ...(picture ? [picture] : []),
    verbatim("bdi", organisation || "Quorate"),
  );
  const pages = make(
    "nav",
    { "aria-label": translate("pages") },
    make("a", { href: "/elections", onclick: openPlainPage }, localized("pages.elections")),
    make("a", { href: "/about", target: "_blank" }, localized("pages.about")),
  );
  const help = make("details", {}, make("summary", {}, localized("help")), contact && verbatim("p", contact), pages);
  help.open = !isVoting();
  const links = entrances.flatMap((/** @type {string} */ each, /** @type {number} */ at) => [
    at ? ", " : " ",
    make("a", { href: `${each}/booth/`, translate: "no" }, each.replace("https://", "")),
  ]);
  const servers = make("p", { id: "servers", hidden: !hasAnyFailed() }, localized("entrances"), links);
  const names = /** @type {Record<string, string>} */ (LANGUAGES);
  const languages = Object.entries(names).map(([tag, name]) =>
    make(
      "button",
      {
        type: "button",
        lang: tag,
        translate: "no",
        onclick: () => changeLanguage(tag),
        ...(tag === currentLanguage() && { "aria-current": "true" }),
      },
      name,
    ),
  );
  element("help").replaceChildren(
    ...(entrances.length > 1 ? [servers] : []),
    help,
    make("details", { id: "language" }, verbatim("summary", names[currentLanguage()]), make("p", { class: "languages" }, languages)),
  );
  aimElectionsLink();
}

/** @param {string} language */
async function changeLanguage(language) {
  const isLoaded = await loadCatalogues(language).then(() => true, () => false);
  if (isLoaded) setLanguage(language);
  retranslateSteps();
  renderFrame();
  element("language").querySelector("summary")?.focus();
  if (isLoaded) getSite({ language }).catch(() => {}); // the other pages follow, if this server is still there
  else element("help").append(errorBox(() => translate("silent")));
}
