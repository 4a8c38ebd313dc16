// @ts-check
/** Running many WebCrypto calls side by side, without queueing all of them at once. */

const BATCH_SIZE = 256;

/**
 * @template T, R
 * @param {T[]} items
 * @param {(item: T, index: number) => Promise<R>} run
 * @param {(part: number) => void} [progress]
 * @returns {Promise<R[]>}
 */
export async function mapInBatches(items, run, progress = () => {}) {
  const results = [];
  for (let from = 0; from < items.length; from += BATCH_SIZE) {
    progress(from / items.length);
    const batch = items.slice(from, from + BATCH_SIZE).map((item, at) => run(item, from + at));
    results.push(...(await Promise.all(batch)));
  }
  return results;
}
