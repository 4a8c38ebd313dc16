// @ts-check
/** Waiting between the tries of a request, for the booth and the other voters' pages. */

/** After this long without an answer, a page says that it is still sending. */
export const SLOW_MS = 4000;

/** A meeting's page waits this long before it tries another server: a hall's ballots queue. */
export const HALL_MS = 8000;

/** @param {number} ms @returns {Promise<void>} */
export const pause = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

const QUEUE_POLL_MS = 1000;

/** The server that works through a hall's ballots, as its event stream says, or "". */
let busyServer = "";

/** @param {string} server */
export const setBusyServer = (server) => void (busyServer = server);

/**
 * Give a server time to answer: `ms`, and then for as long as it is busy. Another try would only
 * lengthen its queue.
 *
 * @param {string} server
 * @param {number} ms
 */
export async function pauseFor(server, ms) {
  await pause(ms);
  while (server === busyServer) await pause(QUEUE_POLL_MS);
}

/**
 * Wait before the next try. Phones wait for different times, so that they do not return at once.
 *
 * @param {number} failures
 */
export const backOff = (failures) => pause(Math.random() * Math.min(200 * 2 ** failures, 3000));
