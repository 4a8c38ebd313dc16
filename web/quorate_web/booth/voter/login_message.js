// @ts-check
/**
 * The bytes that a voter signs to log in, as in `quorate_proto.signing.login`.
 *
 * Only the challenge comes from the server; it is last and has a fixed length. The page knows the
 * rest beforehand, so a login is valid for one voter of one cluster.
 */

import { tag, text } from "../crypto/encoding.js";
import { concat } from "../formats/bytes.js";

const CHALLENGE_BYTES = 32;
const AUTHORITY_BYTES = 32;

/**
 * Return the bytes that a voter signs with their login key. Throws RangeError for a wrong length.
 *
 * @param {Uint8Array | null} authority SHA-256 of the SubjectPublicKeyInfo (DER) of the cluster's
 *   certificate authority; null in lab mode
 * @param {string} name as on the roll
 * @param {Uint8Array} challenge as the server gave it
 */
export function loginMessage(authority, name, challenge) {
  if (challenge.length !== CHALLENGE_BYTES) throw new RangeError("a challenge has 32 bytes");
  if (authority === null) return concat(tag("lab-login"), text(name), challenge);
  if (authority.length !== AUTHORITY_BYTES) throw new RangeError("an authority has 32 bytes");
  return concat(tag("login"), authority, text(name), challenge);
}
