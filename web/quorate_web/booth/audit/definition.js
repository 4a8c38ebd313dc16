// @ts-check
/**
 * The rules for a definition that sealing a ballot does not rely on, and that `readDefinition`
 * therefore leaves out: "Definition" in the format's specification, and each question's canonical form.
 */

import { isAscending, utf8 } from "../formats/bytes.js";
import { toJson } from "../formats/canonical_json.js";
import { candidatesOf, hasLists, isCumulative, isMotion, isYesOrNo, kindOf, maxScoreOf, maxWriteIns, votesToSpread } from "../formats/questions.js";
import { MAX_WRITTEN_BYTES } from "../formats/written_names.js";

/** @typedef {import("../formats/questions.js").Question} Question */

/** @type {Record<string, unknown>} */
const DEFAULTS = { blank: true, casting_vote: false, no_opinion: false, runoff: 2, seats: 1, shuffle: false, ties: "lot", top: 5, write_ins: false };
const [YES, NO, ABSTAIN] = ["yes|aye|for|in favou?r|ja|dafür", "no|nay|against|nein|dagegen", "abstain|abstention|enthaltung"].map(
  (words) => new RegExp(`^[ .!]*(${words})[ .!]*$`, "i"),
);

/** @param {unknown[]} items */
const areDistinct = (items) => new Set(items).size === items.length;
/** Return the numbers of a fraction or a ratio. @param {unknown} written */
const termsOf = (written) => String(written).split(/[/:]/).map(Number);
/** @param {Question} question */
const addsUpVotes = ({ method }) => method === "plurality" || method === "approval";

/** For each optional field, whether a question may have it with its value. @type {Record<string, (question: any) => unknown>} */
const OPTIONS = {
  casting_vote: (question) =>
    isMotion(question) &&
    [question.majority, question.heads_majority]
      .map((majority) => termsOf(majority ? majority.more_than : "1/2"))
      .every(([numerator, denominator]) => numerator * 2 === denominator),
  default_option: ({ method, none_of_the_above, seats }) => method === "schulze" && !seats && !none_of_the_above,
  details: ({ details }) =>
    details.size && [...details.values()].every((each) => Object.keys(each).length && !(each.statement && each.statement_file)),
  elects_people: (question) => !isMotion(question) && !hasLists(question),
  grades: ({ grades, method }) =>
    areDistinct(grades) && (method === "yes-no-abstain" ? areInOrder(grades, [NO, ABSTAIN, YES]) : method === "majority-judgment"),
  heads_majority: ({ heads_majority }) => isReachable(heads_majority),
  list_sizes: (question) => hasLists(question) && question.list_sizes.length === question.choices.length,
  majority: (question) => {
    const { majority } = question;
    return isReachable(majority) && (isYesOrNo(question) ? majority.of || majority.more_than !== "1/2" : addsUpVotes(question));
  },
  max_per_candidate: (question) => isCumulative(question) && question.max_per_candidate < votesToSpread(question),
  max_yes: ({ method }) => method === "yes-no-abstain",
  no_opinion: ({ method }) => method === "schulze",
  none_of_the_above: (question) => !isYesOrNo(question) && !hasLists(question),
  option_quorum: ({ default_option }) => default_option,
  quorum: ({ quorum }) => (typeof (quorum.at_least ?? quorum.more_than) === "number" ? quorum.by !== "both" : isReachable(quorum)),
  ratios: ({ default_option, ratios }) =>
    default_option && ratios.size && !ratios.has(default_option) && [...ratios.values()].map(termsOf).every(([pro, con]) => pro >= con),
  runoff: (question) => addsUpVotes(question) && (question.runoff === 0 || (question.runoff > 2 && question.majority)),
  seats: (question) => hasLists(question) || (question.seats <= 200 && !isMotion(question) && question.method !== "irv"),
  shuffle: (question) => !isMotion(question),
  threshold: (question) => hasLists(question) && isReachable(question.threshold),
  ties: (question) => !isMotion(question),
  top: ({ method }) => method === "score",
  votes: (question) => isCumulative(question) && question.votes !== (question.seats ?? 1),
  write_ins: (question) => addsUpVotes(question) || isCumulative(question),
};

/** Return whether a definition's fields agree with each other. @param {import("../formats/definition.js").Definition} definition */
export const isConsistent = ({ auditors, classes, ends, groups, min_class, nodes, opens, padded, questions, trustees }) =>
  opens < ends &&
  classes.every((of, at) => of.holders >= min_class && (at === 0 || classes[at - 1].weight < of.weight)) &&
  isAscending(groups.map(utf8)) &&
  [auditors, nodes, trustees].every((people) => areDistinct(people.map(({ name }) => name))) &&
  areDistinct(questions.map(({ id }) => id)) &&
  questions.every(isCanonical) &&
  padded % 64 === 0 &&
  padded >= toJson({ tracker: "A".repeat(32), vote: questions.map(longestAnswer) }).length;

/** @param {Question} question */
function isCanonical(question) {
  const { choices, grades, max, method } = question;
  return (
    !method.endsWith("/1") &&
    areDistinct(choices) &&
    (kindOf(question) === "choosing" || choices.length <= 40) &&
    (isMotion(question) ? [2, 3].includes(choices.length) && areInOrder(choices, [YES, NO, ABSTAIN]) : candidatesOf(question).length || question.write_ins) &&
    (max === 1 || !(isMotion(question) || hasLists(question))) &&
    (!isCumulative(question) || question.min <= votesToSpread(question)) &&
    question.min <= choices.length + maxWriteIns(question) &&
    (grades || method !== "majority-judgment") &&
    Object.entries(question).every(([field, value]) => value !== DEFAULTS[field] && (!OPTIONS[field] || OPTIONS[field](question)))
  );
}

/** Return whether no usual word for yes, no or abstain is in another's place. @param {string[]} names @param {RegExp[]} meanings */
const areInOrder = (names, meanings) => names.every((name, at) => meanings.every((words, place) => place === at || !words.test(name)));

/** @param {{at_least?: string, more_than?: string}} share */
function isReachable({ at_least, more_than }) {
  const [numerator, denominator] = termsOf(at_least ?? more_than);
  return more_than ? numerator < denominator : numerator <= denominator;
}

/** Return an answer with the longest encoding. @param {Question} question */
function longestAnswer(question) {
  const { choices, max, min } = question;
  const names = Array(maxWriteIns(question)).fill("x".repeat(MAX_WRITTEN_BYTES));
  const listedCount = Math.min(choices.length, max - names.length);
  const last = [...choices.keys()].slice(choices.length - listedCount);
  if (kindOf(question) === "choosing") return [...last, ...names];
  if (kindOf(question) === "ranking") return last.map((choice) => [choice]);
  const best = maxScoreOf(question);
  if (isCumulative(question)) return [...choices.map(() => best), ...names.map((name) => [name, best])];
  return choices.map((_, at) => (at < (best < 10 ? min : max) ? best : -1));
}
