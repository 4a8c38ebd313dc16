// @ts-check
/**
 * Validating answers before sealing. An invalid sealed ballot cannot be cast again, and is detected
 * only when all ballots are opened.
 */

import { fieldError, flag, integer, list, matching, object, oneOf, table, text } from "./schema.js";
import { areWrittenNames, splitAnswer } from "./written_names.js";

/**
 * A question as it stands in a definition; see `quorate_counting.questions`.
 *
 * @typedef {ReturnType<typeof fields>} Question
 */

/** @type {Record<string, "choosing" | "ranking" | "scoring">} */
const KINDS = {
  "approval/1": "choosing",
  "cumulative/1": "scoring",
  "irv/1": "ranking",
  "majority-judgment/1": "scoring",
  "motion/1": "choosing",
  "yes-no-abstain/1": "scoring",
  "meek/1": "ranking",
  "star/2": "scoring",
  "dhondt/1": "choosing",
  "sainte-lague/1": "choosing",
  "plurality/1": "choosing",
  "schulze/1": "ranking",
  "score/1": "scoring",
  "scottish-stv/1": "ranking",
  "star/1": "scoring",
};

const MAX_WRITE_INS = 20;
const YES = 2; // the last of the grades No, Abstain and Yes

const name = text(256, 1);
const hash = matching(/^[0-9a-f]{64}$/, 64);
const link = matching(/^https?:\/\/[^\0- \x7f-\xa0/\\?#@"<>]+([/?#][^\0- \x7f-\xa0"<>]*)?$/, 500);
const fraction = matching(/^[1-9][0-9]{0,5}\/[1-9][0-9]{0,5}$/, 13);
/** @type {import("./schema.js").Schema<string | number>} */
const amount = (value, where) => (typeof value === "number" ? integer(1) : fraction)(value, where);
const share = { at_least: fraction, more_than: fraction };
const majority = object({}, { ...share, of: oneOf("yes+no+invalid", "ballots", "entitled", "present") });

/** The optional fields of version 1. */
const OLDER = {
  blank: flag,
  grades: list(name, 2, 10),
  seats: integer(1, 1000),
  ties: oneOf("ballot-order", "reverse-ballot-order", "none"),
  top: integer(1, 100),
};
/** Those that version 2 adds. */
const NEWER = {
  casting_vote: flag,
  default_option: name,
  description: text(4000, 1),
  details: table(object({}, { link, photo: hash, statement: text(1000, 1), statement_file: hash })),
  list_sizes: list(integer(1, 1000), 1, 200),
  majority,
  no_opinion: flag,
  none_of_the_above: name,
  option_quorum: integer(1),
  quorum: object({}, { at_least: amount, by: oneOf("weight", "both"), counts: oneOf("present", "represented"), more_than: amount }),
  ratios: table(matching(/^[1-9][0-9]{0,2}:[1-9][0-9]{0,2}$/, 7)),
  runoff: integer(0, 10),
  shuffle: flag,
  threshold: object({}, share),
  weighted: flag,
};
/** Those that version 4 adds. */
const VERSION_4 = {
  max_per_candidate: integer(1, 200),
  max_yes: integer(1, 200),
  votes: integer(1, 200),
  write_ins: flag,
};
const NEWER_METHODS = ["cumulative", "dhondt", "meek", "motion", "sainte-lague", "star/2", "yes-no-abstain"];

const fields = object(
  {
    choices: list(name, 0, 200),
    id: text(64, 1),
    max: integer(1, 400),
    method: text(64, 1),
    min: integer(1, 400),
    text: text(4000, 1),
  },
  { ...OLDER, ...NEWER, heads_majority: majority, ...VERSION_4, elects_people: flag },
);

/**
 * Reads a question, and checks all that this page relies on. Whether its rule makes sense was
 * checked by all who signed the definition.
 *
 * @type {import("./schema.js").Schema<Question>}
 */
export const question = (value, where) => {
  const read = fields(value, where);
  if (!kindOf(read)) throw fieldError(`${where}.method`, "is not known here");
  if (!read.choices.length && !read.write_ins) throw fieldError(`${where}.choices`, "must not be empty without write-ins");
  if (read.min > read.max || read.max > read.choices.length + (read.write_ins ? (read.seats ?? 1) : 0)) {
    throw fieldError(`${where}.max`, "must be from min to the number of choices");
  }
  const { details, ratios, default_option, none_of_the_above } = read;
  const named = [...(details?.keys() ?? []), ...(ratios?.keys() ?? [])];
  if ([...named, default_option, none_of_the_above].some((each) => each && !read.choices.includes(each))) {
    throw fieldError(where, "names a choice that it does not have");
  }
  for (const rule of [read.majority, read.heads_majority, read.quorum, read.threshold]) {
    if (rule && "at_least" in rule === "more_than" in rule) {
      throw fieldError(where, "has a rule that needs either at_least or more_than");
    }
  }
  if (read.heads_majority && (!isMotion(read) || read.weighted === false)) {
    throw fieldError(`${where}.heads_majority`, "is only for a weighted motion");
  }
  if (isYesOrNo(read) && !isMotion(read) && read.grades?.length !== 3) {
    throw fieldError(`${where}.grades`, "must be three");
  }
  return read;
};

/** Return whether a question needs version 3 of the definition. @param {Question} question */
export const needsVersion3 = (question) =>
  NEWER_METHODS.includes(question.method) ||
  (question.seats ?? 1) > question.choices.length ||
  question.ties === "reverse-ballot-order" ||
  Object.keys(NEWER).some((field) => field in question);

/** Return whether a question needs version 5 of the definition. @param {Question} question */
export const needsVersion5 = (question) => isCumulative(question) || Object.keys(VERSION_4).some((field) => field in question);

/** Return whether a question needs version 6 of the definition. @param {Question} question */
export const needsVersion6 = (question) =>
  "elects_people" in question || (Boolean(question.write_ins) && (isCumulative(question) || !candidatesOf(question).length));

/** Return how many names an answer may have written in. @param {Question} question */
export const maxWriteIns = ({ max, seats = 1, write_ins }) => (write_ins ? Math.min(seats, max, MAX_WRITE_INS) : 0);

/** Return whether voters spread a number of votes over the choices. @param {Question} question */
export const isCumulative = ({ method }) => method === "cumulative";

/** Return how many votes each voter has in a cumulative vote. @param {Question} question */
export const votesToSpread = ({ seats, votes }) => votes ?? seats ?? 1;

/** Return a cumulative answer's votes for each listed choice, and then for each written name. @param {any[]} answer */
export function votesGiven(answer) {
  const { chosen, votes } = splitAnswer(answer);
  return [...chosen, ...votes];
}

/** Return the sum of a cumulative answer. @param {any[]} answer */
export const votesUsed = (answer) => votesGiven(answer).reduce((total, votes) => total + votes, 0);

/** Return how many candidates an answer says yes to. @param {number[]} answer */
export const yesVotes = (answer) => answer.filter((grade) => grade === YES).length;

/** Return the lowest score that names a choice: cumulative votes name nobody with 0. @param {Question} question */
export const lowestNamingScore = (question) => (isCumulative(question) ? 1 : 0);

/** @param {Question} question */
export const isMotion = ({ method }) => method === "motion";

/** Return whether voters say yes, no or abstain. @param {Question} question */
export const isYesOrNo = ({ method }) => method === "motion" || method === "yes-no-abstain";

/** Return whether the choices are party lists. @param {Question} question */
export const hasLists = ({ method }) => method === "dhondt" || method === "sainte-lague";

/** Return whether it is a single transferable vote. @param {Question} question */
export const transfersSurplus = ({ method }) => method === "meek" || method === "scottish-stv";

/**
 * Return the choices that stand for election: all but none of the above and the default option.
 *
 * @param {Question} question
 */
export const candidatesOf = (question) =>
  [...(isMotion(question) ? [] : question.choices).keys()].filter(
    (at) => ![question.none_of_the_above, question.default_option].includes(question.choices[at]),
  );

/**
 * Return how a question is answered; undefined for a method that this page does not know.
 *
 * @param {Question} question
 */
export const kindOf = ({ method }) => KINDS[method.includes("/") ? method : `${method}/1`];

/**
 * Return the highest score that an answer may give, if it gives scores.
 *
 * @param {Question} question
 */
export function maxScoreOf(question) {
  const { method, grades, top } = question;
  if (isCumulative(question)) return question.max_per_candidate ?? votesToSpread(question);
  if (grades) return grades.length - 1;
  return method.startsWith("star") ? 5 : (top ?? 5);
}

/** Return whether choices may have the same rank. @param {Question} question */
export const sharesRanks = ({ method }) => method.startsWith("schulze");

/**
 * Return whether an answer may be given: [] is a blank, choosing [0, 3] or [0, "Zoe"], ranking [[2], [0, 1]] with
 * the best first, scoring [5, -1, 0] with -1 for none, cumulative votes [2, 0, 1] or [2, 0, ["Zoe", 1]].
 *
 * @param {Question} question
 * @param {unknown} answer
 */
export function isAnswer(question, answer) {
  if (!Array.isArray(answer)) return false;
  if (!answer.length) return question.blank !== false;
  const kind = kindOf(question);
  if (isCumulative(question)) return isSpread(question, answer);
  if (kind === "scoring") {
    if (!areScores(question, answer) || answer.length !== question.choices.length) return false;
    if (question.max_yes && yesVotes(answer) > question.max_yes) return false;
    return fits(question, answer.filter((score) => score >= lowestNamingScore(question)).length);
  }
  if (kind === "choosing") {
    if (answer.some(Array.isArray)) return false;
    const { chosen, names } = splitAnswer(answer);
    if (names.length > maxWriteIns(question) || !areWrittenNames(names)) return false;
    return (!chosen.length || isRank(question, chosen)) && fits(question, answer.length);
  }
  const mayShare = sharesRanks(question);
  const areRanks = answer.every((rank) => isRank(question, rank) && (mayShare || rank.length === 1));
  const ranked = answer.flat();
  return (
    kind === "ranking" &&
    areRanks &&
    new Set(ranked).size === ranked.length &&
    fits(question, ranked.length)
  );
}

/** Return whether cumulative votes are valid. @param {Question} question @param {any[]} answer not blank */
function isSpread(question, answer) {
  const { chosen, names } = splitAnswer(answer);
  if (chosen.length !== question.choices.length) return false;
  const arePairs = answer.slice(chosen.length).every((entry) => Array.isArray(entry) && entry.length === 2 && entry[1] > 0);
  if (!arePairs || names.length > maxWriteIns(question) || !areWrittenNames(names)) return false;
  const given = votesGiven(answer);
  if (!areScores(question, given) || votesUsed(answer) > votesToSpread(question)) return false;
  return fits(question, given.filter((votes) => votes > 0).length);
}

/** Return whether each entry is on the question's scale, or says "none". @param {Question} question @param {any[]} answer */
export function areScores(question, answer) {
  const none = lowestNamingScore(question) - 1;
  return answer.every((score) => Number.isInteger(score) && score >= none && score <= maxScoreOf(question));
}

/**
 * @param {Question} question
 * @param {number} named
 */
const fits = ({ min, max }, named) => min <= named && named <= max;

/**
 * Return whether something is a list of choices that ascend.
 *
 * @param {Question} question
 * @param {unknown} rank
 */
const isRank = ({ choices }, rank) =>
  Array.isArray(rank) &&
  rank.length > 0 &&
  rank.every(
    (choice, at) =>
      Number.isInteger(choice) && choice < choices.length && choice > (at ? rank[at - 1] : -1),
  );

/** Return whether a count, or a quorum of ballots, depends on the ballots' weights. @param {Question[]} questions */
export const needsWeights = (questions) => questions.some(({ quorum, weighted }) => weighted !== false || (quorum?.by && !quorum.counts));
