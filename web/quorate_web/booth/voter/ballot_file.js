// @ts-check
/**
 * The voter's ballot file and backup code. With either, they can resend the ballot, find it in
 * every list, and complain.
 *
 * A retry sends the file's own signature, since some browsers randomize signatures. The file
 * reveals the vote, so it must stay private. Backup codes come from earlier releases of the booth.
 */

import { isSigned } from "../crypto/ed25519.js";
import { digest } from "../crypto/encoding.js";
import { sealBallot } from "../crypto/onion.js";
import { CodedError } from "../errors.js";
import { equal, fromBase64, toBase64 } from "../formats/bytes.js";
import { fromJson, toJson } from "../formats/canonical_json.js";
import { ballotWeight, readDefinition } from "../formats/definition.js";
import { isAnswer } from "../formats/questions.js";
import { receiptSchema, signersOf } from "../formats/receipt.js";
import { anything, data, integer, list, object, oneOf } from "../formats/schema.js";
import * as messages from "../formats/signed_messages.js";
import { matchesBackupCode, readBackupCode, writeBackupCode } from "./backup_code.js";
import { readTokenOf } from "./read_token.js";

const VERSION = 1;

/** @typedef {import("../formats/definition.js").Definition} Definition */
/** @typedef {import("../crypto/ed25519.js").Signer} Signer */

/**
 * `key`: their public ballot key; `vote`: an answer for each question; `signature`: the voter's, on
 * `cast`; `receipt`: of the nodes `signers`, by their numbers from 1, if any has signed;
 * `read_token`: for the record of an election that is for members only.
 *
 * @typedef {import("../crypto/onion.js").Sealed & {definition: Definition, number: number,
 *   weight: number, key: Uint8Array, vote: unknown[], seed: Uint8Array, signature: Uint8Array,
 *   receipt?: import("../formats/receipt.js").Receipt, signers: number[], read_token?: Uint8Array}} Ballot
 */

/**
 * Seal and sign a vote. Throws CodedError unless every question is answered as it may be.
 *
 * @param {{definition: Definition, number: number, weight: number, signer: Signer,
 *   vote: unknown[]}} of `number` and `weight`: the voter's on the roll; `signer`: their ballot key
 * @returns {Promise<Ballot>}
 */
export async function makeBallot(of) {
  const { questions } = of.definition;
  const wrong = questions.find((question, at) => !isAnswer(question, of.vote[at]));
  if (wrong) throw new CodedError("vote-invalid", { question: wrong.id });
  if (of.vote.length > questions.length) throw new RangeError("more answers than questions");
  return signed(of, crypto.getRandomValues(new Uint8Array(32)));
}

/**
 * Return the file: what `quorate` writes and reads, byte for byte.
 *
 * @param {Ballot} ballot
 */
export async function writeBallotFile(ballot) {
  const { definition, number, read_token, receipt, vote, weight } = ballot;
  return toJson({
    ballot: toBase64(ballot.cast),
    definition: fromJson(definition.written),
    key: toBase64(ballot.key),
    number,
    ...(read_token && { read_token: toBase64(read_token) }),
    ...(receipt && { receipt }),
    seed: toBase64(ballot.seed),
    signature: toBase64(ballot.signature),
    version: VERSION,
    vote,
    weight,
  });
}

const fields = object(
  {
    ballot: data(),
    definition: anything,
    key: data(32),
    number: integer(1),
    seed: data(32),
    signature: data(64),
    version: oneOf(VERSION),
    vote: list(anything),
    weight: integer(1),
  },
  { read_token: data(32), receipt: receiptSchema },
);

/**
 * Read a file. Throws CodedError if its ballot is not what its seed and vote give.
 *
 * @param {Uint8Array} file
 * @returns {Promise<Ballot>}
 */
export async function readBallotFile(file) {
  const { ballot: cast, version: _, ...parsed } = fields(fromJson(file), "ballot file");
  const definition = await readDefinition(toJson(parsed.definition));
  const sealed = await sealBallot(definition, parsed.weight, parsed.key, parsed.vote, parsed.seed);
  if (!equal(sealed.cast, cast)) throw new CodedError("ballot-changed");
  const message = messages.ballot(definition.e, parsed.key, await digest(cast));
  if (!(await isSigned(parsed.key, message, parsed.signature))) throw new CodedError("ballot-unsigned");
  const signers = parsed.receipt ? await signersOf(parsed.receipt, definition) : [];
  return Object.freeze({ ...parsed, ...sealed, definition, signers });
}

/**
 * Return the backup code: seed and vote in groups of five letters, compact in a QR code.
 *
 * @param {Ballot} ballot
 */
export const backupCodeOf = ({ seed, vote, cast }) => writeBackupCode(seed, vote, cast);

/**
 * Make a ballot again from its backup code. It has no receipt, and perhaps another signature than
 * before.
 * Throws CodedError if a letter is wrong, or it is of another voter or election.
 *
 * @param {string} text
 * @param {Definition} definition
 * @param {{ballot: Signer}} keys as `deriveVoterKeys` returns them
 * @param {number} number
 * @param {number} weight
 * @returns {Promise<Ballot>}
 */
export async function ballotFromBackupCode(text, definition, keys, number, weight) {
  const { seed, vote } = readBackupCode(text);
  const ballot = await signed({ definition, number, weight, signer: keys.ballot, vote }, seed);
  if (!(await matchesBackupCode(text, ballot.cast))) throw new CodedError("slip-wrong");
  return ballot;
}

/**
 * @param {Parameters<typeof makeBallot>[0]} of
 * @param {Uint8Array} seed
 * @returns {Promise<Ballot>}
 */
async function signed({ definition, number, weight: onRoll, signer, vote }, seed) {
  const weight = ballotWeight(definition, { number, weight: onRoll });
  const key = signer.publicKey;
  // A copy, which later changes to the form cannot reach.
  const kept = /** @type {unknown[]} */ (fromJson(toJson(vote)));
  const sealed = await sealBallot(definition, weight, key, kept, seed);
  const message = messages.ballot(definition.e, key, await digest(sealed.cast));
  const signature = await signer.sign(message);
  const own = { definition, number, weight, key, vote: kept, seed, signature, signers: [] };
  const token = readTokenOf(toBase64(definition.e));
  return Object.freeze({ ...sealed, ...own, ...(token && { read_token: fromBase64(token) }) });
}
