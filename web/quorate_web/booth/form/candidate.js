// @ts-check
/** A choice on the ballot: its name, photo, statement and link. */

import { photoUrl } from "../api/attachments.js";
import { make, verbatim } from "../ui/dom.js";
import { _, live, withName } from "../ui/i18n.js";
import { externalLink, prose } from "../ui/markdown.js";
import { choiceName } from "./rules.js";

/**
 * Return a choice's `label`, and its folded details, if any, to put below the controls.
 *
 * @param {import("../formats/questions.js").Question} question
 * @param {number} choice
 * @param {import("../api/attachments.js").Files} files
 */
export function candidate(question, choice, files) {
  const name = () => choiceName(question, choice);
  /** @type {Node[]} */
  const label = [verbatim("span", live(name))];
  const details = question.details?.get(question.choices[choice]);
  if (!details) return { label, about: null };
  const summary = make("summary", {}, withName((values) => _("About %(name)s", values), name));
  const about = make("details", { class: "about" }, summary);
  if (details.photo) {
    const images = ["photo", "portrait"].map((kind) => make("img", { class: kind, alt: "" }));
    label.unshift(images[0]);
    about.append(images[1]);
    files.get(details.photo)?.then((bytes) => {
      const url = bytes && photoUrl(bytes);
      for (const image of images) url ? (image.src = url) : image.remove();
    });
  }
  if (details.statement) about.append(prose(details.statement));
  if (details.statement_file) {
    const place = about.appendChild(make("p", { class: "hint" }, live(() => _("One moment …"))));
    files.get(details.statement_file)?.then((bytes) => {
      if (bytes) place.replaceWith(prose(new TextDecoder().decode(bytes)));
      else place.replaceChildren(live(() => _("The statement could not be loaded. You can vote without it.")));
    });
  }
  if (details.link) {
    const link = Object.assign(externalLink(details.link), { dir: "ltr", translate: false });
    link.append(details.link);
    about.append(make("p", {}, link));
  }
  return { label, about };
}
