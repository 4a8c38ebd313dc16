// @ts-check
/** The public side of trustees' keys: acceptances, the layout of key shares, and rows about lost keys. */

import { isSigned } from "../crypto/ed25519.js";
import { encode } from "./canonical_json.js";
import { data, integer, list, object } from "./schema.js";
import * as messages from "./signed_messages.js";

/** @typedef {import("./definition.js").Definition} Definition */
/** @typedef {ReturnType<typeof acceptance>} Acceptance */

const SHARE_BYTES = 32;
const BOX_OVERHEAD_BYTES = 48;

export const trusteeNumber = integer(1, 7);
const deposit = object({
  boxes: list(object({ sealed: data(), to: trusteeNumber }), 0, 7),
  commitments: list(data(32), 0, 20),
  trustee: trusteeNumber,
});
export const acceptance = object({ signature: data(64), trustee: trusteeNumber }, { deposit });
export const lostFields = {
  by: trusteeNumber,
  election: data(32),
  layer: trusteeNumber,
  signature: data(64),
  step: data(32),
};
export const hereFields = {
  election: data(32),
  layer: trusteeNumber,
  lost: data(16),
  signature: data(64),
};

/** Return how many trustees can rebuild a key; 0 if none can. @param {Definition} definition */
export const threshold = ({ meeting, trustees }) =>
  meeting || trustees.length < 3 ? 0 : Math.floor(trustees.length / 2) + 1;

/** Return the trustees' numbers. @param {Definition} definition */
export const trusteeNumbers = ({ trustees }) => trustees.map((_, at) => at + 1);

/** @param {Definition} definition @param {number} owner */
export const others = (definition, owner) => trusteeNumbers(definition).filter((each) => each !== owner);

/**
 * @param {number[]} items
 * @param {number} size
 * @returns {number[][]} in lexicographic order
 */
const subsets = (items, size) =>
  size
    ? items.flatMap((first, at) =>
        subsets(items.slice(at + 1), size - 1).map((rest) => [first, ...rest]),
      )
    : [[]];

/** Return, for each share, who does not get it. @param {Definition} definition @param {number} owner */
export const excludedSets = (definition, owner) =>
  subsets(others(definition, owner), threshold(definition) - 1);

/** @param {Definition} definition @param {number} owner @param {number} holder */
export const indexesOf = (definition, owner, holder) =>
  excludedSets(definition, owner).flatMap((without, at) => (without.includes(holder) ? [] : [at]));

/** Return whether a deposit has the right parts. @param {Definition} definition @param {ReturnType<typeof deposit>} deposit */
const isWellFormed = (definition, { boxes, commitments, trustee }) =>
  boxes.map(({ to }) => to).join() === others(definition, trustee).join() &&
  commitments.length === excludedSets(definition, trustee).length &&
  boxes.every(
    ({ sealed, to }) =>
      sealed.length === SHARE_BYTES * indexesOf(definition, trustee, to).length + BOX_OVERHEAD_BYTES,
  );

/** @param {Definition} definition @param {Omit<Acceptance, "signature">} acceptance */
export const acceptanceMessage = ({ election, e }, { trustee, deposit }) =>
  messages.accepts(election, e, trustee, deposit ? encode(deposit) : new Uint8Array(0));

/** @param {Definition} definition @param {Acceptance} acceptance */
export async function isValidAcceptance(definition, acceptance) {
  const { trustee, deposit, signature } = acceptance;
  const key = definition.trustees[trustee - 1]?.signing_key;
  const hasDeposit = deposit?.trustee === trustee && threshold(definition) > 0;
  if (!key || (deposit ? !hasDeposit || !isWellFormed(definition, deposit) : threshold(definition))) {
    return false;
  }
  return isSigned(key, await acceptanceMessage(definition, acceptance), signature);
}

/** Return whether these are valid acceptances of all trustees, in order. @param {Definition} definition @param {Acceptance[]} accepts */
export const areAllAcceptances = async (definition, accepts) =>
  accepts.length === definition.trustees.length &&
  accepts.every(({ trustee }, at) => trustee === at + 1) &&
  !(await Promise.all(accepts.map((each) => isValidAcceptance(definition, each)))).includes(false);
