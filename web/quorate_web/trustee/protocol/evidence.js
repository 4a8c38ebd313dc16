// @ts-check
/** Whether evidence stops an opening: it convicts a trustee, or shows a cast ballot to be missing. */

import { hasBallots } from "../../booth/audit/layers.js";
import { isSigned } from "../../booth/crypto/ed25519.js";
import { digest, tag, u8 } from "../../booth/crypto/encoding.js";
import { seal } from "../../booth/crypto/hpke.js";
import { CodedError } from "../../booth/errors.js";
import { concat, equal, fromBase64 } from "../../booth/formats/bytes.js";
import { toJson } from "../../booth/formats/canonical_json.js";
import { entryBytes, readDefinition } from "../../booth/formats/definition.js";
import { signersOf } from "../../booth/formats/receipt.js";
import { ballot } from "../../booth/formats/signed_messages.js";
import { keyPair } from "../crypto/keys.js";
import { matchCommitments, xor } from "../crypto/shares.js";
import { ballotInfo } from "../formats/signed_messages.js";

/** @typedef {import("./record.js").Audited} Audited */
/** @typedef {import("../formats/files.js").File} File */

const LAYER_AND_WEIGHT_BYTES = 1 + 8;

/**
 * Return the ballots that a layer takes, each with the voter's key that binds it in layer 1.
 *
 * @param {Audited} audited
 * @param {number} layer
 * @param {import("../../booth/audit/layers.js").List} input
 */
export const layerInput = ({ board }, layer, { weight, entries }) =>
  layer === 1
    ? board.rows.filter((row) => row.weight === weight)
    : entries.map((entry) => ({ ballot: entry, key: new Uint8Array(0) }));

/** A ballot went into a layer and did not come out. @param {Audited} audited @param {File} evidence */
async function droppedBallot(audited, { election, layer, weight, before, after, ephemeral }) {
  const { definition, lists } = audited;
  const [input, output] = [layer - 1, layer].map((at) => lists[at]?.find((of) => of.weight === weight));
  if (!input || !output?.account || !equal(election, definition.e)) return "";
  if (after.length !== entryBytes(definition, layer)) return "";
  if (await hasBallots(output, [after])) return "";
  for (const { key } of layerInput(audited, layer, input).filter((of) => equal(of.ballot, before))) {
    const info = ballotInfo(definition.e, weight, layer, key);
    const sealed = await seal(definition.trustees[layer - 1].opening_key, info, after, ephemeral);
    if (equal(sealed, before)) return definition.trustees[output.account.by - 1].name;
  }
  return "";
}

/** A majority signed for a ballot that the board lacks. @param {Audited} audited @param {File} evidence */
async function missingBallot({ board, definition }, { receipt }) {
  const [key, hash, signature] = [receipt.key, receipt.ballot, receipt.signature].map(fromBase64);
  const signers = await signersOf(receipt, definition);
  if (signers.length < definition.majority) return "";
  if (!(await isSigned(key, ballot(definition.e, key, hash), signature))) return "";
  const row = board.rows.find((each) => equal(each.key, key));
  if (row && equal(await digest(row.ballot), hash)) return "";
  const names = signers.map((by) => definition.nodes[by - 1].name);
  return names.filter((name) => board.signers.includes(name)).join(", ");
}

/** A trustee's shares do not give their key. @param {Audited} audited @param {File} evidence */
async function falseDeposit({ definition, accepts }, { trustee, pieces }) {
  const deposit = accepts[trustee - 1]?.deposit;
  if (!deposit || deposit.commitments.length !== pieces.length) return "";
  if (!(await matchCommitments(definition, deposit, [...pieces.entries()]))) return "";
  const { name, opening_key: key } = definition.trustees[trustee - 1];
  return equal((await keyPair(xor(pieces))).publicKey, key) ? "" : name;
}

/**
 * Return the subject for which a trustee may sign only one message, or null.
 *
 * @param {Audited["definition"]} definition
 * @param {Uint8Array} message
 * @param {Uint8Array} signer
 */
function slotOf({ e, election, trustees }, message, signer) {
  const number = trustees.findIndex((each) => equal(each.signing_key, signer)) + 1;
  const begins = (/** @type {Uint8Array} */ start) => equal(message.subarray(0, start.length), start);
  if (!number) return null;
  const accepts = concat(tag("trustee-accepts"), election);
  if (begins(concat(accepts, e, u8(number)))) return concat(accepts, u8(number));
  const opening = concat(tag("opening"), e);
  return begins(opening) ? message.subarray(0, opening.length + LAYER_AND_WEIGHT_BYTES) : null;
}

/** A trustee signed two conflicting messages. @param {Audited} audited @param {File} evidence */
async function equivocation({ definition }, { messages, objects, signatures, signer }) {
  let definitions = [definition, definition];
  if (objects.some((/** @type {unknown} */ each) => each !== "")) {
    try {
      definitions = await Promise.all(objects.map(toJson).map(readDefinition));
    } catch (error) {
      if (error instanceof CodedError) return "";
      throw error;
    }
  }
  if (equal(messages[0], messages[1]) || !definitions.some(({ e }) => equal(e, definition.e))) return "";
  const [first, second] = definitions.map((of, at) => slotOf(of, messages[at], signer));
  if (!first || !second || !equal(first, second)) return "";
  for (const at of [0, 1]) if (!(await isSigned(signer, messages[at], signatures[at]))) return "";
  return definition.trustees.find((each) => equal(each.signing_key, signer))?.name ?? "";
}

/** @type {Record<string, (audited: Audited, evidence: File) => Promise<string>>} */
const VERIFIERS = {
  layer: droppedBallot,
  receipt: missingBallot,
  deposit: falseDeposit,
  twice: equivocation,
};

/** Return who is at fault if evidence stops an opening, or "". @param {Audited} audited @param {File} evidence */
export const blockingParty = (audited, evidence) => VERIFIERS[evidence.kind](audited, evidence);
