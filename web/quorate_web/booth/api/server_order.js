// @ts-check
/**
 * The order in which pages try the web servers. A page cannot see which machine is behind a shared
 * name, so the next address in its list may be the same dead machine.
 */

import { SLOW_MS } from "./back_off.js";

/**
 * Ask servers at once, and return the first that answers, or else the first in the list.
 *
 * @param {string[]} servers
 * @returns {Promise<string>}
 */
export async function quickest(servers) {
  if (servers.length < 2) return servers[0];
  const abort = new AbortController();
  setTimeout(() => abort.abort(), SLOW_MS);
  const ask = (/** @type {string} */ server) =>
    fetch(`${server}/ready`, { cache: "no-store", credentials: "omit", signal: abort.signal });
  return new Promise((resolve) => {
    const asked = servers.map((server) => ask(server).then(() => resolve(server), () => {}));
    Promise.all(asked).then(() => resolve(servers[0]));
  });
}

/**
 * Yield the first server, and then each time the quickest of the rest.
 *
 * @param {string[]} servers
 */
export const inTurn = async function* (servers) {
  let rest = servers;
  for (let server = servers[0]; server; server = await quickest(rest)) {
    rest = rest.filter((other) => other !== server);
    yield { server, isLast: !rest.length };
  }
};
