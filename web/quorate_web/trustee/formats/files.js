// @ts-check
/** The small files that trustees exchange, as in quorate_record/trustees/files.py, and evidence. */

import { encode, fromJson } from "../../booth/formats/canonical_json.js";
import { receiptSchema } from "../../booth/formats/receipt.js";
import { anything, data, fieldError, integer, list, object, oneOf, text } from "../../booth/formats/schema.js";
import { acceptance, hereFields, lostFields, trusteeNumber } from "../../booth/formats/trustees.js";

const name = text(256, 1);

export const charterFields = object({
  ca: data(32),
  chair: data(32),
  cluster: data(16),
  meeting: data(16),
  nodes: list(object({ name, receipt_key: data(32) }), 1, 25),
  trustees: list(object({ deposit_key: data(32), name, opening_key: data(32), signing_key: data(32) }), 1, 3),
  version: oneOf(1),
});

const FILES = {
  draft: { election: data(16), title: text(1000, 1), trustees: list(name, 1, 7) },
  "trustee-keys": {
    deposit_key: data(32),
    election: data(16),
    name,
    opening_key: data(32),
    signing_key: data(32),
  },
  accept: { accept: acceptance, election: data(32) },
  accepts: { accepts: list(acceptance, 1, 7), election: data(32) },
  checked: { checked: object({ signature: data(64), trustee: trusteeNumber }), election: data(32) },
  "lost-key": { election: data(32), trustee: trusteeNumber },
  takes: { act: data(16), object: object(lostFields) },
  help: {
    election: data(32),
    helper: trusteeNumber,
    layer: trusteeNumber,
    sealed: data(),
    signature: data(64),
  },
  here: { object: object(hereFields) },
  "trustee-backup": { election: data(16), salt: data(16), sealed: data(48) },
};

/** @type {Record<string, object>} */
const OPTIONAL = { "lost-key": { found: oneOf(true) } };

/** These have no version. */
const EVIDENCE = {
  layer: {
    after: data(),
    before: data(),
    election: data(32),
    ephemeral: data(32),
    layer: trusteeNumber,
    weight: integer(1),
  },
  receipt: { receipt: receiptSchema },
  deposit: { pieces: list(data(32), 1, 20), trustee: trusteeNumber },
  twice: {
    messages: list(data(), 2, 2),
    objects: list(anything, 2, 2),
    signatures: list(data(64), 2, 2),
    signer: data(32),
  },
};

/** A parsed file: its fields, and its bytes. @typedef {{kind: string, written: Uint8Array} & Record<string, any>} File */

/** @param {File} file */
export const isEvidence = ({ kind }) => Object.hasOwn(EVIDENCE, kind);

/**
 * Parse a file of any kind. Throws CodedError.
 *
 * @param {Uint8Array} written
 * @returns {File}
 */
export function readFile(written) {
  const value = /** @type {any} */ (fromJson(written));
  const table = [FILES, EVIDENCE].find((each) => Object.hasOwn(each, value.kind));
  if (!table) throw fieldError("kind", "is not known");
  const common = table === FILES ? { kind: name, version: oneOf(1) } : { kind: name };
  return { ...object({ ...table[value.kind], ...common }, OPTIONAL[value.kind])(value, "file"), written };
}

/** @param {keyof typeof FILES} kind @param {object} fields */
export const writeFile = (kind, fields) => encode({ ...fields, kind, version: 1 });
