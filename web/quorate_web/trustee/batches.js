// @ts-check
/** Running many WebCrypto calls side by side, without queueing all of them at once. */

const BATCH_SIZE = 256;

/**
 * @template T, R
 * @param {T[]} items
 * @param {(item: T, index: number) => Promise<R>} run
 * @returns {Promise<R[]>}
 */
export async function mapInBatches(items, run) {
  const results = [];
  for (let from = 0; from < items.length; from += BATCH_SIZE) {
    const batch = items.slice(from, from + BATCH_SIZE).map((item, at) => run(item, from + at));
    results.push(...(await Promise.all(batch)));
  }
  return results;
}
