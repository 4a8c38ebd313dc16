// @ts-check
/**
 * Errors with stable codes, by which pages look up a translation.
 *
 * Without a translation the English sentence is shown. `details` fill the placeholders in braces.
 * They hold numbers and names, never a code, a seed or a vote.
 */

/** Every code with its sentence. */
export const ERROR_MESSAGES = Object.freeze({
  "browser-insecure": "Secret votes need HTTPS, and this address has none. Another browser will not help. Tell the people who hold the vote.",
  "browser-old": "This browser can't encrypt a ballot. You need at least Chrome 103, Firefox 115 or Safari 15.5.",
  "browser-library": "This browser needs an extra file to encrypt a ballot, and the voting site did not send it. Load the page again, or use at least Chrome 137, Firefox 130 or Safari 18.4.",
  "code-letters": "A code has no {letters}.",
  "code-length": "A code has 26 letters and digits, and this has {count}.",
  "code-wrong": "A letter or digit of the code is wrong: compare it with the letter.",
  "bytes-written": "This data is not valid base64url.",
  "json-written": "This is not canonical JSON (RFC 8785).",
  "member-wrong": "{where}: {reason}.",
  "election-printed": "An election fingerprint has 32 characters: letters A to Z and digits 2 to 7. Compare it with your letter.",
  "vote-invalid": "The answer to question {question} is not valid.",
  "vote-long": "The ballot has {bytes} bytes, and there is room for {room}.",
  "ballot-changed": "The ballot file was changed: its ballot is not what seed and vote give.",
  "ballot-unsigned": "The ballot file was changed: its signature is not good.",
  "slip-wrong":
    "This backup code does not fit: it has a typo, or belongs to another voter or election.",
  "answer-unproven": "{node} says that you have voted before, and can't prove it.",
  "answer-alone": "{node} refuses the ballot, but most of the servers do not.",
  "record-unreadable": "This is not an election record, or it is incomplete.",
  "record-other": "This is the record of another election.",
  "number-unknown": "Nobody on the list of voters has number {number}: take yours from your letter.",
  // What `checkRecord` finds. It names only those whose good signatures show it.
  "file-missing": "{file} is missing, and what comes after it is there.",
  "file-wrong": "{file} can't be read.",
  "file-other": "{file} is not the one that was signed: fetch the record from another address of this site.",
  "announcement-lacks": "The announcement lacks signatures: {missing}.",
  "nodes-few": "{file}: {signed} of {nodes} servers have signed it, which is not a majority.",
  "act-other": "{file}: its action differs from the one in the audit log.",
  "opening-unsigned": "{file} is not signed by its trustee for what is here before it.",
  "opening-wrong": "{file} gives a wrong account of what was opened.",
  "opening-forbidden": "{file}: a trustee opened ballots for another without the required permission and help.",
  "ballots-lost": "{file}: ballots were lost or did not open before this step, and no officer allowed the count to continue.",
  "signature-invalid": "{file} has an invalid signature.",
  "roll-wrong": "{file}, row {row}: this change of the list of voters is not validly signed, or was not allowed at its time.",
  "action-wrong": "{file}, row {row}: this action is not validly signed, or was not allowed at its time.",
  "step-misplaced": "{file} was made at the wrong time, such as before voting closed or after an annulment.",
  "casting-vote-wrong": "A casting vote was given although this question is not tied: {question}",
  "file-stray": "{file} does not belong in this record.",
  "ballot-invalid": "Ballot {row} on the public list is not signed by a different voter on the list of voters.",
  "entitled-wrong": "The list of those who could vote does not match the signed member list and the signed proxies.",
  "paper-wrong": "A mark for a paper ballot was not allowed, or the stated number of papers is wrong.",
  "outcome-wrong": "The published outcome differs from the record in this part: {part}.",
  "result-other": "The result on this page is not the one that the published ballots give.",
  "result-not-signed": "The result on this page is not the one in the signed record.",
  "count-wrong": "The recount gives another result for this question: {question}",
  "write-ins-wrong": "The review of the write-ins breaks a rule, or was counted wrongly.",
  "ballot-not-on-board": "Your ballot is not on the public list of ballots.",
  "weight-other":
    "Your ballot was encrypted for a weight of {sealed}, but the list of voters has {weight}, so it does not open.",
  "ballot-dropped": "Your ballot was there before {trustee} opened it, and not afterwards.",
});

/** @typedef {keyof typeof ERROR_MESSAGES} Code */

export class CodedError extends Error {
  /**
   * @param {Code} code
   * @param {Record<string, string | number>} [details]
   */
  constructor(code, details = {}) {
    super(ERROR_MESSAGES[code].replace(/\{(\w+)\}/g, (_, name) => String(details[name])));
    this.name = "CodedError";
    this.code = code;
    this.details = details;
  }
}
