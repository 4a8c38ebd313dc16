// @ts-check
/**
 * Every message that a page makes or checks, byte for byte: docs/security/sealed-format.md.
 *
 * E is the definition's hash. Trustees, layers and nodes are counted from 1.
 */

import { digest, tag, u64, u8 } from "../crypto/encoding.js";
import { concat } from "./bytes.js";
import { encode } from "./canonical_json.js";

/**
 * A list at one moment: how many entries, and the root over them.
 *
 * @typedef {{count: number, root: Uint8Array}} Head
 */

/** @param {Head} head */
const written = (head) => concat(u64(head.count), head.root);

/** Return E. @param {Uint8Array} definition */
export const electionHash = (definition) => digest(concat(tag("election"), definition));

/**
 * A trustee accepts the election.
 *
 * @param {Uint8Array} electionId
 * @param {Uint8Array} e
 * @param {number} trustee
 * @param {Uint8Array} deposit as JSON, or nothing
 */
export const accepts = async (electionId, e, trustee, deposit) =>
  concat(tag("trustee-accepts"), electionId, e, u8(trustee), await digest(deposit));

/**
 * A trustee has checked all acceptances.
 *
 * @param {Uint8Array} e
 * @param {number} trustee
 * @param {Uint8Array} allAccepts as JSON
 */
export const checked = async (e, trustee, allAccepts) =>
  concat(tag("trustee-checked"), e, u8(trustee), await digest(allAccepts));

/**
 * A node holds this election, and no other under its id.
 *
 * @param {Uint8Array} electionId
 * @param {Uint8Array} e
 */
export const announced = (electionId, e) => concat(tag("announced"), electionId, e);

/**
 * A voter casts the sealed ballot that has this hash.
 *
 * @param {Uint8Array} e
 * @param {Uint8Array} key their public ballot key
 * @param {Uint8Array} hash
 */
export const ballot = (e, key, hash) => concat(tag("ballot"), e, key, hash);

/**
 * A ballot's leaf in the tree that nodes sign.
 *
 * @param {{election: Uint8Array, key: Uint8Array, ballot: Uint8Array, signature: Uint8Array}} of
 */
export const receiptLeaf = async ({ election, key, ballot, signature }) =>
  concat(tag("receipt"), election, key, ballot, await digest(signature));

/**
 * A node has these ballots.
 *
 * @param {Uint8Array} cluster
 * @param {Head} leaves
 */
export const receipts = (cluster, leaves) => concat(tag("receipts"), cluster, written(leaves));

/**
 * These are all ballots of the election. Its hash is step 0.
 *
 * @param {Uint8Array} e
 * @param {{ballots: Head, roll: Head, actions: Head}} heads
 */
export const board = (e, { ballots, roll, actions }) =>
  concat(tag("board"), e, written(ballots), written(roll), written(actions));

/**
 * A trustee has decrypted a layer.
 *
 * @param {Uint8Array} e
 * @param {{layer: number, weight: number, before: Uint8Array, after: Uint8Array, taken: number,
 *   kept: number, surplus: number, unopened: Uint8Array[]}} opening
 * @param {{unopened: Uint8Array, copies: Uint8Array}} roots
 * @param {Uint8Array} previous this weight's opening file before; for layer 1 the board's message
 */
export const opening = async (e, opening, roots, previous) =>
  concat(
    tag("opening"),
    e,
    u8(opening.layer),
    u64(opening.weight),
    opening.before,
    opening.after,
    roots.unopened,
    roots.copies,
    u64(opening.taken),
    u64(opening.kept),
    u64(opening.unopened.length),
    u64(opening.surplus),
    await digest(previous),
  );

/**
 * A node has counted the same.
 *
 * @param {Uint8Array} e
 * @param {Uint8Array} hash of the outcome
 */
export const outcome = (e, hash) => concat(tag("outcome"), e, hash);

/**
 * A node's final attestation.
 *
 * @param {Uint8Array} e
 * @param {Head} actions up to and including the final action
 */
export const final = (e, actions) => concat(tag("final"), e, written(actions));

/** What an officer signs. @param {Uint8Array} cluster @param {{id: Uint8Array, object: object, officer?: string, what: string}} row */
export const action = async (cluster, { id, object, officer, what }) =>
  concat(tag("act"), cluster, await digest(encode({ id, object, ...(officer && { officer }), what })));

/** @param {Uint8Array} e @param {{layer: number, by: number, step: Uint8Array}} loss @param {Uint8Array} id */
export const lost = (e, { layer, by, step }, id) =>
  concat(tag("lost"), e, u8(layer), u8(by), step, id);

/** @param {Uint8Array} e @param {number} layer @param {Uint8Array} id of the loss */
export const here = (e, layer, id) => concat(tag("here"), e, u8(layer), id);

/** @param {Uint8Array} e @param {{layer: number, by: number, message: Uint8Array}} loss */
export const helps = async (e, { layer, by, message }) =>
  concat(tag("helps"), e, u8(layer), u8(by), await digest(message));

/** @param {Uint8Array} e @param {Uint8Array} step @param {number} time */
export const seen = (e, step, time) => concat(tag("seen"), e, step, u64(time));
