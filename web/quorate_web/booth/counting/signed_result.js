// @ts-check
/** Reading a result that cannot be counted again, as `quorate_counting.result.Result.from_json` does. */

import { CodedError } from "../errors.js";
import { equal } from "../formats/bytes.js";
import { toJson } from "../formats/canonical_json.js";
import { flag, integer, list, matching, object, oneOf, text } from "../formats/schema.js";
import { canonicalResult, emptyResult, UNITS } from "./count.js";
import { winnersOf } from "./margins.js";
import { sum } from "./seats.js";

/** @typedef {import("../formats/questions.js").Question} Question */

const MAX_DIGITS = 100;
const word = text(64);
const digits = matching(/^\d+(\.\d+)?$/, MAX_DIGITS);
const decision = oneOf("adopted", "rejected", "no-quorum", "tied", "elected", "run-off", "vacant");

/** Reads an amount. One with decimals is read in its method's units. @type {import("../formats/schema.js").Schema<bigint>} */
const amount = (value, where) =>
  BigInt(typeof value === "string" ? digits(value, where).replace(".", "") : integer()(value, where));

/** Return the schema of a result that has so many choices. @param {Question} question @param {number} choiceCount */
function resultSchema(question, choiceCount) {
  const choice = integer(0, choiceCount - 1);
  const choices = list(choice);
  const amounts = list(amount, choiceCount, choiceCount);
  const attendance = object({ entitled: amount, needed: amount, voted: amount });
  const round = object(
    { step: word, votes: amounts },
    { cut: amount, elected: choices, keep: amounts, lost: amount, of: choice, quota: amount },
  );
  const tie = object(
    { among: choices, by: word, chosen: choices, step: word },
    { earlier: integer(1), round: integer(1) },
  );
  return object(
    { blank: amount, id: oneOf(question.id) },
    {
      base: amount,
      counts: amounts,
      decision,
      dropped: choices,
      elected: choices,
      grades: list(list(amount), choiceCount, choiceCount),
      heads: object({ base: amount, blank: amount, counts: amounts, needed: amount, void: amount }),
      needed: amount,
      needed_by_choice: amounts,
      order: list(choices),
      pairs: list(amounts, choiceCount, choiceCount),
      quorum: object({ met: flag }, { heads: attendance, weight: attendance }),
      quota: amount,
      rounds: list(round),
      runoff: choices,
      seats: list(integer()),
      ties: list(tie),
      valid: amount,
      void: amount,
      withdrawn: choices,
      write_ins: object({ answers: amount, votes: amount }, { moved: amounts, names: list(text(1 << 20)) }),
    },
  );
}

/**
 * Return whether a value is a result of a question, in its canonical form. Its totals may be false.
 *
 * @param {Question} question
 * @param {any} written
 * @param {boolean} [isReviewed] it is from a review of write-ins, and not from the outcome
 */
export function isResult(question, written, isReviewed = false) {
  const choiceCount = question.choices.length + (written?.write_ins?.names?.length ?? 0);
  let fields;
  try {
    fields = resultSchema(question, choiceCount)(written, "result");
  } catch (error) {
    if (error instanceof CodedError) return false;
    throw error;
  }
  const { counts = [], heads, quorum, quota = 0n, rounds = [], write_ins: writeIns } = fields;
  const attendances = [quorum?.heads, quorum?.weight].flatMap((attendance) => attendance ?? []);
  if (quorum && quorum.met !== attendances.every(({ needed, voted }) => voted >= needed)) return false;
  if (Boolean(heads) !== Boolean(question.heads_majority)) return false;
  if (Boolean(writeIns?.moved) !== isReviewed || Boolean(writeIns?.names) !== isReviewed) return false;

  const result = {
    ...emptyResult(0),
    valid: sum(counts),
    ...fields,
    elected: winnersOf(question, fields),
    quota: quota * (UNITS[question.method] ?? 1n),
    rounds: rounds.map((round) => ({ of: -1, quota: 0n, ...round })),
    seats: undefined, // they follow from `elected`
  };
  // Writing it again shows up a field in another form, and one that contradicts the others.
  return equal(toJson(canonicalResult(question, /** @type {any} */ (result))), toJson(written));
}
