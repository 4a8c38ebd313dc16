// @ts-check
/** The page around a step: its header, the stages, the notice and the footer. */

import { make, verbatim } from "../../booth/ui/dom.js";
import { hint, more, paragraph } from "./components.js";
import { language, LANGUAGES, plain, say } from "./i18n.js";
import { VIEWS } from "./views.js";

const FILE_NAME = "quorate-trustee.html";

/** @param {string} id */
const part = (id) => /** @type {HTMLElement} */ (document.getElementById(id));

export const isSavedFile = () => location.protocol === "file:";

/**
 * @param {import("../steps/trustee.js").Step} step
 * @param {import("./views.js").Controls} controls
 * @param {(language: string) => void} chooseLanguage
 */
export function showStep({ view, facts = {}, title, name }, controls, chooseLanguage) {
  const stage = Object.keys(VIEWS).find((each) => view in VIEWS[each]) ?? "";
  const stages = Object.keys(VIEWS)
    .filter(Boolean)
    .map((each) => make("li", { "aria-current": each === stage && "step" }, say(`stage.${each}`)));
  part("banner").replaceChildren(name ? say("banner.name", { name }) : say("banner"));
  part("step").replaceChildren(
    make(
      "div",
      {},
      stage && make("ol", { class: "steps" }, stages),
      title && verbatim("p", title, { class: "election" }),
      VIEWS[stage][view](facts, controls),
    ),
  );
  part("footer").replaceChildren(...footer(chooseLanguage));
  const heading = /** @type {HTMLElement} */ (document.querySelector("h1"));
  document.title = `${heading.textContent} · ${plain("banner")}`;
  heading.focus();
}

/** @param {(language: string) => void} chooseLanguage */
function footer(chooseLanguage) {
  const languages = Object.entries(LANGUAGES).map(([lang, name]) => {
    const onclick = () => chooseLanguage(lang);
    return make("button", { type: "button", lang, onclick, "aria-current": lang === language() && "true" }, name);
  });
  const download = make("a", { href: FILE_NAME, download: FILE_NAME }, say("trust.download"));
  return [
    isSavedFile() ? hint("trust.saved") : more("trust", paragraph("trust.text"), download),
    make("div", { class: "languages" }, languages),
  ];
}

/** Show why an action failed, or nothing. @param {{code: string, details: any} | null} refusal */
export function showNotice(refusal) {
  const text = refusal && say(`refused.${refusal.code}`, refusal.details);
  part("notice").replaceChildren(...(text ? [make("p", { class: "problem" }, text)] : []));
  if (text) part("notice").scrollIntoView({ block: "nearest" });
}

/** Disable the step's buttons while the page works. @param {boolean} isBusy */
export function showBusy(isBusy) {
  for (const button of part("step").querySelectorAll("button")) button.disabled = isBusy;
  part("busy").replaceChildren(...(isBusy ? [say("busy"), make("progress", { "aria-hidden": "true" })] : []));
}
