// @ts-check
/**
 * Fetches TweetNaCl.js from the trustee's site, which the page does not trust.
 *
 * The page names the library's hash. The browser refuses other bytes twice: when it fetches them,
 * and by the page's Content Security Policy.
 */

const TIMEOUT_MS = 30_000;

/** @param {string} site */
export async function runLibraryFrom(site) {
  const pin = /** @type {HTMLMetaElement} */ (document.querySelector("meta[name=tweetnacl]"));
  const response = await fetch(`${site}/booth/vendor/nacl-fast.js`, {
    integrity: pin.content,
    credentials: "omit",
    signal: AbortSignal.timeout(TIMEOUT_MS),
  });
  const source = await response.text();

  // An inline script, because Firefox before 135 matches the policy's hashes with no other kind.
  const types = /** @type {any} */ (globalThis).trustedTypes;
  const policy = types?.createPolicy("tweetnacl", { createScript: () => source });
  const script = document.createElement("script");
  script.text = policy?.createScript("") ?? source;
  document.head.append(script);
}
