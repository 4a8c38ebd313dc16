// @ts-check
/** Officers' certificates, checked against the definition's certificate authorities. */

import { readOfficers } from "../../booth/audit/officers.js";
import { isSignedWithEcdsa } from "../../booth/crypto/x509.js";
import { toBase64 } from "../../booth/formats/bytes.js";
import { fromJson } from "../../booth/formats/canonical_json.js";
import { data, list, object } from "../../booth/formats/schema.js";
import { checking } from "./checks.js";

const ROLE_PREFIX = "urn:quorate:officer:";
const fields = object({ ca: data(), officers: list(data()) });

export class Officers {
  #known;
  /** The signers that no row has named yet. */
  unused;

  /** @param {Map<string, import("../../booth/crypto/x509.js").Certificate>} known by signer id */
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

/**
 * @param {import("../../booth/formats/definition.js").Definition} definition
 * @param {Uint8Array} written `certificates.json`
 */
export const auditCertificates = (definition, written) =>
  checking("certificates", "certificates.json", async () => {
    const certificates = fields(fromJson(written), "certificates");
    return new Officers(await readOfficers(definition, certificates));
  });
