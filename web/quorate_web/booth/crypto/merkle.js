// @ts-check
/**
 * Merkle trees (RFC 9162, section 2.1): one hash that stands for a list of entries.
 *
 * A leaf is H(00 | entry), a node H(01 | left | right). WebCrypto hashes asynchronously, so the
 * hashes are requested in batches, with a progress report after each.
 */

import { concat } from "../formats/bytes.js";
import { digest } from "./encoding.js";

const BATCH_SIZE = 2048;
const LEAF = Uint8Array.of(0);
const NODE = Uint8Array.of(1);

/** @param {Uint8Array} entry */
export const merkleLeaf = (entry) => digest(concat(LEAF, entry));

/**
 * Return the root over some entries.
 *
 * @param {Uint8Array[]} entries
 * @param {(hashed: number) => void} [progress] receives, repeatedly, how many entries were hashed
 *   since the last time; their sum is the number of entries
 */
export async function merkleRoot(entries, progress = () => {}) {
  return rootOfLeaves(await hashed(entries.length, (at) => concat(LEAF, entries[at]), progress));
}

/**
 * Return the root over the entries with these leaves. An inner node can pose as a leaf here, so the
 * caller must also compare the number of leaves.
 *
 * @param {Uint8Array[]} leaves
 */
export async function rootOfLeaves(leaves) {
  if (!leaves.length) return digest(new Uint8Array(0));
  let level = leaves;
  while (level.length > 1) {
    const below = level;
    const pairs = below.length >> 1;
    level = await hashed(pairs, (at) => concat(NODE, below[2 * at], below[2 * at + 1]));
    // The last node of an odd level has no sibling.
    if (below.length & 1) level.push(below[below.length - 1]);
  }
  return level[0];
}

/**
 * Return the root that a path leads to (section 2.1.3.2); null if it leads nowhere.
 *
 * @param {Uint8Array} entry the one that should be there
 * @param {number} index its place, from 0
 * @param {number} size how many entries the tree has
 * @param {Uint8Array[]} path from the leaf up
 */
export async function rootByPath(entry, index, size, path) {
  if (index < 0 || index >= size) return null;
  let place = index;
  let last = size - 1;
  let reached = await merkleLeaf(entry);
  for (const sibling of path) {
    if (last === 0) return null;
    if (place % 2 || place === last) {
      reached = await digest(concat(NODE, sibling, reached));
      while (place && place % 2 === 0) [place, last] = [place / 2, Math.floor(last / 2)];
    } else {
      reached = await digest(concat(NODE, reached, sibling));
    }
    [place, last] = [Math.floor(place / 2), Math.floor(last / 2)];
  }
  return last === 0 ? reached : null;
}

/**
 * @param {number} count
 * @param {(at: number) => Uint8Array} bytesOf
 * @param {(hashed: number) => void} [progress]
 */
async function hashed(count, bytesOf, progress = () => {}) {
  /** @type {Uint8Array[]} */
  const hashes = [];
  for (let from = 0; from < count; from += BATCH_SIZE) {
    const length = Math.min(BATCH_SIZE, count - from);
    const some = Array.from({ length }, (_, at) => digest(bytesOf(from + at)));
    hashes.push(...(await Promise.all(some)));
    progress(length);
  }
  return hashes;
}
