// @ts-check
/**
 * Replicated secret sharing of an opening key: "Deposits" in docs/security/sealed-format.md.
 *
 * Shares are indexed from 0 here, and from 1 in what is hashed.
 */

import { derive, digest, tag, u8 } from "../../booth/crypto/encoding.js";
import { seal } from "../../booth/crypto/hpke.js";
import { entriesOf } from "../../booth/formats/archive.js";
import { concat, equal } from "../../booth/formats/bytes.js";
import { excludedSets, indexesOf, others } from "../../booth/formats/trustees.js";
import { KEY_BYTES, unseal } from "./keys.js";

/** @typedef {import("../../booth/formats/definition.js").Definition} Definition */
/**
 * @typedef {{boxes: {sealed: Uint8Array, to: number}[], commitments: Uint8Array[],
 *   trustee: number}} Deposit
 */

/** @param {Uint8Array} e @param {number} owner @param {number} index @param {Uint8Array} share */
const commitment = (e, owner, index, share) =>
  digest(concat(tag("commitment"), e, u8(owner), u8(index + 1), share));

/** @param {Uint8Array} e @param {number} owner @param {number} holder */
const depositInfo = (e, owner, holder) => concat(tag("deposit"), e, u8(owner), u8(holder));

/** @param {Uint8Array[]} parts */
export const xor = (parts) =>
  parts.reduce((sum, part) => sum.map((byte, at) => byte ^ part[at]), new Uint8Array(KEY_BYTES));

/**
 * Return the encrypted shares of a trustee's opening key. The same seed gives the same bytes.
 *
 * @param {Definition} definition
 * @param {number} owner
 * @param {import("./keys.js").TrusteeKeys} keys
 * @returns {Promise<Deposit>}
 */
export async function makeDeposit(definition, owner, { seed, rawOpening }) {
  const { e, trustees } = definition;
  const drawn = await Promise.all(
    excludedSets(definition, owner)
      .slice(1)
      .map((_, at) => derive(seed, e, concat(tag("piece"), u8(at + 1)))),
  );
  const shares = [...drawn, xor([rawOpening, ...drawn])];
  const boxes = others(definition, owner).map(async (to) => {
    const plain = concat(...indexesOf(definition, owner, to).map((index) => shares[index]));
    const ephemeral = await derive(seed, e, concat(tag("box"), u8(to)));
    const key = trustees[to - 1].deposit_key;
    return { sealed: await seal(key, depositInfo(e, owner, to), plain, ephemeral), to };
  });
  const commitments = shares.map((share, index) => commitment(e, owner, index, share));
  return {
    boxes: await Promise.all(boxes),
    commitments: await Promise.all(commitments),
    trustee: owner,
  };
}

/**
 * Return whether shares, by index, are those that the owner committed to.
 *
 * @param {Definition} definition
 * @param {Deposit} deposit
 * @param {[number, Uint8Array][]} shares
 */
export async function matchCommitments({ e }, { commitments, trustee }, shares) {
  const made = await Promise.all(shares.map(([at, share]) => commitment(e, trustee, at, share)));
  return shares.every(([index], at) => equal(commitments[index], made[at]));
}

/**
 * Return a holder's decrypted shares by index, or null unless they match the commitments.
 *
 * @param {Definition} definition
 * @param {Deposit} deposit
 * @param {number} holder
 * @param {Uint8Array | null} plain
 */
export async function verifyShares(definition, deposit, holder, plain) {
  const indexes = indexesOf(definition, deposit.trustee, holder);
  if (plain?.length !== KEY_BYTES * indexes.length) return null;
  /** @type {[number, Uint8Array][]} */
  const shares = entriesOf(plain, KEY_BYTES).map((share, at) => [indexes[at], share]);
  return (await matchCommitments(definition, deposit, shares)) ? shares : null;
}

/**
 * Decrypt and verify the shares that a deposit has for a holder.
 *
 * @param {Definition} definition
 * @param {Deposit} deposit
 * @param {number} holder
 * @param {import("./keys.js").KeyPair} depositKey the holder's
 */
export async function openBox(definition, deposit, holder, depositKey) {
  const box = deposit.boxes.find(({ to }) => to === holder);
  const info = depositInfo(definition.e, deposit.trustee, holder);
  const plain = box ? await unseal(depositKey, info, box.sealed) : null;
  return verifyShares(definition, deposit, holder, plain);
}
