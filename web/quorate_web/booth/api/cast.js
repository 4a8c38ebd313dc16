// @ts-check
/**
 * Sending a ballot until a majority of the nodes has signed for it.
 *
 * Every retry, through any web server, sends the same bytes, so the ballot counts once.
 */

import { toBase64 } from "../formats/bytes.js";
import { readTokenOf } from "../voter/read_token.js";
import { backOff } from "./back_off.js";
import { postForm, Unavailable, withFailover } from "./http.js";

/** @typedef {import("../voter/quorum.js").Quorum} Quorum */

const ROUNDS = 3;

/**
 * Try the web servers in turn, and return why the last one failed, if any did.
 *
 * @param {Quorum} quorum
 */
export async function sendBallot(quorum) {
  /** @type {unknown} */
  let failure = null;
  const send = async (/** @type {string} */ server) => {
    await relay(quorum, server).catch((error) => (failure = error));
    // A web server may lie about all nodes, so after a refusal the next one is asked.
    if (!quorum.result?.isCast) throw new Unavailable(0);
  };
  for (let round = 0; round < ROUNDS && !quorum.isOver; round++) {
    if (round) await backOff(round);
    await withFailover(send).catch(() => {}); // the quorum has the outcome
  }
  return failure;
}

/**
 * @param {Quorum} quorum
 * @param {string} server
 */
async function relay(quorum, server) {
  const { definition, number, key, cast, signature } = quorum.ballot;
  const fields = {
    election: toBase64(definition.e),
    number: String(number),
    key: toBase64(key),
    ballot: toBase64(cast),
    signature: toBase64(signature),
  };
  const { answers } = await postForm(server, "/sealed/cast", fields, readTokenOf(fields.election));
  for (const { node, ...answer } of answers) await quorum.add(node, answer);
}
