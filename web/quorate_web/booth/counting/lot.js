// @ts-check
/** The last tie-break, as `quorate_counting.tie_break` specifies it. */

import { digest, tag, text, u32, u64 } from "../crypto/encoding.js";
import { compare, concat, utf8 } from "../formats/bytes.js";
import { kindOf } from "../formats/questions.js";
import { splitAnswer } from "../formats/written_names.js";

const EQUAL_RANK = 255;
const WRITTEN_NAME = 255;
/** Stands for the answer to a question that a paper ballot has spoilt. */
export const SPOILT = 0;

/**
 * Return each choice's place in the lot; the lowest wins.
 *
 * @param {import("../formats/questions.js").Question} question
 * @param {import("./count.js").Profile} profile
 * @param {Uint8Array} seed
 * @param {number[]} [numbers] ascending: the number under which each choice takes part
 */
export async function drawLot(question, profile, seed, numbers = [...question.choices.keys()]) {
  const choices = [...numbers.keys()];
  if (question.ties === "ballot-order") return choices;
  if (question.ties === "reverse-ballot-order") return choices.reverse();
  const rows = profile.map(({ answer, weight }) => ({ packed: pack(question, answer), weight }));
  rows.sort((a, b) => compare(a.packed, b.packed));
  const parts = rows.map(({ packed, weight }) => concat(u32(packed.length), packed, u64(weight >> 64n), u64(weight)));
  const profileHash = await digest(new Uint8Array(await new Blob(parts).arrayBuffer())); // too many for arguments
  const prefix = concat(tag("lot"), u32(seed.length), seed, profileHash, text(question.id));
  const tickets = await Promise.all(numbers.map((number) => digest(concat(prefix, u32(number)))));
  const drawn = [...choices].sort((a, b) => compare(tickets[a], tickets[b]));
  return choices.map((choice) => drawn.indexOf(choice));
}

/**
 * @param {import("../formats/questions.js").Question} question
 * @param {any[] | 0} answer
 */
function pack(question, answer) {
  if (answer === SPOILT) return Uint8Array.of(255, 255);
  if (kindOf(question) === "choosing") {
    const { chosen, names } = splitAnswer(answer);
    return Uint8Array.from([...chosen, ...names.flatMap((name) => [WRITTEN_NAME, ...utf8(name)])]);
  }
  if (kindOf(question) === "scoring") {
    const { chosen: scores, names, votes } = splitAnswer(answer);
    const written = names.flatMap((name, index) => [WRITTEN_NAME, votes[index], ...utf8(name)]);
    return Uint8Array.from([...scores.map((score) => score + 1), ...written]);
  }
  return Uint8Array.from(answer.flatMap(([first, ...equal]) => [first, ...equal.flatMap((each) => [EQUAL_RANK, each])]));
}
