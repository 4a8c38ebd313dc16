// Shows a represented member the instructions that they have given, for as long as the portal has them.
import { fetchInstructions } from "/looks/meeting-instructions.js";

const root = /** @type {HTMLElement} */ (document.getElementById("meeting"));
const texts = /** @type {Record<string, string>} */ (root.dataset);
let askedFor = "";

/**
 * Ask again whenever the meeting has moved on, since a vote's instructions are deleted after it.
 *
 * @param {{vote: string, state: string, debated: string}} now
 * @param {string} session
 */
export async function followOwnInstructions(now, session) {
  const section = /** @type {HTMLElement | null} */ (root.querySelector(".own-instructions"));
  const step = section ? `${now.vote} ${now.state} ${now.debated}` : "";
  if (askedFor === step) return;
  askedFor = step;
  if (!section) return;
  const byCard = await fetchInstructions({ session, own: "yes" });
  if (askedFor !== step) return;
  if (!byCard) {
    askedFor = ""; // the next event tries again
    return;
  }

  const lines = Object.values(byCard[0] ?? {}).map((given) => {
    const answer = (given.wording ? texts.instruction : texts.outdated).replace("{}", () => given.text);
    return Object.assign(document.createElement("li"), { innerText: `${given.title}\n${answer}`, dir: "auto" });
  });
  section.querySelector("ul")?.replaceChildren(...lines);
  section.hidden = !lines.length;
}
