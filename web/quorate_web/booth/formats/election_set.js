// @ts-check
/** The hash of a set of elections, whose start is the fingerprint on its invitations. */

import { digest, tag } from "../crypto/encoding.js";
import { concat } from "./bytes.js";

/** @param {Uint8Array[]} hashes of all parts' definitions, in the set's order */
export const setHash = (hashes) => digest(concat(tag("election-set"), ...hashes));
