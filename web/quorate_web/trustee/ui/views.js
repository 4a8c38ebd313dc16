// @ts-check
/** What each step looks like. */

import { make, saveFile, verbatim } from "../../booth/ui/dom.js";
import { button, bytesOf, codeBox, field, form, heading, hint, more, paragraph, plainButton, warning } from "./components.js";
import { say } from "./i18n.js";
import { summary } from "./summary.js";

/**
 * `act` does one of the step's actions; `input` reads what it needs. `turnTo` shows another page of
 * the same step, and `page` is the one to show.
 *
 * @typedef {{act: (action: string, input?: () => unknown) => void, page: string,
 *   turnTo: (page: string) => void}} Controls
 * @typedef {(facts: any, controls: Controls) => (Node | Node[] | false)[]} View
 */

/** @param {string} key @param {string} action @param {Controls["act"]} act */
const backupForm = (key, action, act) =>
  form(
    key,
    ({ backup, password }) => act(action, async () => ({ file: await bytesOf(backup), password })),
    field("backup", "file"),
    field("password", "text"),
  );

/** @param {Controls["act"]} act */
const evidenceForm = (act) =>
  more(
    "evidence",
    paragraph("evidence.text"),
    form("evidence.button", ({ evidence }) => act("evidence", () => bytesOf(evidence)), field("evidence", "file")),
  );

/** @param {string} key @param {import("./i18n.js").Values} [values] */
const waiting = (key, values) => [heading(key, values), paragraph(`${key}.text`, values), hint("waiting")];

/** @param {string} fingerprint */
const fingerprintBox = (fingerprint) => codeBox("fingerprint", fingerprint);

/** @param {import("../../booth/audit/election.js").Corrections | null} corrections */
const correctionsNote = (corrections) =>
  corrections !== null && paragraph("open.corrections", { added: corrections.added, rekeyed: corrections.rekeyed, disputed: corrections.disputed });

/** @param {import("../../booth/audit/paper.js").PaperReport | null} paper */
const paperNote = (paper) => paper !== null && [paragraph("open.paper", paper), paper.exposed > 0 && warning("open.few-online", { count: paper.exposed })];

/** The views of each stage. @type {Record<string, Record<string, View>>} */
export const VIEWS = {
  key: {
    create: ({ trustees }, { act }) => [
      heading("create"),
      paragraph("create.text", { trustees }),
      paragraph("create.needs"),
      button("create.button", () => act("create")),
    ],
    backup: ({ password, fileName, makeFile }, { act, page, turnTo }) =>
      page === "test"
        ? [
            heading("prove"),
            paragraph("prove.text", { fileName }),
            backupForm("prove.button", "prove", act),
            plainButton("prove.back", () => turnTo("")),
          ]
        : [
            heading("backup"),
            paragraph("backup.text"),
            codeBox("field.password", password, 5),
            warning("backup.warning"),
            button("backup.button", async () => {
              saveFile(fileName, await makeFile());
              turnTo("test");
            }),
          ],
    "await-definition": () => waiting("await-definition"),
  },
  accept: {
    accept: ({ definition, isCopy }, { act }) => [
      heading("accept"),
      paragraph("accept.text"),
      summary(definition),
      make("h2", {}, say("accept.compare")),
      paragraph("accept.compare.text"),
      fingerprintBox(definition.printed),
      warning(isCopy ? "accept.copy" : "accept.warning"),
      button("accept.button", () => act("accept")),
    ],
    "accept-meeting": ({ fingerprint, isCopy, servers, tellers }, { act }) => [
      heading("accept-meeting"),
      paragraph("accept-meeting.text", { servers, tellers }),
      make("h2", {}, say("accept.compare")),
      paragraph("accept-meeting.compare"),
      codeBox("fingerprint.meeting", fingerprint),
      warning(isCopy ? "accept-meeting.copy" : "accept.warning"),
      button("accept.button", () => act("accept")),
    ],
    "await-accepts": ({ fingerprint, names }) => [
      waiting("await-accepts"),
      names.length > 0 && paragraph("await-accepts.names", { names }),
      fingerprintBox(fingerprint),
    ],
  },
  check: {
    check: ({ fingerprint }, { act }) => [
      heading("check"),
      paragraph("check.text"),
      fingerprintBox(fingerprint),
      button("check.button", () => act("check")),
    ],
    "await-announcement": ({ fingerprint }) => [waiting("await-announcement"), fingerprintBox(fingerprint)],
  },
  open: {
    "await-close": ({ ends, fingerprint, paper }) => [
      waiting("await-close", { ends: new Date(ends / 1000) }),
      Boolean(paper) && paragraph("await-close.paper", { until: new Date(ends / 1000 + paper * 1000) }),
      fingerprintBox(fingerprint),
    ],
    "await-vote": ({ fingerprint }) => [heading("await-vote"), paragraph("await-vote.text"), codeBox("fingerprint.meeting", fingerprint)],
    "await-teller": ({ name }) => [heading("await-teller", { name }), paragraph("await-vote.text")],
    "open-vote": ({ corrections, count, entitled, paper, questions }, { act }) => [
      heading("open"),
      questions.map((/** @type {string} */ text) => verbatim("h2", text)),
      paragraph("open-vote.text", { count, entitled }),
      correctionsNote(corrections),
      paperNote(paper),
      warning("open-vote.warning"),
      button("open-vote.button", () => act("open")),
    ],
    "await-turn": ({ next, hasOpened, offer, owners }, { act }) => {
      const offers = (/** @type {boolean} */ isReported) =>
        owners
          .filter((/** @type {any} */ owner) => owner.isReported === isReported)
          .flatMap((/** @type {any} */ { layer, name }) => [
            paragraph(isReported ? "stand-in.reported" : "stand-in.text", { name }),
            (isReported ? button : plainButton)("stand-in.button", () => act("standIn", () => layer), { name }),
          ]);
      const [reported, others] = [offers(true), offers(false)];
      if (reported.length) return [heading("stand-in"), reported];
      return [
        offer ? waiting("await-officer", offer) : waiting(hasOpened ? "opened" : "await-turn", { name: next }),
        others.length > 0 && more("stand-in.other", others),
      ];
    },
    object: ({ by }, { act }) => [
      heading("object"),
      paragraph("object.text", { by }),
      button("object.button", () => act("object")),
    ],
    help: ({ owner, by }, { act }) => [
      heading("help", { owner }),
      paragraph("help.text", { owner, by }),
      warning("help.warning", { owner }),
      button("help.button", () => act("help"), { owner }),
      evidenceForm(act),
    ],
    copy: ({ isSubstitute }, { act }) => [
      heading("copy"),
      paragraph("copy.text"),
      isSubstitute && paragraph("open.substitute"),
      make("h2", {}, say("copy.paper")),
      form("copy.paper.button", ({ paper }) => act("paper", () => paper), field("paper", "text")),
      make("h2", {}, say("copy.first")),
      warning("copy.first.warning"),
      plainButton("copy.first.button", () => act("first")),
    ],
    open: ({ code, corrections, count, owner, paper, isSubstitute }, { act }) => [
      heading(owner ? "open.for" : "open", { owner }),
      paragraph("open.checked", { count }),
      correctionsNote(corrections),
      paperNote(paper),
      paragraph("open.text"),
      isSubstitute && paragraph("open.substitute"),
      codeBox("field.paper", code),
      warning("open.warning"),
      button("open.button", () => act("open")),
      evidenceForm(act),
    ],
  },
  finish: {
    "await-result": () => waiting("await-result"),
    destroy: ({ isAnnulled }, { act }) => [
      heading(isAnnulled ? "destroy.annulled" : "destroy"),
      paragraph("destroy.text"),
      button("destroy.button", () => act("destroy")),
    ],
    "destroy-meeting": (_, { act }) => [heading("destroy-meeting"), paragraph("destroy.text"), button("destroy.button", () => act("destroy"))],
    "destroy-earlier": (_, { act }) => [
      heading("over"),
      paragraph("destroy.text"),
      button("destroy.button", () => act("destroy")),
    ],
    over: () => [heading("over"), paragraph("destroyed.text")],
    destroyed: () => [heading("destroyed"), paragraph("destroyed.text")],
  },
  "": {
    link: (_, { act }) => [
      heading("link"),
      paragraph("link.text"),
      form("link.button", ({ link }) => act("link", () => link), field("link", "text")),
    ],
    restore: ({ isReported, remedy }, { act }) => {
      const restore = [paragraph("restore.text"), backupForm("restore.button", "restore", act)];
      if (isReported) return [heading("reported"), paragraph("reported.text"), more("reported.found", restore)];
      const report = remedy === "rebuild" && plainButton("lost.button", () => act("report"));
      return [heading("restore"), restore, more("lost", paragraph(`lost.${remedy}`), report)];
    },
    refused: ({ code, details }) =>
      code.startsWith("wait-")
        ? [heading("not-yet"), paragraph(`refused.${code}`, details), hint("waiting.here")]
        : [heading("stopped"), make("p", { class: "problem" }, say(`refused.${code}`, details)), paragraph("stopped.text")],
    unavailable: ({ code, details }) => [heading("unavailable"), paragraph(`refused.${code}`, details)],
  },
};
