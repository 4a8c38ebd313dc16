// @ts-check
/** A trustee's keys for one election, derived from one seed, and HPKE decryption with them. */

import { createExchange } from "../../booth/crypto/curves.js";
import { createSigner } from "../../booth/crypto/ed25519.js";
import { derive, tag } from "../../booth/crypto/encoding.js";
import { BASE_POINT, keySchedule } from "../../booth/crypto/hpke.js";

export const KEY_BYTES = 32;
export const BOX_OVERHEAD_BYTES = 48;

/** @typedef {{exchange: Awaited<ReturnType<typeof createExchange>>, publicKey: Uint8Array}} KeyPair */
/** @typedef {Awaited<ReturnType<typeof deriveKeys>>} TrusteeKeys */

/** @param {number} length */
export const randomBytes = (length) => crypto.getRandomValues(new Uint8Array(length));

/**
 * Return the X25519 key pair with these 32 private bytes.
 *
 * @param {Uint8Array} raw
 * @returns {Promise<KeyPair>}
 */
export async function keyPair(raw) {
  const exchange = await createExchange(raw);
  return { exchange, publicKey: await exchange(BASE_POINT) };
}

/**
 * @param {Uint8Array} seed
 * @param {Uint8Array} electionId
 */
export async function deriveKeys(seed, electionId) {
  const rawOpening = await derive(seed, electionId, tag("opening-key"));
  return {
    seed,
    electionId,
    rawOpening,
    opening: await keyPair(rawOpening),
    deposit: await keyPair(await derive(seed, electionId, tag("deposit-key"))),
    signing: await createSigner(await derive(seed, electionId, tag("signing-key"))),
  };
}

/**
 * Decrypt a box, or return null if it is not for this key and purpose.
 *
 * @param {KeyPair} pair
 * @param {Uint8Array} info
 * @param {Uint8Array} box
 */
export async function unseal({ exchange, publicKey }, info, box) {
  if (box.length < BOX_OVERHEAD_BYTES) return null;
  const enc = box.subarray(0, KEY_BYTES);
  try {
    const { key, iv } = await keySchedule(await exchange(enc), enc, publicKey, info);
    const plain = await crypto.subtle.decrypt({ name: "AES-GCM", iv }, key, box.subarray(KEY_BYTES));
    return new Uint8Array(plain);
  } catch (error) {
    if (isRejection(error)) return null;
    throw error;
  }
}

/**
 * Return whether a decryption rejected its input: a wrong tag, or a point of low order.
 *
 * @param {unknown} error
 */
export const isRejection = (error) =>
  error instanceof DOMException && ["OperationError", "DataError"].includes(error.name);
