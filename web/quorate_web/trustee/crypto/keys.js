// @ts-check
/** A trustee's keys for one election, derived from one seed, and HPKE decryption with them. */

import { createSigner } from "../../booth/crypto/ed25519.js";
import { derive, tag } from "../../booth/crypto/encoding.js";
import { BASE_POINT, exchange, keySchedule } from "../../booth/crypto/hpke.js";
import { importPrivateKey } from "../../booth/crypto/private_keys.js";

export const KEY_BYTES = 32;
export const BOX_OVERHEAD_BYTES = 48;

/** @typedef {{privateKey: CryptoKey, publicKey: Uint8Array}} KeyPair */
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
  const privateKey = await importPrivateKey("X25519", raw, false, ["deriveBits"]);
  return { privateKey, publicKey: await exchange(privateKey, BASE_POINT) };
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
export async function unseal({ privateKey, publicKey }, info, box) {
  if (box.length < BOX_OVERHEAD_BYTES) return null;
  const enc = box.subarray(0, KEY_BYTES);
  const point = enc.slice();
  point[KEY_BYTES - 1] &= 0x7f; // RFC 7748 ignores this bit; do not rely on every browser to
  try {
    const { key, iv } = await keySchedule(await exchange(privateKey, point), enc, publicKey, info);
    const plain = await crypto.subtle.decrypt({ name: "AES-GCM", iv }, key, box.subarray(KEY_BYTES));
    return new Uint8Array(plain);
  } catch (error) {
    if (isRejection(error)) return null;
    throw error;
  }
}

/**
 * Return whether WebCrypto rejected its input: a wrong tag, or a point of low order.
 *
 * @param {unknown} error
 */
export const isRejection = (error) =>
  error instanceof DOMException && ["OperationError", "DataError"].includes(error.name);
