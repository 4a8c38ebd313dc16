// The browser's half of WebAuthn, for the hosted desk. Options and answers travel as JSON, with
// base64url for bytes. Browsers before 2025 cannot convert those by themselves.

const FAILURES = { NotAllowedError: "cancelled", AbortError: "cancelled", InvalidStateError: "known", NotSupportedError: "unsupported", SecurityError: "unsupported" };
const FIRST_TIMEOUT_MS = 4000;
const TIMEOUT_MS = 20_000;

/** The desk's refusal, in the officer's language. */
export class Refusal extends Error {}

const decode = (text) => Uint8Array.from(atob(text.replace(/-/g, "+").replace(/_/g, "/")), (char) => char.charCodeAt(0));
const encode = (bytes) => btoa(String.fromCharCode(...new Uint8Array(bytes))).replace(/\+/g, "-").replace(/\//g, "_").replace(/=/g, "");
const withIds = (entries) => (entries ?? []).map((entry) => ({ ...entry, id: decode(entry.id) }));

function toJson(credential, fields) {
  const given = fields.filter((name) => credential.response[name]);
  const response = Object.fromEntries(given.map((name) => [name, encode(credential.response[name])]));
  return JSON.stringify({ id: credential.id, rawId: encode(credential.rawId), type: credential.type, response });
}

/** Post a form, and resolve with the JSON of the answer. Asking for a challenge is safe to repeat. */
export async function post(path, fields = {}) {
  const send = (ms) => fetch(path, { method: "POST", body: new URLSearchParams(fields), signal: AbortSignal.timeout(ms) });
  const response = await (path.endsWith("/options") ? send(FIRST_TIMEOUT_MS).catch(() => send(TIMEOUT_MS)) : send(TIMEOUT_MS));
  const answer = await response.json();
  if (!response.ok) throw new Refusal(answer.error);
  return answer;
}

/** Make a passkey, and resolve with the answer for the desk. */
export async function createPasskey(options) {
  const user = { ...options.user, id: decode(options.user.id) };
  const publicKey = { ...options, user, challenge: decode(options.challenge), excludeCredentials: withIds(options.excludeCredentials) };
  return toJson(await navigator.credentials.create({ publicKey }), ["clientDataJSON", "attestationObject"]);
}

/** Have a passkey answer a challenge, and resolve with the answer for the desk. */
export async function usePasskey(options) {
  const publicKey = { ...options, challenge: decode(options.challenge), allowCredentials: withIds(options.allowCredentials) };
  return toJson(await navigator.credentials.get({ publicKey }), ["clientDataJSON", "authenticatorData", "signature", "userHandle"]);
}

export async function signIn() {
  await post("/sign-in", { credential: await usePasskey(await post("/sign-in/options")) });
}

/** Run `work`, and show in the form why it has failed. Resolve with whether it has succeeded. */
export async function attempt(form, work) {
  const failure = form.querySelector(".passkey-failure");
  failure.hidden = true;
  try {
    if (!window.PublicKeyCredential) throw new DOMException("", "NotSupportedError");
    await work();
    return true;
  } catch (error) {
    failure.textContent = error instanceof Refusal ? error.message : failure.dataset[FAILURES[error.name] ?? "silent"];
    failure.hidden = false;
    return false;
  }
}

/** Run `work` instead of submitting the form, one at a time. */
export function onSubmit(form, work) {
  let isBusy = false;
  form.addEventListener("submit", async (event) => {
    event.preventDefault();
    if (isBusy) return;
    isBusy = true;
    await attempt(form, work);
    isBusy = false;
  });
}
