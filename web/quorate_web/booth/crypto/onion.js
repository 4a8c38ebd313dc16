// @ts-check
/**
 * Onion encryption of a ballot: one layer for each trustee, the first trustee's outermost.
 *
 * All randomness derives from one seed. With the seed and the vote, the voter can rebuild the same
 * bytes, to find the ballot in every list and to prove what a trustee received.
 */

import { CodedError } from "../errors.js";
import { concat } from "../formats/bytes.js";
import { toJson } from "../formats/canonical_json.js";
import { toBase32 } from "../formats/definition.js";
import { createSigner, isSigned } from "./ed25519.js";
import { derive, digest, tag, u64, u8 } from "./encoding.js";
import { BASE_POINT, seal } from "./hpke.js";
import { LibraryMissing } from "./tweetnacl.js";

const SEED_BYTES = 32;
const BLANK = 0x20;

/**
 * `layers`: the cast ciphertext, the ciphertext after the first trustee, and so on to the plaintext.
 * `ephemerals`: each layer's ephemeral private key, which proves that layer's content.
 *
 * @typedef {{cast: Uint8Array, layers: Uint8Array[], ephemerals: Uint8Array[],
 *   tracker: string}} Sealed
 */

/**
 * Return a voter's ballot in all its layers: always the same bytes for the same seed.
 *
 * @param {import("../formats/definition.js").Definition} definition
 * @param {number} weight the voter's
 * @param {Uint8Array} ballotPublicKey
 * @param {unknown[]} vote an answer for each question; see `formats/questions.js`
 * @param {Uint8Array} seed 32 random bytes that were never used before
 * @returns {Promise<Sealed>}
 */
export async function sealBallot(definition, weight, ballotPublicKey, vote, seed) {
  if (seed.length !== SEED_BYTES) throw new RangeError("a seed has 32 bytes");
  const { e, padded, trustees } = definition;
  const secret = await derive(seed, e, tag("tracker-secret"));
  const hash = await digest(concat(tag("tracker"), e, ballotPublicKey, secret));
  const tracker = toBase32(hash.subarray(0, 20));
  const layers = [pad(toJson({ tracker, vote }), padded)];
  /** @type {Uint8Array[]} */
  const ephemerals = [];
  for (let layer = trustees.length; layer > 0; layer--) {
    const label = concat(tag("ephemeral"), u8(layer), await digest(layers[0]));
    const ephemeral = await derive(seed, e, label);
    // Only the first layer names its voter, so nobody can cast a copy of it.
    const owner = layer === 1 ? ballotPublicKey : new Uint8Array(0);
    const info = concat(tag("sealed-ballot"), e, u64(weight), u8(layer), owner);
    layers.unshift(await seal(trustees[layer - 1].opening_key, info, layers[0], ephemeral));
    ephemerals.unshift(ephemeral);
  }
  return { cast: layers[0], layers, ephemerals, tracker };
}

/**
 * Throw CodedError unless this browser can sign and seal a ballot.
 */
export async function checkBrowser() {
  if (!globalThis.crypto?.subtle) throw new CodedError("browser-insecure");
  if (!("findLast" in Array.prototype)) throw new CodedError("browser-old"); // as in start.js
  try {
    // Each operation once, so that TweetNaCl is loaded now if needed: later, its server may be gone.
    const seed = crypto.getRandomValues(new Uint8Array(SEED_BYTES));
    const signer = await createSigner(seed);
    await isSigned(signer.publicKey, seed, await signer.sign(seed));
    await seal(BASE_POINT, seed, seed, seed);
  } catch (error) {
    throw new CodedError(error instanceof LibraryMissing ? "browser-library" : "browser-old");
  }
}

/**
 * @param {Uint8Array} plain
 * @param {number} room
 */
function pad(plain, room) {
  if (plain.length > room) throw new CodedError("vote-long", { bytes: plain.length, room });
  const filled = new Uint8Array(room).fill(BLANK);
  filled.set(plain);
  return filled;
}
