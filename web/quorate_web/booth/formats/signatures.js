// @ts-check
/** Lists of signatures: each names its signer by a number from 1, ascending, nobody twice. */

import { isSigned } from "../crypto/ed25519.js";
import { data, fieldError, integer, list, object } from "./schema.js";

/** @typedef {{by: number, signature: Uint8Array}} Signed */

/**
 * Read such a list.
 *
 * @param {"node" | "trustee"} signer what the number is called
 * @returns {import("./schema.js").Schema<Signed[]>}
 */
export const signedBy = (signer) => (value, where) => {
  const each = object({ [signer]: integer(1, 255), signature: data(64) });
  const listed = list(each, 0, 255)(value, where).map((one) => ({
    by: Number(one[signer]),
    signature: /** @type {Uint8Array} */ (one.signature),
  }));
  if (listed.every(({ by }, at) => at === 0 || listed[at - 1].by < by)) return listed;
  throw fieldError(where, `must ascend by ${signer}, nobody twice`);
};

/**
 * Return who has signed: the numbers of those whose signature is good.
 *
 * @param {Signed[]} signed
 * @param {Uint8Array[]} keys of all who could
 * @param {Uint8Array | ((by: number) => Promise<Uint8Array>)} message the signed bytes, or a
 *   function that returns them for each signer
 * @returns {Promise<number[]>}
 */
export async function validSigners(signed, keys, message) {
  const found = await Promise.all(
    signed.map(async ({ by, signature }) => {
      if (by > keys.length) return false;
      const bytes = typeof message === "function" ? await message(by) : message;
      return isSigned(keys[by - 1], bytes, signature);
    }),
  );
  return signed.filter((_, at) => found[at]).map(({ by }) => by);
}
