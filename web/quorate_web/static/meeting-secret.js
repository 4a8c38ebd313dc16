// The ballot form of a meeting's secret vote. Its words come from the signed definition, and the
// answers leave this browser only sealed. meeting.js loads this where a meeting has such votes.
import { fetchAttachments } from "/booth/api/attachments.js";
import { HALL_MS } from "/booth/api/back_off.js";
import { postForm, preferServer, setHedgeDelay, Unavailable, withFailover } from "/booth/api/http.js";
import { usePolicy } from "/booth/audit/worker_client.js";
import { checkBrowser } from "/booth/crypto/onion.js";
import { readVote } from "/booth/form/answers.js";
import { ordersOf } from "/booth/form/offer.js";
import { questionFieldset } from "/booth/form/question.js";
import { toBase64 } from "/booth/formats/bytes.js";
import { formatWeight } from "/booth/formats/definition.js";
import { ballotWeights } from "/booth/formats/meeting.js";
import { kindOf } from "/booth/formats/questions.js";
import { openSecretVote } from "/booth/meeting/secret_vote.js";
import { grouped, make } from "/booth/ui/dom.js";
import { errorMessage, loadCatalogues, localized, numberFormat, setConventions, setLanguage, translate } from "/booth/ui/i18n.js";
import { prose, withLinks } from "/booth/ui/markdown.js";
import { caveats, riskNotice, weightNotice } from "/booth/ui/notices.js";
import { deriveLookup, readCode } from "/booth/voter/codes.js";
import { showOutcome } from "/looks/meeting-card.js";
import { resultChecks } from "/looks/meeting-check.js";
import { answersOf, isPending, pendingRows } from "/looks/meeting-rows.js";

/** Return the steps of a secret vote. Each throws Unavailable if it should be tried again. */
export async function secretVotes({ member, fingerprint, servers, liveServer, texts, policy }) {
  usePolicy(policy);
  setHedgeDelay(HALL_MS);
  setLanguage(document.documentElement.lang);
  await Promise.all([loadCatalogues(), setConventions({ shares_word: texts.sharesWord })]);
  checkBrowser().catch(warnOfBrowser); // before any vote opens
  const votes = new Map();
  let checkedCode = ""; // lookups count as attempts to log in, so a holder's ballots share one

  /** Return a vote, once it has been checked against the meeting's fingerprint. */
  function open(e) {
    preferServer(liveServer()); // the event stream has noticed which servers are silent
    if (!votes.has(e)) {
      votes.set(e, openSecretVote({ e, fingerprint: member.fingerprint || fingerprint, servers, readToken: member.readToken }));
      votes.get(e).catch(() => votes.delete(e));
    }
    return votes.get(e);
  }

  /** Fill in a form's questions. Return why that is impossible, or "". */
  async function show(form) {
    try {
      await checkBrowser();
      document.body.classList.remove("cannot-seal"); // TweetNaCl may have arrived at the second try
      const vote = await open(form.dataset.e);
      const { definition } = vote;
      const orders = await ordersOf(definition, member.code);
      const weights = ballotWeights(definition.meeting);
      const weightOf = (row) => weights.get(Number(row.dataset.card) || member.number);
      const rows = pendingRows(form);
      if (rows.length === 0) return "";
      if (!rows.some(weightOf)) return texts.notEntitled;
      if (form.isConnected) showWording(definition);
      for (const row of form.querySelectorAll("[data-prefix]")) {
        const answers = row.querySelector(".answers");
        if (!answers || answers.childElementCount > 0) continue;
        answers.append(...fieldsets(definition, orders, row.dataset.prefix));
        if (row.matches(".row") && weightOf(row)) showWeight(row, definition, weightOf(row));
      }
      if (!(member.fingerprint || fingerprint)) form.prepend(make("p", { class: "note" }, texts.compare, " ", grouped(vote.fingerprint)));
      const button = form.querySelector("button.main");
      // Above the button, its five lines would push a holder's motion off a small phone.
      if (form.closest(".holder.motion")) form.append(riskNotice(definition));
      else button.before(riskNotice(definition));
      if (!member.code) button.before(document.getElementById("code-field").content.cloneNode(true));
      button.hidden = false;
      form.append(caveats(definition));
      form.toggleAttribute("data-shown", true);
      return "";
    } catch (error) {
      return problem(error);
    }
  }

  /** Seal and cast the rows that have no outcome yet, or none if one is invalid. Show each outcome as it arrives. */
  async function cast(form, rows, typedCode) {
    try {
      const vote = await open(form.dataset.e);
      const read = new Map(rows.filter(isPending).map((row) => [row, readRow(row, vote.definition.questions)]));
      const ballots = {};
      for (const [row, { error }] of read) {
        if (error) ballots[row.dataset.card] = { outcome: "INVALID_ANSWER", message: error };
      }
      if (Object.keys(ballots).length > 0) return { outcome: "INVALID_ANSWER", ballots };

      const code = member.code || (await readCode(typedCode));
      if (!member.code && code !== checkedCode && (await isAnothers(code, member.name))) return stopped(texts.wrongCode);
      checkedCode = code;
      for (const [row, { answers }] of read) {
        const voter = { name: member.name, code, number: member.number, card: Number(row.dataset.card) };
        const { outcome } = await vote.cast(voter, answers);
        if (outcome === "KEY_REPLACED" && !member.code) {
          votes.delete(form.dataset.e); // it would send the same ballot again
          return stopped(texts.wrongCode);
        }
        if (outcome === "COUNTED") {
          member.code = code;
          form.querySelector("[name=code]")?.closest("p").remove();
        }
        showOutcome(row, { outcome });
      }
      return { outcome: "DONE", ballots };
    } catch (error) {
      return stopped(problem(error));
    }
  }

  /** Return a row's answers, or what is wrong with them. */
  function readRow(row, questions) {
    const fields = new URLSearchParams(answersOf(row));
    const { vote: answers, errors } = readVote(questions, fields, questions.map(() => []));
    if (errors.length) return { error: translate(errors[0].code, errors[0].details) };
    const unclear = answers.find((answer, index) => answer.length > 0 === fields.getAll(`q${index}`).includes(""));
    if (unclear) return { error: unclear.length ? texts.alsoBlank : texts.noAnswer };
    return { answers };
  }

  const check = resultChecks(member, async (e) => (await open(e)).ballots(member.code));
  return { show, cast, check };
}

/** Show the page's warning about old browsers, or why a newer one would be needed. */
function warnOfBrowser(error) {
  document.body.classList.add("cannot-seal");
  if (error.code !== "browser-library") return;
  for (const warning of document.querySelectorAll(".browser-warning")) warning.textContent = errorMessage(error);
}

/** Replace the server's words above the ballots with the signed ones. Several questions stand in the forms. */
function showWording({ description, questions }) {
  const asked = questions.flatMap((question, at) => [
    make("h3", { class: "asked", id: questions.length === 1 && "asked", dir: "auto", translate: "no" }, questions.length > 1 && `${at + 1}. `, withLinks(question.text)),
    question.description && prose(question.description),
  ]);
  const words = make("div", { class: questions.length > 1 && "several" }, asked);
  document.querySelector("#meeting > .wording")?.replaceChildren(description ? prose(description) : "", words);
}

/** Return whether a code is another voter's. A ballot that is kept under it would be in their way. */
async function isAnothers(code, name) {
  const fields = { name: "", lookup: toBase64(await deriveLookup(code)) };
  const found = await withFailover((server) => postForm(server, "/sealed/challenge", fields));
  return (found.name ?? name) !== name;
}

/** Return the answer to a card that cannot be cast, through no fault of a row. */
const stopped = (message) => ({ outcome: "STOPPED", message, ballots: {} });

/** Show a ballot's signed weight, if it counts: as a sentence, or in short beside a holder's row. */
function showWeight(row, definition, weight) {
  const notice = weightNotice(definition, weight);
  const label = row.querySelector(".weight");
  if (!notice) return;
  if (!row.closest(".holder")) return label.replaceWith(notice);
  label.textContent = label.dataset.label.replace("{}", formatWeight(definition, weight, numberFormat()));
  label.hidden = false;
}

function problem(error) {
  if (error instanceof Unavailable) throw error;
  return errorMessage(error);
}

/** Return the questions. `prefix` keeps their ids and names apart from those of the holder's other ballots. */
function fieldsets(definition, orders, prefix) {
  const { questions } = definition;
  const files = fetchAttachments(questions);
  return questions.flatMap((question, number) => {
    const offer = { order: orders[number], withdrawn: [], files, restore: () => {} };
    const isWorded = questions.length === 1;
    const shown = isWorded ? { ...question, description: "" } : question;
    const fieldset = questionFieldset(shown, number, questions.length, offer, definition);
    if (isWorded) {
      fieldset.querySelector("legend").remove();
      fieldset.setAttribute("aria-labelledby", "asked");
    }
    for (const name of ["id", "name", "for", "aria-describedby"]) {
      for (const each of [fieldset, ...fieldset.querySelectorAll(`[${name}]`)]) {
        if (each.hasAttribute(name)) each.setAttribute(name, prefix + each.getAttribute(name));
      }
    }
    if (question.blank === false || (kindOf(question) === "choosing" && question.max === 1)) return [fieldset];
    const blank = make("input", { type: "checkbox", name: `${prefix}q${number}`, value: "" });
    return [fieldset, make("label", { class: "tick" }, blank, localized("no-answer"))];
  });
}
