// @ts-check
/**
 * Sending a ballot until a majority of the nodes has signed for it.
 *
 * Every retry, through any web server, sends the same bytes, so the ballot counts once.
 */

import { Unavailable, postForm, serverOrigins } from "../api/http.js";
import { toBase64 } from "../formats/bytes.js";
import { button, buttonRow, paragraph, title } from "../ui/components.js";
import { saveBallot } from "../ui/downloads.js";
import { showFinalStep, warnOnLeave } from "../ui/navigation.js";
import { OUTCOMES, Quorum } from "../voter/quorum.js";
import { showStatus } from "./status.js";

/** @typedef {import("../voter/ballot_store.js").BallotStore} BallotStore */

const ROUNDS = 3;

/** For each refusal, the keys of its heading and its paragraphs. @type {Record<number, string[]>} */
const REFUSALS = {
  [OUTCOMES.ALREADY_CAST]: ["cast.other", "cast.other-why", "cast.other-do"],
  [OUTCOMES.ELECTION_ANNULLED]: ["cast.annulled", "cast.because"],
  [OUTCOMES.ELECTION_CLOSED]: ["cast.closed", "cast.late"],
  [OUTCOMES.ELECTION_NOT_OPEN]: ["wait.title", "cast.not-counted"],
  [OUTCOMES.GROUP_NOT_ALLOWED]: ["election-not-yours", "cast.not-counted"],
  [OUTCOMES.KEY_REPLACED]: ["cast.replaced", "cast.replaced-do"],
  [OUTCOMES.NUMBER_UNKNOWN]: ["cast.replaced", "cast.replaced-do"],
};

/**
 * Store a ballot, send it, and show the outcome.
 *
 * @param {import("../voter/ballot_file.js").Ballot} ballot
 * @param {BallotStore} [wantedStore] none on a shared device
 */
export async function castBallot(ballot, wantedStore) {
  const store = (await wantedStore?.save(ballot)) ? wantedStore : undefined;
  warnOnLeave(!store);
  const quorum = new Quorum(ballot);
  const failure = await send(quorum);
  if (quorum.result?.outcome === OUTCOMES.ALREADY_CAST) store?.remove();
  else await store?.save(quorum.ballot);
  if (quorum.isOver) warnOnLeave(false);
  showOutcome(quorum, failure, store);
}

/**
 * Try the web servers in turn, and return why the last one failed, if any did.
 *
 * @param {Quorum} quorum
 */
async function send(quorum) {
  let failure = null;
  for (let round = 0; round < ROUNDS && !quorum.isOver; round++) {
    // A web server may lie about all nodes, so after a refusal the next one is asked.
    for (const server of serverOrigins()) {
      try {
        await relay(quorum, server);
      } catch (error) {
        failure = error;
      }
      if (quorum.result?.isCast) break;
    }
  }
  return failure;
}

/**
 * @param {Quorum} quorum
 * @param {string} server
 */
async function relay(quorum, server) {
  const { definition, number, key, cast, signature } = quorum.ballot;
  const { answers } = await postForm(server, "/sealed/cast", {
    election: toBase64(definition.e),
    number: String(number),
    key: toBase64(key),
    ballot: toBase64(cast),
    signature: toBase64(signature),
  });
  for (const { node, ...answer } of answers) await quorum.add(node, answer);
}

/**
 * @param {Quorum} quorum
 * @param {unknown} failure
 * @param {BallotStore} [store]
 */
function showOutcome({ ballot, result, doubt }, failure, store) {
  const subject = { definition: ballot.definition, ballot, number: ballot.number, store };
  if (result?.isCast) {
    showStatus(subject, { isFresh: true });
    return;
  }
  const buttons = buttonRow(
    result?.outcome === OUTCOMES.ELECTION_CLOSED
      ? button("cast.look", () => showStatus(subject))
      : button("cast.again", () => castBallot(ballot, store)),
    !store && button("done.save", () => saveBallot(ballot), "plain"),
  );
  const later = paragraph(store ? "cast.later" : "cast.later-file");
  if (result?.outcome === OUTCOMES.ACCEPTED) {
    const signed = paragraph("cast.signed", { signed: result.signed, majority: ballot.definition.majority });
    showFinalStep(title("cast.unfinished"), signed, paragraph("cast.go-on"), buttons, later);
  } else if (result) {
    const [heading, ...keys] = REFUSALS[result.outcome] ?? ["cast.refused", "cast.not-counted"];
    const paragraphs = keys.map((key) => paragraph(key, { reason: result.annulledBecause }));
    showFinalStep(title(heading), paragraphs, result.outcome !== OUTCOMES.ALREADY_CAST && buttons);
  } else {
    const isRateLimited = failure instanceof Unavailable && failure.status === 429;
    showFinalStep(
      title("cast.unknown"),
      doubt && paragraph(`error.${doubt.code}`, doubt.details),
      paragraph(isRateLimited ? "often" : "cast.try-again"),
      buttons,
      later,
    );
  }
}
