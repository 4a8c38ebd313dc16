// @ts-check
/**
 * Loads TweetNaCl.js, for browsers whose WebCrypto refuses Ed25519 or X25519.
 *
 * The library is a dependency: `dependencies.json` pins it, and a web server may lack it.
 */

const LIBRARY_URL = new URL("../vendor/nacl-fast.js", import.meta.url);

/**
 * The library has not arrived. This is no `CodedError`, because readers take those for invalid
 * data, and would blame its signer.
 */
export class LibraryMissing extends Error {}

/** @type {() => Promise<unknown>} */
let runLibrary = importLibrary;
/** @type {Promise<typeof nacl> | null} */
let loading = null;
let imports = 0;

/** Return the library, or throw LibraryMissing. After a failure, the next call tries again. */
export function loadTweetNaCl() {
  loading ??= load().catch((cause) => {
    loading = null;
    throw new LibraryMissing("TweetNaCl.js could not be loaded", { cause });
  });
  return loading;
}

/**
 * Replace the function that fetches and runs the library, for a page that cannot import it.
 *
 * @param {() => Promise<unknown>} loader
 */
export function setLibraryLoader(loader) {
  runLibrary = loader;
}

async function load() {
  await runLibrary();
  if (!globalThis.nacl) throw new Error("the script did not run");
  return globalThis.nacl;
}

function importLibrary() {
  // Browsers remember a failed import by its address, so each try gets a fragment of its own.
  imports += 1;
  return import(`${LIBRARY_URL}#${imports}`);
}
