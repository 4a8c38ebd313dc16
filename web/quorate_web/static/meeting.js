// A member's page of a meeting: it follows the event stream, and sends its forms without leaving.
// Once the stream has handed over the login, any web server will do: see views/meeting.py.
import { backOff, HALL_MS, pause, setBusyServer, SLOW_MS } from "/booth/api/back_off.js";
import { quickest } from "/booth/api/server_order.js";
import { toHex } from "/booth/formats/bytes.js";
import { rankByButtons } from "/booth/ranking.js";
import { announce } from "/booth/ui/announce.js";
import { trackVotes } from "/booth/vote_budget.js";
import { forgetDrafts } from "/booth/voter/drafts.js";
import { recallLetter } from "/booth/voter/remembered_code.js";
import { offerWriteIns } from "/booth/written_names.js";
import { closeCard, fieldsOf, mergeCards, rowsToCast, say, showAnswer, updateCard, watchAnswers } from "/looks/meeting-card.js";
import { followInstructions, keepInstructions } from "/looks/meeting-instructions.js";
import { followOwnInstructions } from "/looks/meeting-own-instructions.js";
import { dropAnswersWithoutFields } from "/looks/meeting-rows.js";
import { follow } from "/looks/meeting-stream.js";
import { canFetch, findOwnName, hasChangedHands, ownNames, request, servers, Tries } from "/looks/servers.js";

const GRACE_MS = 1500; // a failover that is quicker goes unnoticed
const RECONNECT_MS = 1000;
const MOVE_GAP_MS = 20_000; // servers that are full would otherwise pass a page back and forth
const SPOKEN = ":is(.panel, .vote) h2, .asked, .question > legend, .result > h3, .verdict, #meeting > .note, .roll-call";
const root = document.getElementById("meeting");
const offline = document.getElementById("offline");
const agendaBox = document.getElementById("agenda");
const texts = root.dataset;
const query = new URLSearchParams({ name: texts.name, language: document.documentElement.lang });
const markup = globalThis.trustedTypes?.createPolicy("quorate", { createHTML: (html) => html, createScriptURL: () => "/booth/audit/worker.bundle.js" });
const sources = new WeakMap(); // the markup that each child of `root` came with
const watchedRows = new WeakSet(); // a row can move to a new card
const member = { session: "", name: "", number: 0, code: "", readToken: "" };
const fingerprint = keptFingerprint();
let [server, shownStep, offlineTimer, secrets, imports] = [location.origin, null, 0, null, 0];
let nextStream = rotation();
let movedAt = 0;
let greet;
const greeted = new Promise((resolve) => (greet = resolve));

if (canFetch) {
  for (const child of root.children) prepare(child);
  if ("hasSecrets" in texts) loadSecrets().catch(() => {}); // while this server is alive
  root.addEventListener("submit", submit);
  root.addEventListener("click", ({ target }) => {
    if (target.id === "absent" && member.code) target.hash = `code=${member.code}`;
  });
  root.addEventListener("change", keepBlankApart, { capture: true }); // before the answers are kept
  root.addEventListener("keydown", ignoreEnter);
  follow(() => [`${server}/meeting/events?${query}`, options({})], { hello, view, item, agenda, status: quorum, beat, lost });
}

/** Return the fingerprint of the member's link. It is kept, since other links to this page lack it. */
function keptFingerprint() {
  const [key, given] = [`quorate-meeting ${texts.name}`, new URLSearchParams(location.hash.slice(1)).get("m")];
  try {
    if (given) localStorage.setItem(key, given);
    return localStorage.getItem(key) ?? "";
  } catch {
    return given ?? ""; // storage is blocked
  }
}

function options(fields) {
  const body = new URLSearchParams(fields);
  const { owner, shown } = document.body.dataset;
  for (const [name, value] of Object.entries({ owner, shown, session: member.session })) body.set(name, value);
  return { method: "POST", body, cache: "no-store", headers: { Accept: "application/json" } };
}

/**
 * Return a function that gives the server to try after one has failed. Each gets its turn. Until the
 * login is handed over, only this one knows the member.
 */
function rotation() {
  let rest = servers;
  return async (failed) => {
    if (!member.session || servers.length === 1) return failed;
    rest = (rest.length > 1 ? rest : servers).filter((other) => other !== failed);
    return quickest(rest);
  };
}

/**
 * Leave the name that the servers share. The stream would keep the browser's connection to it open,
 * and a reload would wait on that for minutes if its machine died.
 */
async function moveToOwnName() {
  if (server !== location.origin || Date.now() - movedAt < MOVE_GAP_MS) return;
  movedAt = Date.now();
  const found = await findOwnName(member.number);
  if (found && server === location.origin) server = found;
}

/** Return the server for the next page. A shared name has the login, and leads to one that lives. */
const pageServer = () => (ownNames.length ? location.origin : server);

/** Empty the page, and ask for a login. */
function leave() {
  keepInstructions({});
  forgetDrafts();
  document.body.textContent = document.title = "";
  const page = new URLSearchParams({ meeting: texts.name, lost: "1" });
  location.replace(`${pageServer()}/?${page}${fingerprint && `#${new URLSearchParams({ m: fingerprint })}`}`);
}

// ------------------------------------------------------------------ events

async function hello({ session, voter, number, read_token = "", storage_key }) {
  Object.assign(member, { session, name: voter, number, readToken: read_token });
  const letter = await recallLetter(storage_key, voter, texts.name, true).catch(() => ({ code: "" }));
  member.code ||= letter.code;
  member.fingerprint ||= letter.e; // of a sign-in
  greet();
  moveToOwnName();
}

function beat({ busy }) {
  setBusyServer(busy ? server : "");
  nextStream = rotation();
}

async function lost(httpStatus) {
  setBusyServer("");
  if (hasChangedHands() || [403, 409].includes(httpStatus)) return leave();
  if (httpStatus === 404) return location.assign(`${pageServer()}/meeting?${query}`);
  offlineTimer ||= setTimeout(showOffline, GRACE_MS);
  server = await nextStream(server);
}

function showOffline() {
  offline.hidden = false;
  document.getElementById("servers")?.setAttribute("open", "");
}

function parse(html) {
  const template = document.createElement("template");
  template.innerHTML = markup?.createHTML(html) ?? html;
  return [...template.content.children];
}

function quorum({ html }) {
  document.getElementById("quorum").replaceChildren(...parse(html));
}

/** Show one item of the agenda. A member who is reading it keeps it open. */
function item({ at, html }) {
  const [[made], list] = [parse(html), agendaBox.lastElementChild];
  const old = list.children[at];
  if (old?.querySelector("details[open]")) made.querySelector("details")?.setAttribute("open", "");
  if (old) old.replaceWith(made);
  else list.append(made);
  checkResults();
}

function agenda({ items }) {
  for (const each of [...agendaBox.lastElementChild.children].slice(items)) each.remove();
  agendaBox.hidden = !items;
}

/** Show the meeting's new state. What has not changed stays in place, with its choices and focus. */
function view(now) {
  if (hasChangedHands()) return leave();
  clearTimeout(offlineTimer);
  [offlineTimer, offline.hidden, root.dataset.state] = [0, true, now.state];
  document.getElementById("servers")?.removeAttribute("open");
  const old = [...root.children];
  const wanted = parse(now.html).map((made) => partToShow(old, made));
  // A ballot's outcome stays until the next vote, and a ballot on its way until it has one.
  const isOver = !["open", "waiting"].includes(now.state);
  const hasOutcome = (part) => isOver && part.dataset.vote === now.vote && part.querySelector("[data-outcome]") !== null;
  const kept = old.filter((each) => !wanted.includes(each) && (isSending(each) || hasOutcome(each)));
  for (const card of kept) {
    if (isSending(card)) card.querySelector(".earlier").hidden = card.dataset.vote === now.vote;
    else closeCard(card);
    card.toggleAttribute("data-over", true);
  }
  const ofVote = wanted.map((each) => each.matches(".vote, .wording, .ballot, .result, .note"));
  wanted.splice(ofVote.lastIndexOf(true) + 1, 0, ...kept);
  for (const each of old) if (!wanted.includes(each)) each.remove();
  wanted.forEach((each, at) => {
    if (root.children[at] !== each) root.insertBefore(each, root.children[at] ?? null);
    if (!old.includes(each)) prepare(each);
  });
  followInstructions(now, member.session);
  followOwnInstructions(now, member.session);
  const step = `${now.vote} ${now.state} ${now.present} ${now.debated}`;
  if (shownStep !== null && shownStep !== step) {
    agendaBox.open = now.state === "ended" || !(now.vote || now.debated);
    root.querySelector("h2[tabindex]")?.focus({ preventScroll: true });
    scrollTo(0, 0);
    announceStep(wanted.filter((part) => !old.includes(part)));
  }
  if (shownStep === null && now.state === "open") announceStep(wanted); // the member has come during a vote
  dropAnswersWithoutFields();
  if (shownStep !== step && now.state === "open" && now.ballots.length) reconnect();
  shownStep = step;
  checkResults();
}

/** Speak what these children of `root` say: the stage, the question and the outcome. */
function announceStep(children) {
  // A secret vote's question waits for its signed words: see `showSecret`.
  const awaitsWording = root.querySelector("form[data-e]:not([data-shown])") !== null;
  const hasNewStage = children.some((child) => child.matches(".vote"));
  const sections = hasNewStage ? [...children, root.querySelector(".wording")] : children;
  const parts = [...root.querySelectorAll(awaitsWording ? ".vote h2" : SPOKEN)];
  announce(parts.filter((part) => sections.some((section) => section.contains(part))));
}

/** Browsers drop idle connections during a debate. Open one for the ballot while the member reads. */
async function reconnect() {
  await pause(Math.random() * RECONNECT_MS);
  if (!root.querySelector(".ballot .answers") || root.querySelector("[data-sending]")) return;
  await request(server, "/ready", {}, HALL_MS);
}

function isSending(element) {
  return element.matches(".ballot") && element.querySelector("[data-sending]") !== null;
}

/** Return the element that stands for a part of the new markup: one of the `old`, or the part itself. */
function partToShow(old, made) {
  const { key } = made.dataset;
  const shown = old.find((part) => (key ? part.dataset.key === key : sources.get(part) === made.outerHTML));
  if (!shown) return made;
  return made.matches(".ballot") ? mergeCards(shown, made) : shown;
}

function prepare(element) {
  sources.set(element, element.outerHTML);
  if (!element.matches(".ballot")) return;
  updateCard(element);
  const secretForm = element.querySelector("form[data-e]");
  if (secretForm) return showSecret(secretForm);
  for (const row of unwatchedRows(element)) {
    for (const list of row.querySelectorAll("[data-ranking]")) rankByButtons(list);
    for (const box of row.querySelectorAll("[data-budget]")) trackVotes(box);
    for (const box of row.querySelectorAll("[data-write-ins]")) offerWriteIns(box);
    watchAnswers(row);
  }
}

/** Return each of a card's rows with fields only once. */
function unwatchedRows(card) {
  const rows = [...card.querySelectorAll("[data-prefix]")].filter((row) => row.querySelector(".question") && !watchedRows.has(row));
  for (const row of rows) watchedRows.add(row);
  return rows;
}

// ------------------------------------------------------------------ forms

/** A ballot has no review here, so the key that ends a typed name or number must not cast it. */
function ignoreEnter(event) {
  if (event.key === "Enter" && event.target.matches(".question input:is([type=text], [type=number])")) event.preventDefault();
}

/** Untick "blank" when an answer is given. */
function keepBlankApart({ target }) {
  const blank = target.closest(".question")?.nextElementSibling?.querySelector(".tick > input");
  if (blank) blank.checked = false;
}

async function submit(event) {
  const form = event.target;
  if (!member.session && !form.dataset.e && form.elements.owner) return; // no stream yet: a plain form
  event.preventDefault();
  if ("sending" in form.dataset) return;
  if (hasChangedHands()) return leave();
  if (form.closest(".ballot")) return cast(form, event.submitter);
  const answer = await send(form, sender(form, new FormData(form)));
  if (answer && answer.outcome !== "DONE") say(form, answer.message, true);
}

/** Cast a card's ballots. Those of an ordinary vote travel in one request, which checks all before it casts any. */
async function cast(form, pressed) {
  const rows = await rowsToCast(form, pressed);
  if (rows.length === 0 || "sending" in form.dataset || !form.isConnected) return;
  const fields = fieldsOf(form, rows);
  if (!fields.has("id")) fields.set("id", (form.dataset.id ??= toHex(crypto.getRandomValues(new Uint8Array(16)))));
  const seal = async () => (await loadSecrets()).cast(form, rows, fields.get("code"));
  const answer = await send(form, form.dataset.e ? seal : sender(form, fields));
  if (!answer) return;
  showAnswer(form, rows, answer);
  const card = form.closest(".ballot");
  if ("over" in card.dataset) closeCard(card);
}

/** Return a form's answer. Without one, the login has ended and the page is left. */
async function send(form, attempt) {
  setSending(form, true);
  say(form, document.body.dataset.busy);
  form.querySelector(":scope > [role=status]").scrollIntoView({ block: "nearest" });
  const answer = await untilAnswered(form, attempt);
  setSending(form, false);
  if (!answer) leave();
  return answer;
}

/** The answers must not change while they may be on their way. */
function setSending(form, isSent) {
  form.toggleAttribute("data-sending", isSent);
  for (const each of form.querySelectorAll(":scope > button, .question, .tick > input")) each.disabled = isSent;
}

/** Repeat a try until it has an answer. Every try sends the same ballot, which counts once. */
async function untilAnswered(form, attempt) {
  const slow = setTimeout(say, SLOW_MS, form, texts.slow);
  try {
    for (let failures = 0; !hasChangedHands(); failures++) {
      try {
        return await attempt();
      } catch {
        if (failures >= servers.length - 1) {
          clearTimeout(slow);
          say(form, texts.unconfirmed, true);
        }
        await backOff(failures);
      }
    }
    return null;
  } finally {
    clearTimeout(slow);
  }
}

/** Return a function that posts a form, to another server each time. It returns null if the login has ended. */
function sender(form, fields) {
  const [tries, after] = [new Tries(), rotation()];
  let target = null;
  return async () => {
    target = target ? await after(target) : server;
    const found = await tries.send(target, `${form.getAttribute("action")}?${query}`, options(fields), HALL_MS);
    if (!found) throw new Error("no answer");
    const { answer } = found;
    if ([403, 409].includes(answer.status)) return null;
    return [400, 404, 413].includes(answer.status) ? { outcome: "REFUSED" } : await answer.json();
  };
}

// ------------------------------------------------------------------ secret votes

/** Return the script for secret votes. Browsers remember a failed import, so each try has its own address. */
function loadSecrets() {
  secrets ??= import(`${texts.secretScript}#${imports++}`)
    .then((module) => module.secretVotes({ member, fingerprint, servers, liveServer: () => server, texts, policy: markup }))
    .catch((error) => {
      secrets = null;
      throw error;
    });
  return secrets;
}

async function checkResults() {
  if (!document.querySelector("[data-result]")) return;
  await greeted;
  (await loadSecrets().catch(() => null))?.check(); // else the next event tries again
}

async function showSecret(form) {
  say(form, document.body.dataset.busy);
  await greeted;
  for (let failures = 0; form.isConnected; failures++) {
    try {
      const problem = await (await loadSecrets()).show(form);
      say(form, problem, true);
      if (problem) return;
      if (form.isConnected) announceStep([...root.querySelectorAll(".vote, .ballot")]);
      for (const row of unwatchedRows(form)) watchAnswers(row);
      return;
    } catch {
      if (failures) say(form, document.body.dataset.silent, true);
      await backOff(failures + 1);
    }
  }
}
