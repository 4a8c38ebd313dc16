// Logging in without the code leaving the browser: it is turned into a key, which signs a challenge.
// Errors are shown here, so that nobody types a code twice. A browser that lacks anything needed for
// this sends the plain form.
import { inTurn } from "/booth/api/server_order.js";
import { createSigner } from "/booth/crypto/ed25519.js";
import { CodedError } from "/booth/errors.js";
import { fromBase64, toBase64 } from "/booth/formats/bytes.js";
import { focusAndAnnounce } from "/booth/ui/announce.js";
import { codeSpellings, deriveLogin, deriveLookup, readCode } from "/booth/voter/codes.js";
import { loginMessage } from "/booth/voter/login_message.js";
import { boothLogins, forgetBoothLogins, forgetLogins, isAdding, lastHandover, newStorageKey, otherTabs, rememberCode } from "/booth/voter/remembered_code.js";
import { invitationsOf, signForAll } from "/booth/voter/sign_in.js";
import { arrivedByHistory, pageIn, showPage, WITH_PAGE } from "/looks/page.js";
import { canFetch, findServer, moveTo, post, request, servers } from "/looks/servers.js";

const ERROR_KINDS = { 403: "refused", 429: "often" }; // by the answer's status
const PROMPT_MS = 4000;
const SEED_BYTES = 32;
const PAGES = { meeting: "/meeting", next: "/ballot", result: "/result" }; // by the form's field
const form = document.getElementById("entrance");
const field = (name) => form.elements.namedItem(name);
let isBusy = false;

/** A server has refused, or has not answered (`answer` is null). */
class Failure extends Error {
  constructor(answer, kind = ERROR_KINDS[answer?.status] ?? "silent") {
    super("the login has failed");
    this.flaw = kind;
  }
}

/** The code's election or meeting is removed. The server says why to the holder of `lookup`. */
class Removed extends Error {
  constructor(lookup) {
    super("the code is no longer needed");
    this.lookup = lookup;
  }
}

// A browser that needs TweetNaCl loads it now: this server may be gone once the code is typed.
if (form && isSecureContext) createSigner(crypto.getRandomValues(new Uint8Array(SEED_BYTES))).catch(() => {});

form?.addEventListener("submit", async (event) => {
  if (!canFetch) return;
  event.preventDefault();
  if (isBusy) return;
  isBusy = true;
  let server = location.origin;
  try {
    const [names, code] = [codeSpellings(field("name").value), await readCode(field("code").value)];
    let challenge;
    [server, challenge] = await firstChallenge(names[0], code);
    await logIn(server, names, code, challenge);
  } catch (error) {
    if (error instanceof Removed) {
      await endLogins(server);
      submit(server, "/login", { lookup: error.lookup });
      return;
    }
    if (error instanceof Failure && ["refused", "nameless"].includes(error.flaw)) await endLogins(server);
    if (error instanceof Failure) complain(error.flaw);
    else if (error instanceof CodedError && error.code.startsWith("code-")) complain("slip");
    else submitPlainForm(server);
  } finally {
    isBusy = false;
  }
});

/** A refused voter must not find the last one's ballot. */
async function endLogins(server) {
  if (isAdding() || field("election") || !(hasCookies() || (await boothLogins()).length)) return;
  forgetLogins();
  document.getElementById("logged-in")?.remove();
  await post(server, "/logout", {});
  otherTabs?.postMessage({ arrived: "" });
}

/** Return the server to log in at, and its answer to a request for a challenge, if that came promptly. */
async function firstChallenge(name, code) {
  if (servers.length === 1) return [location.origin, null];
  const body = new URLSearchParams(await lookupFields(name, code));
  for await (const { server } of inTurn(servers)) {
    const answer = await request(server, "/challenge", { method: "POST", body }, PROMPT_MS);
    const given = answer?.ok && (await answer.clone().json().catch(() => null));
    if (answer && answer.status < 500 && given?.ready !== false) return [server, answer];
  }
  return [(await findServer())?.server ?? location.origin, null];
}

const lookupFields = async (name, code) => ({ name, lookup: toBase64(await deriveLookup(code)) });

async function logIn(server, names, code, challenge) {
  let answer;
  for (const name of names) {
    const signed = await sign(server, name, code, name === names[0] ? challenge : null);
    const storageKey = newStorageKey();
    // The server decides about the plain pages' logins, and cannot see the booth's: see session.py.
    const hasJoined = (await boothLogins()).some(({ letter }) => letter.name === signed.name);
    const keepsBooth = hasJoined || isAdding();
    // A link's login asks for its ballot too, unless another login is in the way.
    const next = server === location.origin && form.hasAttribute("data-link") && !signed.also && !hasCookies() && field("next")?.value;
    const fields = { ...signed, storage_key: storageKey, ...(hasJoined && { joined: "1" }), ...(next && { next }) };
    const handover = lastHandover();
    answer = await post(server, "/login", fields, next ? WITH_PAGE : {});
    if (answer?.type === "opaqueredirect" || pageIn(answer)) {
      // The server records a handover unless this voter was logged in. Their other tabs need the key.
      const isSameVoter = server === location.origin && handover !== undefined && handover === lastHandover();
      if (!keepsBooth && !isSameVoter) forgetBoothLogins();
      if (server === location.origin) {
        await rememberCode(storageKey, signed.name, code, invitationsOf(signed.name)); // the booth does not ask for it again
        otherTabs?.postMessage({ arrived: signed.name });
        if (!pageIn(answer) || !hasCookies()) return goOn();
        form.reset();
        return showPage(answer);
      }
      // Only a navigation is sure to store another host's cookie.
      return submit(server, "/login", await sign(server, name, code));
    }
    if (answer?.status !== 403 || signed.display_name) break;
  }
  throw new Failure(answer);
}

/** Return the fields of a login: the login id, which the code may find, and a signed challenge. */
async function sign(server, typed, code, challenge = null) {
  const answer = challenge ?? (await post(server, "/challenge", await lookupFields(typed, code)));
  const given = answer?.ok && (await answer.json().catch(() => null));
  if (!given) throw new Failure(answer);
  if (given.removed) throw new Removed(toBase64(await deriveLookup(code)));
  const name = given.name ?? typed;
  if (!name) throw new Failure(answer, "nameless");
  const { keys } = await deriveLogin(code, given, name);
  const authority = given.authority ? fromBase64(given.authority) : null;
  const message = loginMessage(authority, name, fromBase64(given.challenge));
  const also = await signForAll({ name, code, found: given }, message, (other) => lookUp(server, other));
  const { set: _set, ...fields } = given;
  return { ...fields, name, signature: toBase64(await keys.login.sign(message)), ...also };
}

/** Return what a server knows of a code, or null. */
async function lookUp(server, code) {
  const answer = await post(server, "/challenge", await lookupFields("", code));
  return answer?.ok ? answer.json().catch(() => null) : null;
}

/** Open the page that the voter came for. A ballot that was filled in before goes along. */
function goOn() {
  if (field("election")) return submit(location.origin, "/review", {});
  const target = ["meeting", "result"].find(field) ?? "next";
  const name = field(target)?.value ?? "";
  const direct = name ? `${PAGES[target]}?${new URLSearchParams({ name })}` : "/elections";
  // Without the login's one readable cookie, the server finds out whether the browser blocks them.
  location.replace((hasCookies() ? direct : `/welcome?${new URLSearchParams({ [target]: name })}`) + fingerprint());
}

const hasCookies = () => /(?:^|; )(?:__Host-|__Secure-)?handover=/.test(document.cookie);

// A reload in WebKit still counts as coming from the webmail that had the link, so it sends no
// SameSite cookie. A request that this page makes does.
if (form?.hasAttribute("data-saw-no-cookie") && hasCookies() && arrivedByHistory()) queueMicrotask(goOn);

/** Return the fragment with a meeting's fingerprint, or "". Redirects carry it along. */
const fingerprint = () => /^#m=[\w-]+$/.exec(location.hash)?.[0] ?? "";

/** Send what the form carries, with `fields` in place of the name and the code. */
function submit(server, path, fields) {
  const sent = Object.assign(document.createElement("form"), { method: "post", action: server + path + fingerprint() });
  const carried = [...new FormData(form)].filter(([name]) => !["name", "code", "shown"].includes(name));
  for (const [name, value] of [...carried, ...Object.entries(fields)]) {
    sent.append(Object.assign(document.createElement("input"), { type: "hidden", name, value }));
  }
  moveTo(server);
  document.body.appendChild(sent).submit();
  addEventListener("pagehide", () => sent.remove());
}

function submitPlainForm(server) {
  moveTo(server);
  form.action = `${server}/login${fingerprint()}`;
  form.submit();
}

function complain(flaw) {
  const problem = document.querySelector(".problem");
  const link = problem.querySelector("a");
  link.textContent = form.dataset[flaw];
  const needsName = ["nameless", "refused"].includes(flaw);
  link.href = needsName ? "#name" : "#code";
  if (needsName) document.getElementById("older-letter").open = true;
  problem.hidden = false;
  focusAndAnnounce(problem);
}
