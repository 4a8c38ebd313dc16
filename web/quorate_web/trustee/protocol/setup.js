// @ts-check
/** Accepting a definition and checking all acceptances, by the rules of quorate_record/trustees/session.py. */

import { isConsistent } from "../../booth/audit/definition.js";
import { seal } from "../../booth/crypto/hpke.js";
import { equal, utf8 } from "../../booth/formats/bytes.js";
import { encode } from "../../booth/formats/canonical_json.js";
import { readDefinition } from "../../booth/formats/definition.js";
import * as messages from "../../booth/formats/signed_messages.js";
import { acceptanceMessage, areAllAcceptances, threshold } from "../../booth/formats/trustees.js";
import { KEY_BYTES, randomBytes, unseal } from "../crypto/keys.js";
import { makeDeposit, openBox } from "../crypto/shares.js";
import { writeFile } from "../formats/files.js";
import { keyTestInfo } from "../formats/signed_messages.js";
import { ensure } from "../refusal.js";

/** @typedef {import("../../booth/formats/definition.js").Definition} Definition */
/** @typedef {import("../../booth/formats/trustees.js").Acceptance} Acceptance */
/** @typedef {{keys: import("../crypto/keys.js").TrusteeKeys, log: import("../storage.js").SigningLog}} Key */
/** A key, and its place in the accepted election. @typedef {Key & {definition: Definition, number: number}} Session */

/** The log's entry that says that the key was made in this browser. Without it, the key is a copy. */
export const MADE = "made";
export const DEFINITION = "definition";

/** Return a trustee's entry in the definition. @param {Key["keys"]} keys @param {string} name */
export const publicKeys = ({ opening, deposit, signing }, name) => ({
  deposit_key: deposit.publicKey,
  name,
  opening_key: opening.publicKey,
  signing_key: signing.publicKey,
});

/** Return whether an entry has these keys. @param {Key["keys"]} keys @param {any} entry */
export const hasKeys = (keys, { deposit_key, name, opening_key, signing_key }) =>
  equal(encode(publicKeys(keys, name)), encode({ deposit_key, name, opening_key, signing_key }));

/**
 * Read a definition, and return the session in which a key would accept it. Throws Refusal.
 *
 * @param {Key} key
 * @param {Uint8Array} written
 * @returns {Promise<Session>}
 */
export async function sessionFor(key, written) {
  const definition = await readDefinition(written).catch(() => null);
  ensure(definition && isConsistent(definition), "definition");
  const number = definition.trustees.findIndex((each) => hasKeys(key.keys, each)) + 1;
  ensure(number && equal(definition.election, key.keys.electionId), "not-in-definition");
  return { ...key, definition, number };
}

/** Return the `accept` file. A key accepts one definition, ever. @param {Session} session */
export async function accept({ keys, log, definition, number }) {
  const accepted = await log.recordOnce(DEFINITION, definition.written);
  ensure(equal(accepted, definition.written), "other-definition");
  const unsigned = threshold(definition)
    ? { trustee: number, deposit: await makeDeposit(definition, number, keys) }
    : { trustee: number };
  const signature = await keys.signing.sign(await acceptanceMessage(definition, unsigned));
  const file = writeFile("accept", { accept: { ...unsigned, signature }, election: definition.e });
  return log.recordOnce("accepted", file);
}

/**
 * Test the key and the shares that it holds, and return the `checked` file.
 *
 * @param {Session} session
 * @param {Acceptance[]} accepts
 */
export async function check(session, accepts) {
  const { keys, log, definition, number } = session;
  const { e, trustees } = definition;
  ensure(await areAllAcceptances(definition, accepts), "acceptances");
  const own = writeFile("accept", { accept: accepts[number - 1], election: e });
  ensure(equal(own, await accept(session)), "own-acceptance");
  const [info, test] = [keyTestInfo(e, number), utf8("OK")];
  const box = await seal(trustees[number - 1].opening_key, info, test, randomBytes(KEY_BYTES));
  const opened = await unseal(keys.opening, info, box);
  ensure(opened && equal(opened, test), "key-damaged");
  for (const { trustee, deposit } of accepts) {
    if (!deposit || trustee === number) continue;
    const { name } = trustees[trustee - 1];
    ensure(await openBox(definition, deposit, number, keys.deposit), "shares", { name });
  }
  const signature = await keys.signing.sign(await messages.checked(e, number, encode(accepts)));
  const file = writeFile("checked", { checked: { signature, trustee: number }, election: e });
  ensure(equal(await log.recordOnce("checked", file), file), "acceptances");
  return file;
}
