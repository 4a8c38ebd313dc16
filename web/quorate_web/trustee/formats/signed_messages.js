// @ts-check
/** The messages and HPKE purposes that only trustees need. The booth has the others. */

import { tag, u64, u8 } from "../../booth/crypto/encoding.js";
import { concat } from "../../booth/formats/bytes.js";

/** @typedef {Uint8Array} Bytes */

/** @param {Bytes} e @param {number} trustee */
export const neverOpened = (e, trustee) => concat(tag("never-opened"), e, u8(trustee));

/** @param {Bytes} e @param {number} trustee */
export const keyTestInfo = (e, trustee) => concat(tag("trustee-check"), e, u8(trustee));

/** @param {Bytes} e @param {{layer: number, by: number}} loss @param {number} helper */
export const helpInfo = (e, { layer, by }, helper) =>
  concat(tag("help"), e, u8(layer), u8(helper), u8(by));

/** @param {Bytes} e @param {number} weight @param {number} layer @param {Bytes} ballotKey empty after layer 1 */
export const ballotInfo = (e, weight, layer, ballotKey) =>
  concat(tag("sealed-ballot"), e, u64(weight), u8(layer), ballotKey);
