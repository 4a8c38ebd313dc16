// @ts-check
/**
 * Sending a ballot until a majority of the nodes has signed for it.
 *
 * Every retry, through any web server, sends the same bytes, so the ballot counts once.
 * It can be held back for a correction until a node has accepted it.
 */

import { toBase64 } from "../formats/bytes.js";
import { OUTCOMES } from "../voter/quorum.js";
import { readTokenOf } from "../voter/read_token.js";
import { backOff } from "./back_off.js";
import { postForm, Unavailable, withFailover } from "./http.js";

/** @typedef {import("../voter/quorum.js").Quorum} Quorum */

const ROUNDS = 3;

/** Count the notices and withdrawals. @param {import("./election.js").Status} now */
export const countChanges = (now) => (now.notices ?? []).length + Object.values(now.withdrawn ?? {}).flat().length;

/** The web server has not relayed the ballot, because of a notice or a withdrawal in `now`. */
export class Outdated {
  /** @param {import("./election.js").Status} now */
  constructor(now) {
    this.now = now;
  }
}

/**
 * Try the web servers in turn, and return why the last one failed, if any did.
 *
 * @param {Quorum} quorum
 * @param {number} [seen] how many notices and withdrawals the voter has seen
 */
export async function sendBallot(quorum, seen) {
  /** @type {unknown} */
  let failure = null;
  /** @type {Outdated | undefined} */
  let outdated;
  const isAccepted = () => quorum.result?.outcome === OUTCOMES.ACCEPTED;
  const send = async (/** @type {string} */ server) => {
    const now = await relay(quorum, server, isAccepted() ? undefined : seen).catch((error) => void (failure = error));
    if (now && countChanges(now) > (seen ?? Infinity)) return void (outdated = new Outdated(now));
    // A web server may lie about all nodes, so after a refusal the next one is asked.
    if (!quorum.result?.isCast) throw new Unavailable(0);
  };
  for (let round = 0; round < ROUNDS && !quorum.isOver; round++) {
    if (round) await backOff(round);
    await withFailover(send).catch(() => {}); // the quorum has the outcome
    if (outdated && !isAccepted()) return outdated;
  }
  return failure;
}

/**
 * @param {Quorum} quorum
 * @param {string} server
 * @param {number} [seen]
 */
async function relay(quorum, server, seen) {
  const { definition, number, key, cast, signature } = quorum.ballot;
  const fields = {
    election: toBase64(definition.e),
    number: String(number),
    key: toBase64(key),
    ballot: toBase64(cast),
    signature: toBase64(signature),
    ...(seen !== undefined && { seen: String(seen) }),
  };
  const { answers, now } = await postForm(server, "/sealed/cast", fields, readTokenOf(fields.election));
  for (const { node, ...answer } of answers) await quorum.add(node, answer);
  return now;
}
