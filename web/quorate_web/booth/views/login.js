// @ts-check
/** Logging in, and finding the step at which the voter continues. */

import { electionsOf, fetchElection, recentStatus } from "../api/election.js";
import { logIn, logInToPlainPages, readLetter, voterIn } from "../api/login.js";
import { ordersOf } from "../form/offer.js";
import { fromBase64 } from "../formats/bytes.js";
import { formatFingerprint } from "../formats/definition.js";
import { button, field, fold, hint, paragraph, runBusy, title } from "../ui/components.js";
import { Deadline } from "../ui/deadline.js";
import { make, verbatim } from "../ui/dom.js";
import { _, live, localized } from "../ui/i18n.js";
import { notedElection, noteElection, showStep } from "../ui/navigation.js";
import { comparison, headingOf, newLink, signInLink } from "../ui/notices.js";
import { admit, endOtherLogins, identify } from "../ui/session.js";
import { openBallotStore } from "../voter/ballot_store.js";
import { dropBoothDrafts } from "../voter/drafts.js";
import { myBallotsOf } from "../voter/my_ballots.js";
import { rememberBoothLogin } from "../voter/remembered_code.js";
import { dropInvitationsUnless, invitationsOf } from "../voter/sign_in.js";
import { VoterError } from "../voter/voter_error.js";
import { showBallot } from "./ballot.js";
import { castBallot } from "./cast.js";
import { showDeleted } from "./deleted.js";
import { isLoggedIn, nextLinks, setLoggedIn } from "./next.js";
import { askForFile, backupOptions } from "./restore.js";
import { enterSet, noteOutcome, setFingerprint, showOverview } from "./set.js";
import { showStatus } from "./status.js";

/** @typedef {import("../formats/definition.js").Definition} Definition */
/** @typedef {import("../api/login.js").Voter} Voter */
/**
 * One voter in one election.
 *
 * @typedef {{definition: Definition, voter: Voter, deadline: Deadline,
 *   store: import("../voter/ballot_store.js").BallotStore}} Visit
 */

const CODE_FIELD = Object.freeze({ autocapitalize: "characters", autocomplete: "off", spellcheck: "false", class: "code", maxlength: 100 });
const OTHER_ELECTION = ["code-other", "election-other"];

/**
 * Show the login form. After a personal link or an earlier login, it appears only if that fails.
 *
 * @param {{name?: string, code?: string, number?: string, e?: string}} letter the known values
 * @param {string} chosen the name of the election that the voter chose on another page, or ""
 * @param {boolean} isRemembered the code comes from an earlier login, and is never shown
 */
export function showLogin({ name = "", code = "", number = "", e = "" }, chosen, isRemembered) {
  const query = new URLSearchParams(location.search);
  const isPersonal = query.has("link");
  const isAdded = query.has("adding");
  query.delete("link");
  query.delete("adding");
  if ((isPersonal && code) || isAdded) history.replaceState(null, "", location.pathname + `?${query}`.replace(/\?$/, ""));

  const hasLostLogin = notedElection() !== undefined;
  if (isPersonal && code) noteElection(e); // a reload during the login no longer finds the link's code
  const submit = make("button", { type: "submit" }, localized("enter.go"));
  const typed = () => {
    const fields = /** @type {any} */ (Object.fromEntries(new FormData(form)));
    return { ...fields, code: fields.code || code };
  };
  // The number and the fingerprint of last year's link must not refuse this year's code.
  const forgetLink = () => {
    for (const input of form.querySelectorAll("details input")) {
      if (code && input instanceof HTMLInputElement && input.value === input.defaultValue) input.value = "";
    }
  };
  const attempt = () => runBusy(submit, () => begin(typed(), chosen, isRemembered && typed().code === code));
  // The voter has not given this code, so they need no error if it is another election's.
  const resume = () => begin(typed(), chosen, true).catch((error) => {
    if (!OTHER_ELECTION.includes(error?.code)) throw error;
  });
  const form = make(
    "form",
    {
      class: "card",
      autocomplete: "off", // the browser must not offer this name and code to the next voter
      onsubmit: (/** @type {SubmitEvent} */ event) => {
        event.preventDefault();
        attempt();
      },
    },
    field("code", { ...CODE_FIELD, value: isRemembered ? "" : code, required: !isRemembered, oninput: forgetLink }),
    field("name", { value: name, dir: "auto", maxlength: 256, autocomplete: "off" }),
    fold(
      "careful",
      field("number", { value: number, maxlength: 40, inputmode: "numeric", autocomplete: "off" }),
      field("e", { ...CODE_FIELD, value: e }),
    ),
    hint("enter.code-stays"),
    submit,
  );
  const content = [
    title("enter.title"),
    isAdded && make("p", { class: "note" }, live(() => _("The other person can now open their link, or enter their code. You all stay logged in, and can vote for each other until somebody logs out."))),
    hasLostLogin && make("p", { class: "note lost" }, live(() => _("You are not logged in. Open the link in your invitation again, or enter your code."))),
    isPersonal && !code && paragraph("enter.link-incomplete"),
    signInLink(chosen),
    form,
    newLink(),
    make("p", {}, button("file.open", () => askForFile({ number }), "plain")),
  ];
  if (!code || !(isPersonal || isRemembered)) {
    showStep(...content);
    return;
  }
  // A login uses nothing up, so a mail scanner that follows the link does no harm.
  showStep(make("h1", {}, live(() => _("One moment …"))));
  const tried = hasLostLogin ? runBusy(submit, resume) : attempt();
  tried.then(() => isLoggedIn() || showStep(...content));
}

/**
 * @param {Parameters<typeof readLetter>[0]} typed
 * @param {string} chosen
 * @param {boolean} isRemembered
 */
async function begin(typed, chosen, isRemembered) {
  const voter = await logIn(await readLetter(typed)).catch(async (error) => {
    if (!isRemembered && ["login-refused", "name-missing"].includes(error?.code)) await endOtherLogins();
    throw error;
  });
  const others = await admit(voter.letter.name);
  await dropInvitationsUnless(voter.code, isRemembered);
  if (!isRemembered && invitationsOf(voter.letter.name).length) await logInToPlainPages(voter).catch(() => {}); // its links try again
  const mine = await myBallotsOf(voter);
  const elections = mine ? voter.elections : electionsOf(voter, chosen);
  /** @type {() => unknown} */
  let show = () => showElections(elections, voter);
  if (mine) show = await prepareSet(mine, voter);
  else if (elections.length === 1) show = await prepare(elections[0], voter);
  setLoggedIn(voter);
  const { displayName, letter: { name } } = voter;
  await rememberBoothLogin({ ...typed, name }, displayName);
  identify({ name, displayName, number: elections[0].entry?.number ?? voter.number }, others, isRemembered);
  const onlyElection = elections.length === 1 ? formatFingerprint(fromBase64(elections[0].e)) : "";
  noteElection(mine?.printed ?? onlyElection);
  await show();
}

/**
 * @param {Voter["elections"]} elections
 * @param {Voter} voter
 */
function showElections(elections, voter) {
  for (const election of elections) {
    if (election.voted || election.on_paper) dropBoothDrafts(election.e);
  }
  const cards = elections.map((election) => {
    const open = button(election.voted ? "fill.go" : "choose.this", async () => (await prepare(election, voter))());
    return make("li", {}, make("section", {}, verbatim("h2", election.title), open));
  });
  showStep(title("choose.title"), make("ul", { class: "cards" }, cards));
}

/**
 * Return the function that shows where a member goes on in a set of elections.
 *
 * @param {import("../voter/my_ballots.js").MyBallots} mine
 * @param {Voter} member
 * @returns {Promise<() => unknown>}
 */
async function prepareSet(mine, member) {
  /** @param {{e: string}} ballot */
  const prepareBallot = ({ e }) => {
    const election = member.elections.find((each) => each.e === e);
    if (!election) throw new VoterError("code-other");
    return prepare(election, member);
  };
  const links = [];
  let unconfirmed;
  let isKeptHere = false;
  const standing = member.elections.filter(({ e }) => mine.ballots.some((ballot) => ballot.e === e));
  for (const election of standing) {
    const voter = voterIn(member, election);
    const definition = await fetchElection(election.e, voter);
    const store = await openBallotStore(voter.code, definition);
    links.push(store.link);
    const stored = await store.load();
    if (stored) isKeptHere = true;
    const lacksReceipt = stored && stored.signers.length < definition.majority;
    if (lacksReceipt && mine.find(definition)?.is_open) unconfirmed ??= election;
  }
  for (const ballot of mine.ballots) {
    if (!mine.due.includes(ballot)) dropBoothDrafts(ballot.e);
  }
  const hasBegun = mine.ballots.some((ballot) => ballot.voted);
  const isBegunElsewhere = hasBegun && !isKeptHere;
  enterSet({ mine, links, isBegunElsewhere, open: async (ballot) => (await prepareBallot(ballot))() });

  const next = unconfirmed ?? mine.due[0];
  if (next) return prepareBallot(next);
  if (hasBegun && mine.ballots.length > 1) return () => showOverview(nextLinks({ e: fromBase64(member.elections[0].e) }));
  // The same reason holds for every ballot: it is too early or too late, annulled, or on paper.
  return prepareBallot(mine.ballots.find((ballot) => !ballot.needs_other_code) ?? member.elections[0]);
}

/**
 * Fetch an election, and return the function that shows the voter's next step in it.
 *
 * @param {Voter["elections"][number]} election
 * @param {Voter} member
 * @returns {Promise<() => unknown>}
 */
async function prepare(election, member) {
  const { e, voted } = election;
  const voter = voterIn(member, election);
  const definition = await fetchElection(e, voter);
  const status = await recentStatus(definition);
  if (status.stage === "DELETED") {
    dropBoothDrafts(e);
    return () => showDeleted(definition.title, headingOf(definition));
  }
  if (status.stage === "ANNOUNCED" || status.stage === "READY") return () => showNotOpen(definition, voter, status);

  const deadline = new Deadline(definition, status);
  if (deadline.isOver) noteOutcome(definition, { is_open: false });
  const store = await openBallotStore(voter.code, definition);
  const visit = { definition, voter, deadline, store };
  const { number } = voter;
  const ballot = await store.load();
  if (ballot || voted || election.on_paper || deadline.isOver) dropBoothDrafts(e);
  // A mark is the server's unsigned claim, so it must not hide a ballot that the nodes have signed for.
  if (election.on_paper && !ballot?.signers.length) {
    const subject = { definition, ballot: null, number, key: voter.keys.ballot.publicKey, isOnPaper: true };
    return () => showStatus(subject);
  }
  const isSpent = deadline.isOver && Boolean(voter.electorate) && !invitationsOf(voter.letter.name).length;
  const others = isSpent && make("div", { class: "aside" }, paragraph("code-spent"), newLink());
  if (ballot && (deadline.isOver || ballot.signers.length >= definition.majority)) {
    return () => showStatus({ definition, ballot, number, store }, { extras: [others] });
  }
  if (ballot) {
    return () => {
      showStep(make("h1", {}, live(() => _("One moment …"))));
      return castBallot(ballot, store); // the voter cast it before, and the page got no receipt
    };
  }

  const orders = await ordersOf(definition, voter.orderSeed);
  if (!voted && !deadline.isOver) return () => showBallot(visit, orders);
  // "Voted" is the server's unsigned claim, so it must not keep the voter from sending a ballot.
  const voteAnyway = button("voted.anyway", () => showBallot(visit, orders), "plain");
  const dispute = voted && !deadline.isOver && fold("voted.not-me", paragraph("voted.anyway-why"), voteAnyway);
  const subject = { definition, ballot: null, number, hasVoted: voted, key: voter.keys.ballot.publicKey };
  return () => showStatus(subject, { extras: [backupOptions("voted.backup", visit), dispute, others] });
}

/**
 * @param {Definition} definition
 * @param {Voter} voter
 * @param {import("../api/election.js").Status} status
 */
function showNotOpen(definition, voter, { opens }) {
  showStep(
    title("wait.title"),
    verbatim("p", headingOf(definition), { class: "lead" }),
    opens ? paragraph("wait.opens", { when: new Date(opens) }) : paragraph("wait.signatures"),
    paragraph("wait.known"),
    nextLinks(definition),
    comparison(definition, voter, setFingerprint()),
  );
}
