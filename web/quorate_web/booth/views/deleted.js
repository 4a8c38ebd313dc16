// @ts-check
/** The page of an election whose ballots the servers have deleted. */

import { readLink } from "../api/election.js";
import { buttonRow, paragraph, title } from "../ui/components.js";
import { make, verbatim } from "../ui/dom.js";
import { localized } from "../ui/i18n.js";
import { showFinalStep } from "../ui/navigation.js";

/** @param {string} [name] the election's @param {string} [heading] if that is not its name */
export function showDeleted(name, heading = name) {
  showFinalStep(
    title("deleted.title"),
    heading && verbatim("p", heading, { class: "lead" }),
    paragraph("deleted.why"),
    paragraph("deleted.record"),
    name && buttonRow(make("a", { class: "button", href: readLink(`/result?${new URLSearchParams({ name })}`) }, localized("watch.result"))),
  );
}
