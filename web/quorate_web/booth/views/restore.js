// @ts-check
/** Continuing with a ballot from a file, or from the backup code that an earlier release showed. */

import { fetchStatus } from "../api/election.js";
import { readNumber } from "../api/login.js";
import { voteSummary } from "../form/summary.js";
import { toBase64 } from "../formats/bytes.js";
import { button, buttonRow, field, fold, paragraph, runBusy, title } from "../ui/components.js";
import { Deadline } from "../ui/deadline.js";
import { make, verbatim } from "../ui/dom.js";
import { localized } from "../ui/i18n.js";
import { showStep, warnOnLeave } from "../ui/navigation.js";
import { headingOf } from "../ui/notices.js";
import { identify, isVoteHidden } from "../ui/session.js";
import { ballotFromBackupCode, readBallotFile } from "../voter/ballot_file.js";
import { useReadToken } from "../voter/read_token.js";
import { VoterError } from "../voter/voter_error.js";
import { castBallot } from "./cast.js";
import { showStatus } from "./status.js";

const BACKUP_CODE_ROWS = 6; // a phone shows all of it

/**
 * Return the folded offer to use a ballot file or a backup code.
 *
 * @param {string} key its summary
 * @param {import("./login.js").Visit} visit
 */
export function backupOptions(key, visit) {
  const buttons = buttonRow(
    button("file.open", () => askForFile({ number: String(visit.voter.number), isLoggedIn: true }), "plain"),
    button("backup.open", () => askForBackupCode(visit), "plain"),
  );
  return Object.assign(fold(key, buttons), { className: "aside" });
}

/**
 * Ask for a ballot file, and for the voter's number unless a link or a login has given it.
 *
 * @param {{number: string, isLoggedIn?: boolean}} known
 */
export function askForFile({ number: knownNumber, isLoggedIn }) {
  const fields = [field("file", { type: "file", required: true })];
  if (!knownNumber) fields.push(field("own-number", { inputmode: "numeric", required: true, autocomplete: "off" }));
  showForm("file", fields, async (form) => {
    const number = readNumber(knownNumber || String(form.get("own-number")));
    if (!number) throw new VoterError("number-wrong");
    const file = /** @type {File} */ (form.get("file"));
    const ballot = await readBallotFile(new Uint8Array(await file.arrayBuffer()));
    // People who share a computer share its downloads: show nothing of another voter's file.
    if (ballot.number !== number) throw new VoterError("file-other-voter");
    if (ballot.read_token) await useReadToken(ballot.definition, toBase64(ballot.read_token));
    const deadline = new Deadline(ballot.definition, await fetchStatus(ballot.definition));
    if (!isLoggedIn) identify({ number });
    continueWith(ballot, deadline);
  });
}

/** @param {import("./login.js").Visit} visit */
function askForBackupCode({ deadline, definition, voter: { keys, number, weight } }) {
  const input = field("backup", {
    class: "code",
    rows: BACKUP_CODE_ROWS,
    required: true,
    autocomplete: "off",
    autocapitalize: "characters",
    spellcheck: "false",
  });
  showForm("backup", [input], async (form) => {
    continueWith(await ballotFromBackupCode(String(form.get("backup")), definition, keys, number, weight), deadline);
  });
}

/**
 * Offer to send a ballot that has no receipt, or else show its status.
 *
 * @param {import("../voter/ballot_file.js").Ballot} ballot
 * @param {Deadline} deadline
 * @param {import("../voter/ballot_store.js").BallotStore} [store] if the ballot comes from there
 * @param {string} [reason] the key of a text that says why this ballot is shown
 */
export function continueWith(ballot, deadline, store, reason) {
  const { definition, number, signers, vote } = ballot;
  const notice = reason && make("p", { class: "flaw" }, localized(reason));
  warnOnLeave(false);
  if (deadline.isOver || signers.length >= definition.majority) {
    showStatus({ definition, ballot, number, store }, { notice });
    return;
  }
  const send = button("cast.again", () => castBallot(ballot, store));
  showStep(
    title("again.title"),
    verbatim("p", headingOf(definition), { class: "lead" }),
    notice,
    isVoteHidden() ? paragraph("who.hidden") : voteSummary(definition.questions, vote),
    paragraph("again.why"),
    deadline.notice(send),
    buttonRow(send),
  );
}

/**
 * @param {string} prefix of the keys of its texts
 * @param {Node[]} fields
 * @param {(form: FormData) => Promise<void>} handle
 */
function showForm(prefix, fields, handle) {
  const submit = make("button", { type: "submit" }, localized("go-on"));
  const form = make(
    "form",
    {
      class: "card",
      autocomplete: "off",
      onsubmit: (/** @type {SubmitEvent} */ event) => {
        event.preventDefault();
        runBusy(submit, () => handle(new FormData(form)));
      },
    },
    fields,
    submit,
  );
  showStep(title(`${prefix}.title`), paragraph(`${prefix}.how`), form);
}
