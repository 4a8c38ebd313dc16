// @ts-check
/**
 * Comparing the outcomes and charts of a page with the result that the browser has counted.
 *
 * The web server draws them, with `result_macros.html`, so that they need no script. This reads
 * them back: each outcome's district, question, word and winners, and each row's name, figure, mark
 * and bar.
 */

import { winnersOf } from "../counting/margins.js";
import { withNewNames } from "../counting/write_ins.js";
import { choiceName, gradeName } from "../form/rules.js";
import { readNumber } from "../formats/numbers.js";
import { isMotion } from "../formats/questions.js";
import { _, numberFormat } from "../ui/i18n.js";

/** @typedef {import("../formats/questions.js").Question} Question */
/** @typedef {import("../counting/margins.js").Result} Result */
/** An amount, and the length of its bar in percent of the chart's width. @typedef {{amount: number, length: number}} Bar */

const FIGURE_TOLERANCE = 0.011; // transferred votes are cut to two decimals
const LENGTH_TOLERANCE = 1;
const MOTION_SEGMENTS = ["rect.yes", "rect.no", "rect.abstain"];

/**
 * Return whether a page shows these results.
 *
 * @param {ParentNode} page
 * @param {{title: string, groups: string[], questions: Question[], classes: {weight: number}[], weight_unit?: string}} definition
 * @param {Result[]} results
 */
export function showsResults(page, { title, groups, questions, classes, weight_unit: unit = "" }, results) {
  const hasDecimalShares = unit.startsWith("0.") && classes.some(({ weight }) => weight > 1);
  const listed = page.querySelectorAll(".outcome-list > li");
  if (listed.length > 0 && listed.length !== questions.length) return false;
  const districts = [...page.querySelectorAll(".outcome-list .district-tag")];
  if (!districts.every((district) => isOwnDistrict(district, title, groups))) return false;
  return questions.every((defined, index) => {
    const result = results[index];
    const question = withNewNames(defined, result);
    const find = (/** @type {string} */ selector) => [...page.querySelectorAll(`[data-question="${index}"] ${selector}`)];
    const headlines = find(".headline");
    const charts = find(".chart");
    const weightsPerShare = hasDecimalShares && question.weighted !== false ? Math.round(1 / Number(unit)) : 1;
    if (!headlines.length || !charts.length) return false;
    if (!find(".office").every((heading) => plain(heading.textContent) === plain(question.text))) return false;
    if (!headlines.every((headline) => isTrueHeadline(headline, question, result))) return false;
    return charts.every((chart) => isTrueChart(chart, question, result, weightsPerShare));
  });
}

/** Return whether a label is that of this part of a set; see `parts.py`. @param {Element} label @param {string} title @param {string[]} groups */
function isOwnDistrict(label, title, groups) {
  const shown = plain(label.textContent);
  return plain(title).endsWith(`(${shown})`) || shown === plain(groups.join(","));
}

/** @param {Element} headline @param {Question} question @param {Result} result */
function isTrueHeadline(headline, question, result) {
  const word = headline.querySelector(".outcome")?.textContent?.trim();
  // The count knows neither the chair's casting vote, nor whether unopened ballots leave it undecided.
  const mayBe = (/** @type {string} */ decision) => [decision, "tied"].includes(result.decision);
  if ((word === _("Adopted") || (isMotion(question) && headline.matches(".check"))) && !mayBe("adopted")) return false;
  if ((word === _("Rejected") || headline.matches(".cross")) && !mayBe("rejected")) return false;

  const names = [...headline.querySelectorAll(".winners li")];
  if (!names.length && headline.matches(".warning")) return true;
  const hasNoWinner = isMotion(question) || result.decision === "rejected";
  const winners = hasNoWinner ? [] : [...new Set(winnersOf(question, result))];
  return names.length === winners.length && winners.every((winner, place) => isNamed(names[place], choiceName(question, winner)));
}

/** @param {Element} chart @param {Question} question @param {Result} result @param {number} weightsPerShare */
function isTrueChart(chart, question, result, weightsPerShare) {
  const source = chart.getAttribute("data-source") ?? "";
  const rows = [...chart.querySelectorAll("[data-choice]")];
  const choices = rows.map((row) => Number(row.getAttribute("data-choice")));
  // Only a round leaves out choices: those that are out of the count.
  if (source !== "round" && new Set(choices).size !== question.choices.length) return false;

  /** @type {Bar[]} */
  const bars = [];
  for (const [place, row] of rows.entries()) {
    const choice = choices[place];
    const figure = row.querySelector(".amount");
    if (!figure || !isNamed(row, choiceName(question, choice))) return false;
    const round = result.rounds?.[row.getAttribute("data-round") ?? ""];
    const winners = source === "round" ? round?.elected : winnersOf(question, result); // a round may elect "None of the above"
    if (row.matches(".winner") && !winners?.includes(choice)) return false;
    if (result.withdrawn?.includes(choice) && !figure.textContent) continue;

    if (source === "grades") {
      if (!showsGrades(row, figure, question, result.grades[choice].map(Number))) return false;
      continue;
    }
    const amount = round ? Number(round.votes[choice]) : totalOf(source, question, result, choice);
    const shown = numberIn(figure) * (["heads", "wins"].includes(source) ? 1 : weightsPerShare);
    if (!(Math.abs(shown - amount) <= FIGURE_TOLERANCE + amount * Number.EPSILON * 8)) return false;

    const segments = isMotion(question) ? chart.querySelectorAll(`.plot ${MOTION_SEGMENTS[choice]}`) : row.querySelectorAll("rect:is(.votes, .gained, .against)");
    const isOutsideBar = isMotion(question) && MOTION_SEGMENTS[choice] === "rect.abstain" && !segments.length;
    if (!isOutsideBar) bars.push({ amount, length: sum([...segments].map(widthOf)) });
  }

  const needed = (source === "heads" ? result.heads : result).needed;
  for (const line of needed ? chart.querySelectorAll(".plot line.needed") : []) {
    bars.push({ amount: Number(needed), length: parseFloat(line.getAttribute("x1") ?? "") });
  }
  return areToScale(bars);
}

/**
 * Return a choice's total of some kind, or NaN if the result has none. See `Chart.source` in `charts.py`.
 *
 * @param {string} source
 * @param {Question} question
 * @param {Result} result
 * @param {number} choice
 */
function totalOf(source, question, result, choice) {
  if (source === "counts") return Number(result.counts?.[choice] ?? 0);
  if (source === "heads") return Number(result.heads?.counts[choice]);
  if (source !== "wins") return NaN;
  const beats = (/** @type {number} */ rival) => Number(result.pairs?.[choice][rival]) > Number(result.pairs?.[rival][choice]);
  return [...question.choices.keys()].filter(beats).length;
}

/** @param {Element} row @param {Element} figure @param {Question} question @param {number[]} votes for each grade, from the worst */
function showsGrades(row, figure, question, votes) {
  const total = sum(votes);
  const middleGrade = votes.findIndex((_votes, grade) => sum(votes.slice(0, grade + 1)) * 2 >= total);
  const given = votes.filter(Boolean).reverse();
  const lengths = [...row.querySelectorAll("rect.grade")].map(widthOf);
  const bars = given.map((amount, place) => ({ amount, length: lengths[place] }));
  return isNamed(figure, gradeName(question, middleGrade)) && areToScale(bars);
}

/** Return whether the lengths are proportional to the amounts. @param {Bar[]} bars */
function areToScale(bars) {
  const largest = bars.reduce((best, bar) => (bar.amount > best.amount ? bar : best), { amount: 0, length: 0 });
  const scale = largest.amount && largest.length / largest.amount;
  return bars.every(({ amount, length }) => Math.abs(length - amount * scale) <= LENGTH_TOLERANCE);
}

/** Return a text without spaces and hidden characters, which the server writes as escapes such as \u202e. @param {string | null} text */
const plain = (text) => (text ?? "").replace(/\\(x[0-9a-f]{2}|u[0-9a-f]{4}|U[0-9a-f]{8})|[\p{Cc}\p{Cf}\p{Z}]/gu, "");

/** Return whether an element begins with this name. @param {Element} element @param {string} name */
function isNamed(element, name = "") {
  const shown = element.querySelector("bdi")?.textContent;
  return typeof shown === "string" && plain(shown) === plain(name);
}

/** Return the first number in an element, such as 1250.5 for "1,250.50" and 85 for "85/1000". @param {Element} element */
function numberIn(element) {
  return parseFloat(readNumber(element.textContent ?? "", numberFormat()));
}

/** @param {Element} segment */
const widthOf = (segment) => parseFloat(segment.getAttribute("width") ?? "");

/** @param {number[]} numbers */
const sum = (numbers) => numbers.reduce((total, number) => total + number, 0);
