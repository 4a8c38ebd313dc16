// @ts-check
/** Everything that a trustee accepts, in words, and below that in full. */

import { fromUtf8 } from "../../booth/formats/bytes.js";
import { formatWeight } from "../../booth/formats/definition.js";
import { readSample } from "../../booth/formats/numbers.js";
import { isCumulative, isMotion, maxScoreOf, votesToSpread } from "../../booth/formats/questions.js";
import { make, verbatim } from "../../booth/ui/dom.js";
import { threshold } from "../../booth/formats/trustees.js";
import { hint, more } from "./components.js";
import { duration, language, plain, say } from "./i18n.js";

/** @typedef {import("../../booth/formats/definition.js").Definition} Definition */

/** @param {Definition} definition */
function rules(definition) {
  const { classes, trustees } = definition;
  const count = classes.reduce((sum, { holders }) => sum + holders, 0);
  const isWeighted = classes.some(({ weight }) => weight > 1);
  const numbers = readSample((1234567.8).toLocaleString(language()));
  const share = (/** @type {number} */ weight) => (definition.weight_unit ? formatWeight(definition, weight, numbers) : weight);
  const late = definition.late_roll ? "summary.late" : "summary.no-late";
  const [first, last, complaints] = [definition.wait_board, definition.wait_last, definition.complaints].map(duration);
  return {
    period: [
      say("summary.from-to", { from: new Date(definition.opens / 1000), to: new Date(definition.ends / 1000) }),
      definition.close_by_hand && say("summary.by-hand"),
      definition.paper && say("summary.paper", { time: duration(definition.paper) }),
    ],
    voters: [
      definition.groups.length > 0 ? say("summary.count", { count, groups: definition.groups }) : say("summary.named", { count }),
      ...(isWeighted ? classes.map(({ holders, weight }) => say("summary.weight", { holders, weight: share(weight) })) : []),
      definition.codes ? say("summary.latecomers", { count: definition.latecomers ?? 0 }) : say(late, { count: definition.reissues }),
      definition.officers_see_voters && say("summary.officers-see"),
      definition.audience && say("summary.members-only"),
    ],
    trustees: [
      verbatim("bdi", trustees.map(({ name }) => name).join(", ")),
      say(threshold(definition) ? "summary.rebuild" : "summary.no-rebuild", { count: threshold(definition) }),
      say("summary.secrecy", { count: Math.floor(trustees.length / 2) + 1 }),
    ],
    waits: [say("summary.waits-are", { first, last, complaints }), definition.version >= 6 && definition.questions.some((question) => question.write_ins) && say("summary.review-restarts")],
    small: [
      say(definition.small === "withhold" ? "summary.withheld" : "summary.opened", { count: definition.min_cast }),
    ],
    servers: [verbatim("bdi", definition.nodes.map(({ name }) => name).join(", "))],
  };
}

/** Return a method's name in words. A later version keeps its number. @param {string} method */
function methodName(method) {
  const [name, version = "1"] = method.split("/");
  const words = plain(`method.${name}`) ?? name;
  return version === "1" ? words : `${words} (${version})`;
}

/**
 * Return a choice as voters read it: a motion's usual ones are translated.
 *
 * @param {import("../../booth/formats/questions.js").Question} question
 * @param {string} choice
 */
function choiceName(question, choice) {
  return isMotion(question) ? (plain(`choice.${choice}`) ?? choice) : choice;
}

/** @param {import("../../booth/formats/questions.js").Question} question */
function questionCard(question) {
  const { text, choices, max_yes, method, seats = 1 } = question;
  return make(
    "section",
    { class: "card asked" },
    verbatim("h3", text),
    make("ul", {}, choices.map((choice) => verbatim("li", choiceName(question, choice)))),
    hint("summary.method", { method: methodName(method), seats }),
    isCumulative(question) && hint("summary.votes", { votes: votesToSpread(question), best: maxScoreOf(question) }),
    question.write_ins && hint("summary.write-ins"),
    max_yes && hint("summary.max-yes", { most: max_yes }),
  );
}

/** @param {Definition} definition */
export const summary = (definition) => [
  make("h2", {}, say("summary")),
  ...definition.questions.map(questionCard),
  make(
    "dl",
    { class: "card facts" },
    Object.entries(rules(definition)).flatMap(([key, lines]) => [
      make("dt", {}, say(`summary.${key}`)),
      ...lines.filter(Boolean).map((line) => make("dd", {}, line)),
    ]),
  ),
  more("summary.all", verbatim("pre", JSON.stringify(JSON.parse(fromUtf8(definition.written)), null, 1))),
];
