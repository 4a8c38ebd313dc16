// @ts-check
/** Officers' certificates, and their signatures on the roll and in the audit log. */

import { digest } from "../crypto/encoding.js";
import { hasIssued, isSignedWithEcdsa, readCertificate } from "../crypto/x509.js";
import { compare, equal, toBase64 } from "../formats/bytes.js";
import { fromJson } from "../formats/canonical_json.js";
import { data, fieldError, list, object } from "../formats/schema.js";
import { checking } from "./checks.js";

const FILE = "certificates.json";
const ROLE_PREFIX = "urn:quorate:officer:";
const SIGNER_BYTES = 16;
const fields = object({ ca: data(), officers: list(data()) });

export class Officers {
  #known;
  /** The signers that no row has named yet. */
  unused;

  /** @param {Map<string, import("../crypto/x509.js").Certificate>} known by signer id */
  constructor(known) {
    this.#known = known;
    this.unused = new Set(known.keys());
  }

  /**
   * Return whether an officer signed a message, and has `role` if one is given.
   *
   * @param {{by: Uint8Array, signature: Uint8Array}} row
   * @param {Uint8Array} message
   */
  async signed({ by, signature }, message, role = "") {
    const officer = this.#known.get(toBase64(by));
    if (!officer || (role && !officer.uris.includes(ROLE_PREFIX + role))) return false;
    this.unused.delete(toBase64(by));
    return isSignedWithEcdsa(officer.key, message, signature);
  }
}

/** Check that the definition's certificate authorities issued each certificate. @param {import("./reader.js").RecordReader} reader */
export const auditCertificates = ({ definition, files }) =>
  checking("file-other", { file: FILE }, async () => {
    const certificates = fields(fromJson(files.get(FILE) ?? new Uint8Array(0)), FILE);
    return new Officers(await readOfficers(definition, certificates));
  });

/**
 * Return the officers' certificates by their signer id in base64url. Throws CodedError.
 *
 * @param {import("../formats/definition.js").Definition} definition
 * @param {ReturnType<typeof fields>} certificates
 */
async function readOfficers(definition, { ca, officers }) {
  const issuers = await Promise.all([ca, ...(definition.other_cas ?? [])].map(readCertificate));
  const [own] = issuers;
  if (!equal(await digest(own.keyInfo), definition.ca) || !(await hasIssued(own, own))) throw fieldError("ca", "is another one");
  const hashes = await Promise.all(officers.map(digest));
  const known = new Map();
  for (const [at, der] of officers.entries()) {
    const officer = await readCertificate(der);
    const isIssued = (await Promise.all(issuers.map((issuer) => hasIssued(issuer, officer)))).includes(true);
    const hasRole = officer.uris.some((uri) => uri.startsWith(ROLE_PREFIX));
    if (!isIssued || !hasRole || (at && compare(hashes[at - 1], hashes[at]) >= 0)) throw fieldError("officers", "are invalid");
    known.set(toBase64(hashes[at].subarray(0, SIGNER_BYTES)), officer);
  }
  return known;
}
