// @ts-check
/**
 * A voter's code: 25 characters that seed their keys, and one check character.
 *
 * It may be typed with spaces, dashes, lower case, or O for 0. It never leaves the page; only
 * signatures by its keys do. The login key signs a server's challenge. The ballot key signs only
 * ballots.
 */

import { createSigner } from "../crypto/ed25519.js";
import { derive, digest, tag, text, u64 } from "../crypto/encoding.js";
import { CodedError } from "../errors.js";
import { concat, fromBase64, regroupBits, utf8 } from "../formats/bytes.js";

/** Crockford's base32: no I, L, O, U. */
export const ALPHABET = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";
const LENGTH = 26;
const LOOKUP_BYTES = 16;
/** Spaces, dashes and invisible characters. */
const SEPARATORS = /[\p{Pd}\p{Zs}\p{Zl}\p{Zp}\p{Cc}\p{Cf}\u2212]/gu;

/** @typedef {import("../crypto/ed25519.js").Signer} Signer */

/**
 * Return the code that somebody typed: 26 letters and digits. Throws CodedError, without repeating it.
 *
 * @param {string} typed
 */
export async function readCode(typed) {
  const code = normalizeCode(typed);
  const invalid = [...new Set(code)].filter((letter) => !ALPHABET.includes(letter));
  if (invalid.length) throw new CodedError("code-letters", { letters: invalid.sort().join(" ") });
  if (code.length !== LENGTH) throw new CodedError("code-length", { count: code.length });
  if ((await checkCharacter(code.slice(0, -1))) !== code.at(-1)) throw new CodedError("code-wrong");
  return code;
}

/** @param {string} seed a code's first 25 characters */
async function checkCharacter(seed) {
  const [first] = await digest(concat(tag("voter-code"), utf8(seed)));
  return ALPHABET[first >> 3];
}

/**
 * Return the code of a voting card, from that of the member who holds it.
 *
 * @param {string} holderCode as `readCode` returns it
 * @param {number} card its number on the roll
 */
export const deriveCardCode = (holderCode, card) => deriveCode("card-code", holderCode, u64(card));

/**
 * Return the code whose keys a member has in one part of a set, from their code for the set.
 *
 * @param {string} code as `readCode` returns it
 * @param {Uint8Array} electorateId the part's
 */
export const derivePartCode = (code, electorateId) => deriveCode("part-code", code, electorateId);

/** @param {string} purpose @param {string} code @param {Uint8Array} subject */
async function deriveCode(purpose, code, subject) {
  const hash = await digest(concat(tag(purpose), utf8(code.slice(0, -1)), subject));
  const seed = regroupBits(hash, 8, 5)
    .slice(0, LENGTH - 1)
    .map((value) => ALPHABET[value])
    .join("");
  return seed + (await checkCharacter(seed));
}

/**
 * Return a typed code in capitals, without separators.
 *
 * @param {string} typed
 */
export function normalizeCode(typed) {
  const kept = typed.replace(SEPARATORS, "");
  // Before upper case: there are letters elsewhere that turn into one of A to Z.
  const plain = kept.replace(/[a-z]/g, (letter) => letter.toUpperCase());
  return plain.replace(/[IL]/g, "1").replace(/O/g, "0");
}

const MAX_SPELLINGS = 32;
/** Characters that stand for each other, the most common first. */
const CONFUSABLES = [
  "'\u2019\u2018\u02bc\u02bb\u00b4`\u2032", // apostrophes
  "-\u2013\u2010\u2011\u2014\u2212\u2012", // hyphens and dashes
  '"\u201d\u201c\u201e', // double quotes
  "\u06cc\u064a", // Persian and Arabic yeh
  "\u06a9\u0643", // Persian and Arabic kaf
  "\u0219\u015f", // s and t with a comma or a cedilla
  "\u021b\u0163",
  "\u0218\u015e",
  "\u021a\u0162",
];
const INVISIBLE = /[\u00ad\u061c\u200b\u200e\u200f\u202a-\u202e\u2060-\u2069\ufeff]/g;

/**
 * Return how the roll may spell a typed name: as typed first, then the likeliest.
 * This is `lookalikes` of quorate_proto/signing/confusables.py, which says why.
 *
 * @param {string} typed
 */
export function spellings(typed) {
  const name = typed.trim().normalize("NFC");
  const tidy = (/** @type {string} */ text) => text.normalize("NFC").replace(/\s+/g, " ").trim();
  const visible = tidy(name.replace(INVISIBLE, "")) || name;
  const common = [...visible].map((letter) =>
    [...(CONFUSABLES.find((group) => group.includes(letter)) ?? letter)].slice(0, 2),
  );
  const mixtures = common.reduce(
    (starts, letters) => starts.flatMap((start) => letters.map((each) => start + each)).slice(0, 8),
    [""],
  );
  const [plain] = mixtures;
  const found = [
    name,
    tidy(name),
    visible,
    ...mixtures,
    plain.replace(/[\u200c\u200d]/g, "").normalize("NFKC") || visible,
    plain.replace(/"([^"]*)"/g, "\u201c$1\u201d"),
    plain.replace(/"([^"]*)"/g, "\u201e$1\u201c"),
    plain.replace(/'([^']*)'/g, "\u2018$1\u2019"),
    common.map((letters) => letters[letters.length - 1]).join(""),
    ...CONFUSABLES.flatMap(([usual, ...others]) => others.map((each) => plain.split(usual).join(each))),
  ];
  return [...new Set(found)].slice(0, MAX_SPELLINGS);
}

/**
 * Return `spellings`, and then the capitalized name if it was typed in one case.
 *
 * @param {string} typed
 */
export function codeSpellings(typed) {
  const found = spellings(typed);
  const name = found[0].replace(/\s+/g, " ");
  const lower = name.toLowerCase();
  if (!name.includes(" ") || ![lower, name.toUpperCase()].includes(name)) return found;
  const capitalized = lower.replace(/[^ '-]+/g, (word) => word.replace(/^./u, (first) => first.toUpperCase()));
  return [...new Set([...found.slice(0, MAX_SPELLINGS - 1), capitalized])];
}

/**
 * Return the key by which a node finds a code's voter. It reveals nothing of their keys.
 *
 * @param {string} code as `readCode` returns it
 */
export async function deriveLookup(code) {
  return (await digest(concat(tag("code-lookup"), utf8(code.slice(0, -1))))).slice(0, LOOKUP_BYTES);
}

/**
 * A server's answer to a code's lookup. With `set`, the code is for a set of elections: `parts` are
 * those that it opens, and `hashes` are those of all definitions.
 *
 * @typedef {{cluster: string, electorate?: string,
 *   set?: {name: string, hashes: string[], parts: {name: string, electorate: string}[]}}} Found
 */

/**
 * Return the code and the keys that serve in one electorate.
 *
 * @param {string} code as `readCode` returns it
 * @param {Found} found
 * @param {string} name the voter's login id
 */
export async function deriveLogin(code, { cluster, electorate = "", set }, name) {
  const own = set ? await derivePartCode(code, fromBase64(electorate)) : code;
  return { code: own, keys: await deriveVoterKeys(own, fromBase64(cluster), name) };
}

/**
 * Return a voter's two keys.
 *
 * @param {string} code as `readCode` returns it
 * @param {Uint8Array} clusterId 16 bytes
 * @param {string} name the voter's login id
 * @returns {Promise<{login: Signer, ballot: Signer}>}
 */
export async function deriveVoterKeys(code, clusterId, name) {
  const seed = utf8(code.slice(0, -1));
  const owner = text(name.replace(/^ +| +$/g, "").normalize("NFC"));
  const [login, ballot] = await Promise.all(
    ["login-key", "ballot-key"].map(async (label) =>
      createSigner(await derive(seed, clusterId, concat(tag(label), owner))),
    ),
  );
  return { login, ballot };
}
