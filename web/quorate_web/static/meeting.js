// A member's page of a meeting: it follows the event stream, and sends its forms without leaving.
// Once the stream has handed over the login, any web server will do: see views/meeting.py.
import { backOff, HALL_MS, pause, setBusyServer, SLOW_MS } from "/booth/api/back_off.js";
import { quickest } from "/booth/api/server_order.js";
import { toHex } from "/booth/formats/bytes.js";
import { rankByButtons } from "/booth/ranking.js";
import { announce, focusAndAnnounce } from "/booth/ui/announce.js";
import { trackVotes } from "/booth/vote_budget.js";
import { forgetDrafts } from "/booth/voter/drafts.js";
import { recallLetter } from "/booth/voter/remembered_code.js";
import { offerWriteIns } from "/booth/written_names.js";
import { answersOf, awaitsInstructions, followInstructions, keepInstructions, mayCast } from "/looks/meeting-instructions.js";
import { followOwnInstructions } from "/looks/meeting-own-instructions.js";
import { follow } from "/looks/meeting-stream.js";
import { dropAnswers, dropAnswersWithoutForm, keepAnswers } from "/looks/meeting-unsent.js";
import { canFetch, findOwnName, hasChangedHands, ownNames, request, servers, Tries } from "/looks/servers.js";

const GRACE_MS = 1500; // a failover that is quicker goes unnoticed
const RECONNECT_MS = 1000;
const MOVE_GAP_MS = 20_000; // servers that are full would otherwise pass a page back and forth
const AT_ONCE = 4; // browsers open six connections to a server, and the stream has one
const SPOKEN = ":is(.panel, .vote) h2, .asked, .question > legend, .result > h3, .verdict, #meeting > .note, .roll-call";
const root = document.getElementById("meeting");
const offline = document.getElementById("offline");
const agendaBox = document.getElementById("agenda");
const texts = root.dataset;
const query = new URLSearchParams({ name: texts.name, language: document.documentElement.lang });
const markup = globalThis.trustedTypes?.createPolicy("quorate", { createHTML: (html) => html, createScriptURL: () => "/booth/audit/worker.bundle.js" });
const sources = new WeakMap(); // the markup that each child of `root` came with
const member = { session: "", name: "", number: 0, code: "", readToken: "" };
const fingerprint = keptFingerprint();
let [server, shownStep, offlineTimer, secrets, imports] = [location.origin, null, 0, null, 0];
let nextStream = rotation();
let movedAt = 0;
let greet;
const greeted = new Promise((resolve) => (greet = resolve));

if (canFetch) {
  for (const child of root.children) prepare(child);
  if (awaitsInstructions()) queueMicrotask(updateAll); // once this module's constants are set
  if ("hasSecrets" in texts) loadSecrets().catch(() => {}); // while this server is alive
  root.addEventListener("submit", submit);
  root.addEventListener("click", ({ target }) => {
    if (target.id === "absent" && member.code) target.hash = `code=${member.code}`;
  });
  root.addEventListener("change", keepBlankApart, { capture: true }); // before the answers are kept
  root.addEventListener("keydown", ignoreEnter);
  for (const type of ["change", "click"]) root.addEventListener(type, noteAnswer);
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
  const wanted = parse(now.html).map((made) => old.find((each) => standsFor(each, made)) ?? made);
  // A ballot's outcome stays until the next vote, and a ballot on its way until it has one.
  const hasOutcome = ({ dataset }) => dataset.vote === now.vote && "outcome" in dataset && !["open", "waiting"].includes(now.state);
  const kept = old.filter((each) => !wanted.includes(each) && (isSending(each) || hasOutcome(each)));
  for (const each of kept) each.querySelector(".earlier").hidden = each.dataset.vote === now.vote;
  const ofVote = wanted.map((each) => each.matches(".vote, .wording, .ballot, .result, .note"));
  wanted.splice(ofVote.lastIndexOf(true) + 1, 0, ...kept);
  for (const each of old) if (!wanted.includes(each)) each.remove();
  wanted.forEach((each, at) => {
    if (root.children[at] !== each) root.insertBefore(each, root.children[at] ?? null);
    if (!old.includes(each)) prepare(each);
  });
  followInstructions(now, member.session, updateAll);
  followOwnInstructions(now, member.session);
  updateAll();
  const step = `${now.vote} ${now.state} ${now.present} ${now.debated}`;
  if (shownStep !== null && shownStep !== step) {
    agendaBox.open = now.state === "ended" || !(now.vote || now.debated);
    root.querySelector("h2[tabindex]")?.focus({ preventScroll: true });
    scrollTo(0, 0);
    announceStep(wanted.filter((part) => !old.includes(part)));
  }
  if (shownStep === null && now.state === "open") announceStep(wanted); // the member has come during a vote
  dropAnswersWithoutForm();
  if (shownStep !== step && now.state === "open" && now.ballots.length) reconnect();
  shownStep = step;
  checkResults();
}

/** Speak what these children of `root` say: the stage, the question and the outcome. */
function announceStep(children) {
  // A secret vote's question waits for its signed words: see `showSecret`.
  const awaitsWording = root.querySelector("form[data-e] .questions") !== null;
  const hasNewStage = children.some((child) => child.matches(".vote"));
  const sections = hasNewStage ? [...children, root.querySelector(".wording")] : children;
  const parts = [...root.querySelectorAll(awaitsWording ? ".vote h2" : SPOKEN)];
  announce(parts.filter((part) => sections.some((section) => section.contains(part))));
}

/** Browsers drop idle connections during a debate. Open one for the ballot while the member reads. */
async function reconnect() {
  await pause(Math.random() * RECONNECT_MS);
  if (!root.querySelector(".ballot form") || root.querySelector("[data-sending]")) return;
  await request(server, "/ready", {}, HALL_MS);
}

function isSending(element) {
  return element.matches(".ballot") && element.querySelector("[data-sending]") !== null;
}

function standsFor(old, made) {
  if (!made.dataset.key) return sources.get(old) === made.outerHTML;
  if (old.dataset.key !== made.dataset.key) return false;
  return !("voted" in made.dataset) || "outcome" in old.dataset || "voted" in old.dataset || isSending(old);
}

function prepare(element) {
  sources.set(element, element.outerHTML);
  for (const list of element.querySelectorAll("[data-ranking]")) rankByButtons(list);
  for (const box of element.querySelectorAll("[data-budget]")) trackVotes(box);
  for (const box of element.querySelectorAll("[data-write-ins]")) offerWriteIns(box);
  for (const form of element.querySelectorAll("form[data-e]")) showSecret(form);
  for (const form of element.querySelectorAll("form:not([data-e])")) {
    if (form.querySelector(".question")) restoreAnswers(form);
  }
}

/** Answers from before a reload are the holder's own, so no instruction overrules them. */
async function restoreAnswers(form) {
  if (!(await keepAnswers(form))) return;
  form.setAttribute("data-changed", "");
  form.closest("details")?.setAttribute("open", "");
  updateAll();
}

// ------------------------------------------------------------------ forms

function say(form, text, isError = false) {
  const status = form.querySelector(":scope > [role=status]");
  Object.assign(status, { textContent: text, className: isError ? "flaw" : "hint" });
}

/** Note that a ballot has an answer of its own, which the form for all must not overrule. */
function noteAnswer({ type, target }) {
  const isAnswer = type === "change" || target.closest("button[type=button]");
  if (isAnswer) target.closest(".question, .tick")?.closest("form").setAttribute("data-changed", "");
  if (isAnswer) updateAll();
}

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
  if (form.closest(".all-ballots")) return castAll(form);
  if (form.closest(".instructed")) return castInstructed(form);
  if (form.closest(".together")) return castTogether(form);
  const ballot = form.closest(".ballot");
  if (!(await mayCast(form, event.submitter, updateAll)) || "sending" in form.dataset) return;
  await send(form, new FormData(form));
  const outcome = ballot?.querySelector(".cast");
  if (outcome) focusAndAnnounce(outcome);
}

/** Send a form's fields until they are answered, and show that. Return the answer, or null. */
async function send(form, fields) {
  if (!fields.has("id")) fields.set("id", (form.dataset.id ??= toHex(crypto.getRandomValues(new Uint8Array(16)))));
  const ballot = form.closest(".ballot");
  setSending(form, true);
  say(form, document.body.dataset.busy);
  updateAll();
  const seal = async () => (await loadSecrets()).cast(form, fields);
  const answer = await untilAnswered(form, form.dataset.e ? seal : sender(form, fields));
  setSending(form, false);
  if (!answer) leave();
  else if (ballot && answer.outcome !== "INVALID_ANSWER") showOutcome(ballot, answer);
  else say(form, answer.outcome === "DONE" ? document.body.dataset.busy : answer.message, answer.outcome !== "DONE");
  updateAll();
  return answer;
}

/** Return the forms of this vote's ballots that are neither cast nor on their way. */
const pendingForms = (all) =>
  [...root.querySelectorAll(".ballot form:not([data-sending])")].filter((each) => each.elements.vote.value === all.elements.vote.value);

/** Return those that the form for all may cast: it never overrules an instruction. */
const freeForms = (all) => pendingForms(all).filter((each) => !each.dataset.instructed && !awaitsInstructions());

const instructedForms = (all) => pendingForms(all).filter((each) => each.dataset.instructed === answersOf(each));

/** Return those that have an answer: the holder's, or that of an instruction. */
const answeredForms = (all) => pendingForms(all).filter((form) => "changed" in form.dataset || form.dataset.instructed === answersOf(form));

/** Offer one button for the ballots that have an answer, unless "Cast as instructed" would do the same. */
function updateTogether() {
  const together = root.querySelector(".together > form:not([data-sending])");
  if (!together) return;
  const answered = answeredForms(together);
  const hasOwnAnswer = answered.length > instructedForms(together).length;
  together.hidden = answered.length < 2 || !hasOwnAnswer;
  together.querySelector("span").textContent = `(${answered.length}/${pendingForms(together).length})`;
}

/** Let each form for several ballots name those that it would cast, and hide it if it is of no use. */
function updateAll() {
  for (const all of root.querySelectorAll(":is(.all-ballots, .instructed) form:not([data-sending])")) {
    const isSame = all.parentElement.matches(".all-ballots");
    const forms = isSame ? freeForms(all) : instructedForms(all);
    const cards = forms.map((each) => each.elements.card.value);
    const isAlone = isSame && forms.length === 1 && root.querySelector(".instruction:not([hidden])") !== null;
    for (const name of all.querySelectorAll("[data-card]")) name.hidden = !cards.includes(name.dataset.card);
    all.parentElement.hidden = !cards.length || isAlone;
    if (isAlone) forms[0].closest("details")?.setAttribute("open", "");
  }
  updateTogether();
  updateTotal();
}

/**
 * Cast each ballot that has an answer, with that answer. One that goes against its instruction waits
 * for the holder's word. The first goes alone: it finds a mistake in a typed code, once.
 */
async function castTogether(together) {
  setSending(together, true);
  const allowed = [];
  for (const form of answeredForms(together)) {
    if (await mayCast(form, null, updateAll)) allowed.push(form);
  }
  const typedCode = [...root.querySelectorAll("[name=code]")].find((field) => field.value)?.value;
  const ballots = new Map();
  for (const form of allowed) {
    if ("sending" in form.dataset || !form.isConnected) continue; // its own button was quicker
    const fields = new FormData(form);
    if (typedCode && !fields.get("code")) fields.set("code", typedCode);
    ballots.set(form, fields);
    setSending(form, true);
  }
  const [first, ...others] = ballots.keys();
  if (first && !(await send(first, ballots.get(first)))) return;
  const lacksCode = first?.dataset.e && !member.code;
  if (lacksCode) for (const form of others) setSending(form, false);
  else await inTurns(others.values(), (form) => send(form, ballots.get(form)));
  setSending(together, false);
  updateAll();
  showTotal(together, { keepsForm: true });
  const question = root.querySelector(".against p");
  if (question) focusAndAnnounce(question);
}

/** Cast each ballot that still has the answers of its instruction. */
async function castInstructed(all) {
  const ballots = new Map(instructedForms(all).map((form) => [form, new FormData(form)]));
  for (const form of [all, ...ballots.keys()]) setSending(form, true);
  await inTurns(ballots.keys(), (form) => send(form, ballots.get(form)));
  showTotal(all);
}

/** A few at a time, so that none waits in the browser until its timeout. */
function inTurns(queue, sendOne) {
  const work = async () => {
    for (const form of queue) await sendOne(form);
  };
  return Promise.all(Array.from({ length: AT_ONCE }, work));
}

const progressText = (cast, count) => texts.progress.replace("{cast}", cast).replace("{count}", count);

/** Replace a form for several ballots by the total of all the holder's ballots. One total is enough. */
function showTotal(all, { keepsForm = false } = {}) {
  root.querySelector(".total")?.closest(".all-ballots, .instructed")?.setAttribute("hidden", "");
  root.querySelector(".total")?.remove();
  const total = Object.assign(document.createElement("p"), { className: "total", tabIndex: -1 });
  total.dataset.vote = all.elements.vote.value;
  if (keepsForm) all.before(total);
  else all.replaceWith(total);
  updateTotal();
  focusAndAnnounce(total);
}

const ownersOf = (ballots) => ballots.map((ballot) => ballot.dataset.name || texts.ownBallot).join(", ");

/** The total is green only once every ballot is cast, the holder's own too. */
function updateTotal() {
  const total = root.querySelector(".total");
  if (!total) return;
  const ofVote = [...root.querySelectorAll(".ballot")].filter((ballot) => ballot.dataset.vote === total.dataset.vote);
  const ballots = ofVote.filter((ballot) => !ballot.querySelector(".on-paper"));
  const cast = ballots.filter((ballot) => ballot.querySelector(".cast.done"));
  const uncast = ballots.filter((ballot) => ballot.querySelector("form"));
  const hasFailed = cast.length + uncast.length < ballots.length;
  const sentences = [progressText(cast.length, ballots.length)];
  const refused = ballots.filter((ballot) => ballot.querySelector(".cast.flaw"));
  if (hasFailed && total.closest(".together")) sentences.push(texts.notCounted.replace("{}", () => ownersOf(refused)));
  else if (hasFailed) sentences.push(texts.seeBelow);
  if (uncast.length) sentences.push(texts.uncast.replace("{}", () => ownersOf(uncast)));
  total.textContent = sentences.join(" ");
  if (hasFailed) total.className = "total cast flaw";
  else total.className = uncast.length ? "total note warn" : "total cast done";
}

/**
 * Send the answers of the form for all through each pending ballot that it names. The first goes
 * alone: it finds a mistake in the answers or in a typed code, once.
 */
async function castAll(all) {
  const answers = [...new FormData(all)].filter(([name]) => /^(q\d|code$)/.test(name));
  const named = new FormData(all).getAll("card");
  const [first, ...others] = freeForms(all).filter((each) => named.includes(each.elements.card.value));
  if (!first) return;
  const apart = [first, ...others].find((each) => "changed" in each.dataset && answersOf(each) !== answersOf(all));
  if (apart) {
    apart.closest("details")?.setAttribute("open", "");
    say(apart, texts.castFirst, true);
    return apart.querySelector(":scope > button").focus();
  }
  let cast = 0;
  const progress = () => progressText(cast, others.length + 1);
  const sendOne = async (form) => {
    const fields = new URLSearchParams([...form.querySelectorAll(":scope > [type=hidden]")].map(({ name, value }) => [name, value]));
    for (const [name, value] of answers) fields.append(name, value);
    const answer = await send(form, fields);
    if (answer?.outcome === "COUNTED") cast++;
    say(all, progress());
    return answer;
  };
  for (const form of [all, ...others]) setSending(form, true);
  say(all, progress());
  const answer = await sendOne(first);
  if (!answer) return;
  if (answer.outcome === "INVALID_ANSWER") {
    for (const form of [all, ...others]) setSending(form, false);
    say(first, "");
    return say(all, answer.message, true);
  }
  await inTurns(others.values(), sendOne);
  dropAnswers(all);
  all.previousElementSibling.remove();
  showTotal(all);
}

/** The answers must not change while they may be on their way. */
function setSending(form, isSent) {
  form.toggleAttribute("data-sending", isSent);
  for (const each of form.querySelectorAll(":scope > button, .question, .tick > input")) each.disabled = isSent;
}

/** Repeat a try until it has an answer. Every try sends the same ballot, which counts once. */
async function untilAnswered(form, attempt) {
  const tell = (text, isError) => {
    for (const each of [form, ...root.querySelectorAll(".all-ballots [data-sending]")]) say(each, text, isError);
  };
  const slow = setTimeout(tell, SLOW_MS, texts.slow);
  try {
    for (let failures = 0; !hasChangedHands(); failures++) {
      try {
        return await attempt();
      } catch {
        if (failures >= servers.length - 1) {
          clearTimeout(slow);
          tell(texts.unconfirmed, true);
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

function showOutcome(section, answer) {
  const isCounted = answer.outcome === "COUNTED";
  const named = answer.outcome.toLowerCase().replace(/_(.)/g, (_, letter) => letter.toUpperCase());
  const outcome = outcomeLine(isCounted, answer.message ?? (isCounted ? texts.cast : (texts[named] ?? texts.refused)));
  section.dataset.outcome = answer.outcome;
  dropAnswers(section.querySelector("form"));
  section.querySelector(".apart, form")?.replaceWith(outcome, answer.file ? receipt(section, answer) : "");
}

const outcomeLine = (isCounted, textContent) =>
  Object.assign(document.createElement("p"), { className: `cast ${isCounted ? "done" : "flaw"}`, tabIndex: -1, textContent });

function receipt(section, { voter, ballot, file }) {
  const made = document.getElementById("receipt").content.cloneNode(true);
  const values = [section.dataset.vote, voter, ballot.replace(/.{4}\B/g, "$& ")];
  made.querySelectorAll("dd").forEach((each, at) => (each.textContent = values[at]));
  made.querySelector("a").href = `data:application/octet-stream;base64,${file}`;
  return made;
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
      return restoreAnswers(form);
    } catch {
      if (failures) say(form, document.body.dataset.silent, true);
      await backOff(failures + 1);
    }
  }
}
