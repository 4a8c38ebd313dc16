// @ts-check
/**
 * How closely a written name resembles the name that a review counts it for. It decides only what is
 * warned of. `quorate_record.resemblance` has the rules, and a test compares the two.
 */

const [NONE, PART, SAME_PERSON, SAME_LETTERS, IDENTICAL] = [0, 1, 2, 3, 4];
const MIN_LETTERS_TO_SWAP = 4;
const MIN_LETTERS_TO_DROP = 4;
const MIN_LETTERS_TO_REPLACE = 6;

/** The Latin letters that Unicode does not decompose, by their plain letters. */
const SPECIAL_LETTERS = {
  ae: "æ",
  b: "ƀƃɓ",
  c: "ƈȼɕ",
  d: "ðđƌȡɖɗ",
  e: "ǝɇəɛ",
  f: "ƒ",
  g: "ǥɠ",
  h: "ħɦ",
  i: "ıɨ",
  j: "ȷɉɟʄʝ",
  k: "ƙ",
  l: "łƚȴɫɬɭ",
  m: "ɱ",
  n: "ŋƞȵɲɳ",
  o: "øɔ",
  oe: "œ",
  p: "ƥ",
  q: "ɋʠ",
  r: "ɍɼɽɾ",
  s: "ȿʂ",
  t: "ŧƫƭȶʈ",
  th: "þ",
  u: "ʉ",
  v: "ʋ",
  y: "ƴɏ",
  z: "ƶȥɀʐʑ",
};
const PLAIN_LETTERS = new Map(
  Object.entries(SPECIAL_LETTERS).flatMap(([plain, letters]) => [...letters].map((letter) => [letter, plain])),
);
/** @type {Record<string, string>} */
const UMLAUTS = { ä: "ae", ö: "oe", ü: "ue", Ä: "ae", Ö: "oe", Ü: "ue", ø: "oe", Ø: "oe" };
const SEPARATORS = /(?:[\p{P}\p{White_Space}]|[^0-9A-Za-z\P{ASCII}])+/u;
const ACCENTS = /[\u0300-\u036f]/g;
const INVISIBLE = /\p{Default_Ignorable_Code_Point}/gu;

/** `forms` has the words with ü as u, and as ue. @typedef {{text: string, letters: string, keys: string[], forms: string[][]}} Name */

/** Return a word in plain lower-case letters. @param {string} word */
function fold(word) {
  // By way of capitals, ß becomes ss.
  const lowerCase = word.normalize("NFKD").toLowerCase().toUpperCase().toLowerCase().replaceAll("ς", "σ");
  const letters = [...lowerCase.replace(ACCENTS, "").replace(INVISIBLE, "")];
  return letters.map((letter) => PLAIN_LETTERS.get(letter) ?? letter).join("");
}

/** @param {string} word */
const spellOut = (word) => fold([...word].map((letter) => UMLAUTS[letter] ?? letter).join(""));

/** @param {string} text @returns {Name} */
function nameOf(text) {
  const words = text.split(SEPARATORS).filter(Boolean);
  const forms = [words.map(fold), words.map(spellOut)];
  const keys = forms.flatMap((form) => [[...form].sort().join(" "), form.join("")]);
  return { text, letters: words.join("").toLowerCase(), keys, forms };
}

/** @param {Name} spelling @param {Name} name */
function closeness(spelling, name) {
  if (spelling.text === name.text) return IDENTICAL;
  if (spelling.letters === name.letters) return SAME_LETTERS;
  if (spelling.keys.some((key) => name.keys.includes(key))) return SAME_PERSON;
  return spelling.forms.some((words, index) => isPart(words, name.forms[index])) ? PART : NONE;
}

/** @param {string} word */
const isInitial = (word) => [...word].length === 1;

/** Return whether each word is another word of the name, its initial, or once a typo. @param {string[]} words @param {string[]} nameWords */
function isPart(words, nameWords) {
  if (words.every((word) => !word || isInitial(word))) return false;
  const unused = [...nameWords];
  const unmatched = [];
  for (const word of words) {
    if (unused.includes(word)) unused.splice(unused.indexOf(word), 1);
    else unmatched.push(word);
  }

  const typos = unmatched.filter((word) => !isInitial(word));
  if (typos.length > 1) return false;
  for (const word of [...typos, ...unmatched.filter(isInitial)]) {
    const meant = unused.findIndex((other) => word === [...other][0] || isTypo(word, other));
    if (meant < 0) return false;
    unused.splice(meant, 1);
  }
  return true;
}

/** @param {string} one @param {string} other */
function isTypo(one, other) {
  if (/[0-9]/.test(one + other)) return false;
  const [short, long] = [[...one], [...other]].sort((a, b) => a.length - b.length);
  const innerPositions = [...long.keys()].slice(1, -1);
  if (short.length < long.length) {
    const without = (/** @type {number} */ position) => long.filter((_, index) => index !== position).join("");
    return (
      long.length >= MIN_LETTERS_TO_DROP && innerPositions.some((position) => without(position) === short.join(""))
    );
  }

  const differing = [...long.keys()].filter((index) => short[index] !== long[index]);
  const [first, second] = differing;
  if (differing.length === 1) return innerPositions.includes(first) && long.length >= MIN_LETTERS_TO_REPLACE;
  const areNeighbours = differing.length === 2 && second === first + 1;
  const isSwap = areNeighbours && short[first] === long[second] && short[second] === long[first];
  return isSwap && long.length >= MIN_LETTERS_TO_SWAP;
}

/**
 * Return the accepted spellings that do not clearly resemble their names.
 *
 * @param {string[]} listed
 * @param {Map<string, string>} accepted the name for each spelling
 */
export function findUnlike(listed, accepted) {
  const candidates = [...new Set([...listed, ...accepted.values()])].map(nameOf);
  /** @type {Set<string>} */
  const unlike = new Set();
  for (const [text, name] of accepted) {
    const spelling = nameOf(text);
    const toName = closeness(spelling, nameOf(name));
    const hasRival = candidates.some((rival) => rival.text !== name && closeness(spelling, rival) >= toName);
    if (toName === NONE || hasRival) unlike.add(text);
  }
  return unlike;
}

/**
 * Return each new name with the first name before it that may be the same person's.
 *
 * @param {string[]} listed
 * @param {string[]} newNames
 */
export function findLookAlikes(listed, newNames) {
  const earlier = listed.map(nameOf);
  const pairs = [];
  for (const name of newNames.map(nameOf)) {
    const other = earlier.find((candidate) => closeness(name, candidate) > NONE || closeness(candidate, name) > NONE);
    if (other) pairs.push({ name: name.text, other: other.text });
    earlier.push(name);
  }
  return pairs;
}
