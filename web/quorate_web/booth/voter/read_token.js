// @ts-check
/**
 * The tokens that read the elections which are for members only.
 *
 * A token is used only if the definition has its hash. Any other could be this voter's alone, and
 * would tell the server who fetches the record.
 */

import { digest, tag } from "../crypto/encoding.js";
import { concat, equal, fromBase64, toBase64 } from "../formats/bytes.js";
import { VoterError } from "./voter_error.js";

/** By the election's hash, and the latest also by "". All in base64url. @type {Map<string, string>} */
const tokens = new Map();

/**
 * Send a token with all further requests for an election. Throws VoterError if it is not everybody's.
 *
 * @param {import("../formats/definition.js").Definition} definition
 * @param {string} token base64url, or ""
 */
export async function useReadToken({ audience, e }, token) {
  if (audience && token && !equal(await digest(concat(tag("read-token"), fromBase64(token))), audience)) {
    throw new VoterError("read-token-other");
  }
  for (const key of [toBase64(e), ""]) tokens.set(key, audience ? token : "");
}

/** Return an election's token, or "". @param {string} [e] its hash in base64url; none for the latest */
export const readTokenOf = (e = "") => tokens.get(e) ?? "";
