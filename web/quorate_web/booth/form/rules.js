// @ts-check
/**
 * The wording of a question's rules and built-in names, from the verified definition. It is that of
 * `quorate_counting.publishing.rules`; a test compares them.
 */

import { formatWeight } from "../formats/definition.js";
import { isCumulative, isMotion, isYesOrNo, transfersSurplus } from "../formats/questions.js";
import { _, numberFormat } from "../ui/i18n.js";

/** @typedef {import("../formats/questions.js").Question} Question */
/** @typedef {{at_least?: string | number, more_than?: string | number}} Threshold */

const builtIn = () =>
  new Map([
    ["Yes", _("Yes")],
    ["No", _("No")],
    ["Abstain", _("Abstain")],
  ]);

/** Return a choice's name. Only built-in ones are translated. @param {Question} question @param {number} choice */
export function choiceName(question, choice) {
  const name = question.choices[choice];
  if (isMotion(question)) return builtIn().get(name) ?? name;
  return name === question.none_of_the_above && name === "None of the above" ? _("None of the above") : name;
}

/** Return a score, or its grade's name. @param {Question} question @param {number} score */
export function gradeName({ grades }, score) {
  if (!grades) return String(score);
  return (grades.join("\0") === "No\0Abstain\0Yes" && builtIn().get(grades[score])) || grades[score];
}

/**
 * Return a sentence for each of a question's rules; none if the most votes simply win.
 *
 * @param {Question} question
 * @param {string} unit the definition's `weight_unit`. Weights are then worded as shares.
 */
export const describeRules = (question, unit = "") => [
  ...(question.heads_majority ? doubleMajorityRules(question, unit) : majorityRules(question)),
  ...choiceRules(question, question.weighted ? unit : ""),
  ...quorumRules(question, unit),
  ...weightRules(question, unit),
];

/** @param {Question} question @param {string} unit */
function* weightRules(question, unit) {
  const { heads_majority, weighted } = question;
  if (heads_majority) return;
  if (weighted) yield unit ? _("Each ballot counts with its voter's share.") : _("Each ballot counts with its voter's weight.");
  if (weighted === false) yield isCumulative(question) || question.max_yes ? _("All ballots count equally.") : _("Each voter has one vote.");
}

/** @param {number} weight @param {string} unit */
const amountOf = (weight, unit) => formatWeight({ weight_unit: unit }, weight, numberFormat());

/** @param {number} amount */
const percent = (amount) => `${amount}${numberFormat().percentSign}`;

/** @returns {[number, number, string][]} */
const fractions = () => [
  [1, 2, _("half")],
  [1, 3, _("a third")],
  [2, 3, _("two thirds")],
  [1, 4, _("a quarter")],
  [3, 4, _("three quarters")],
  [1, 5, _("a fifth")],
  [2, 5, _("two fifths")],
  [3, 5, _("three fifths")],
  [4, 5, _("four fifths")],
  [1, 10, _("a tenth")],
  [9, 10, _("nine tenths")],
];

/** @param {Threshold} threshold @param {string} unit of a fixed amount */
function share({ at_least, more_than }, unit = "") {
  const written = String(more_than ?? at_least);
  const [top, bottom] = written.split("/").map(Number);
  if (top === bottom) return percent(100);
  const words = fractions().find(([above, below]) => above * bottom === below * top)?.[2];
  const amount = bottom === 100 ? percent(top) : (words ?? (bottom ? written : amountOf(top, unit)));
  return more_than ? _("more than {}", amount) : _("at least {}", amount);
}

/** @param {Question} question @param {string} base @param {string} amount */
function ofBase(question, base, amount) {
  if (base === "entitled") return _("{} of the votes of everybody entitled", amount);
  if (base === "present") return _("{} of the votes present or represented", amount);
  if (isYesOrNo(question)) {
    if (base === "ballots") return _("{} of all votes cast", amount);
    return base === "yes+no" ? _("{} of yes and no votes", amount) : _("{} of yes, no and invalid votes", amount);
  }
  if (base === "ballots") return _("{} of all ballots cast", amount);
  return base === "yes+no" ? _("{} of the valid ballots", amount) : _("{} of the valid and invalid ballots", amount);
}

/** @param {Question} question */
function* majorityRules(question) {
  const { majority, runoff = 2, seats = 1 } = question;
  if (!majority && !isYesOrNo(question)) return;
  const base = majority?.of ?? "yes+no";
  const needed = ofBase(question, base, share(majority ?? { more_than: "1/2" }));
  if (!isYesOrNo(question)) {
    yield _("To be elected, a candidate needs {}.", needed);
    if (!runoff) yield _("There is no run-off: a seat that nobody wins stays vacant.");
    else if (seats > 1) yield _("For each seat that stays open, the next {} candidates go to a run-off.", runoff);
    else yield _("If nobody reaches this, the best {} candidates go to a run-off.", runoff);
    return;
  }
  if (isMotion(question)) yield _("To be adopted, the motion needs {}.", needed);
  else {
    yield _("To be elected, a candidate's yes votes must be {}.", needed);
    yield _("Of the candidates who reach this, those with the most yes votes win.");
  }
  yield abstentionRule(base);
  if (question.casting_vote) yield _("In a tie, the chair has a casting vote.");
  else if (isMotion(question) && !majority) yield _("In a tie, the motion is rejected.");
}

/** @param {string} base */
function abstentionRule(base) {
  if (base === "entitled" || base === "present") return _("Abstaining or not voting has the same effect as a no.");
  return base === "ballots" ? _("An abstention has the same effect as a no.") : _("Abstentions do not count for or against.");
}

/** @param {Question} question @param {string} unit */
function* doubleMajorityRules(question, unit) {
  const [weights, heads] = [question.majority, question.heads_majority].map((majority) => {
    const base = majority?.of ?? "yes+no";
    return { needed: ofBase(question, base, share(majority ?? { more_than: "1/2" })), abstentions: abstentionRule(base) };
  });
  yield _("To be adopted, the motion needs two majorities.");
  yield `${unit ? _("By shares: {}", weights.needed) : _("By weight: {}", weights.needed)}.`;
  if (weights.abstentions !== heads.abstentions) yield weights.abstentions;
  yield `${_("By heads: {}", heads.needed)}.`;
  yield heads.abstentions;
  if (question.casting_vote) yield _("In a tie, the chair has a casting vote.");
}

/** @param {Question} question @param {string} unit */
function* choiceRules(question, unit) {
  const { choices, default_option, none_of_the_above, option_quorum, ratios, threshold } = question;
  if (none_of_the_above) {
    const none = choiceName(question, choices.indexOf(none_of_the_above));
    if (transfersSurplus(question)) yield _("Each seat that “{}” wins stays vacant.", none);
    else yield _("A candidate must be ahead of “{}” to be elected.", none);
  }
  if (default_option) {
    yield _("An option is dropped unless it beats “{}”.", default_option);
    for (const option of choices) {
      const [pro, con] = ratios?.get(option)?.split(":") ?? [];
      if (pro) yield _("“{option}” must beat it by at least {pro} to {con}.", { option, pro, con });
    }
    if (option_quorum) {
      const values = { votes: amountOf(option_quorum, unit), default: default_option };
      yield _("At least {votes} votes must rank an option above “{default}”.", values);
    }
  }
  if (question.no_opinion) yield _("A choice that a ballot leaves unranked is not compared with the others.");
  if (threshold) yield _("A list needs {} of the valid votes to win a seat.", share(threshold));
  if (question.list_sizes) yield _("A list wins no more seats than it has candidates.");
}

/** A meeting's quorum by heads, by a share of the weight, and by a fixed weight. @param {string} amount */
const attendanceRules = (amount) => ({
  present: [
    _("{} of the members must be present", amount),
    _("{} of the total weight must be present", amount),
    _("a weight of {} must be present", amount),
  ],
  represented: [
    _("{} of the members must be present or represented", amount),
    _("{} of the total weight must be present or represented", amount),
    _("a weight of {} must be present or represented", amount),
  ],
});

/** The same by a fraction of all shares, and by a fixed amount of them. @param {string} amount */
const attendanceInShares = (amount) => ({
  present: [_("{} of all shares must be present", amount), _("{} shares must be present", amount)],
  represented: [_("{} of all shares must be present or represented", amount), _("{} shares must be present or represented", amount)],
});

/** @param {Question} question @param {string} unit */
function* quorumRules({ quorum }, unit) {
  if (!quorum) return;
  const amount = share(quorum, quorum.by === "weight" ? unit : "");
  const isNumber = typeof (quorum.at_least ?? quorum.more_than) === "number";
  if (quorum.counts) {
    const [heads, ...byWeight] = attendanceRules(amount)[quorum.counts];
    const [part, weight] = unit ? attendanceInShares(amount)[quorum.counts] : byWeight;
    if (quorum.by !== "weight") yield _("Quorum: {}.", heads);
    if (quorum.by) yield _("Quorum: {}.", isNumber ? weight : part);
    return;
  }
  if (quorum.by !== "weight") yield _("Quorum: {}.", _("{} of the voters must vote", amount));
  if (quorum.by && unit) {
    yield _("Quorum: {}.", isNumber ? _("{} shares must vote", amount) : _("{} of all shares must vote", amount));
  } else if (quorum.by) {
    const rule = isNumber ? _("ballots with a total weight of {} must be cast", amount) : _("{} of the total weight must be cast", amount);
    yield _("Quorum: {}.", rule);
  }
  yield _("Abstentions and blank ballots count towards the quorum.");
}
