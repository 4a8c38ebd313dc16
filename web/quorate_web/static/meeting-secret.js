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
import { ballotWeights } from "/booth/formats/meeting.js";
import { kindOf } from "/booth/formats/questions.js";
import { openSecretVote } from "/booth/meeting/secret_vote.js";
import { grouped, make } from "/booth/ui/dom.js";
import { errorMessage, loadCatalogues, localized, setConventions, setLanguage, translate } from "/booth/ui/i18n.js";
import { prose } from "/booth/ui/markdown.js";
import { caveats, riskNotice, weightNotice } from "/booth/ui/notices.js";
import { deriveLookup, readCode } from "/booth/voter/codes.js";
import { resultChecks } from "/looks/meeting-check.js";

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
      const cards = new FormData(form).getAll("card").map(Number);
      const isForAll = cards.length > 1;
      const orders = await ordersOf(definition, member.code);
      const weights = ballotWeights(definition.meeting);
      const weight = weights.get(cards[0] || member.number);
      if (!weight) return texts.notEntitled;
      if (form.isConnected) showWording(definition);
      const notices = [
        !(member.fingerprint || fingerprint) && make("p", { class: "note" }, texts.compare, " ", grouped(vote.fingerprint)),
        !isForAll && weightNotice(definition, weight),
        riskNotice(definition),
      ];
      const codeField = !member.code && document.getElementById("code-field").content.cloneNode(true);
      const parts = [...notices, fieldsets(definition, orders, isForAll ? "all-" : `b${cards[0]}-`), codeField];
      form.querySelector(".questions").replaceWith(make("div", {}, parts));
      form.querySelector(":scope > button").hidden = false;
      form.append(caveats(definition));
      return "";
    } catch (error) {
      return problem(error);
    }
  }

  /** Seal and cast a form's answers, and return the outcome. */
  async function cast(form, fields) {
    try {
      const vote = await open(form.dataset.e);
      const { questions } = vote.definition;
      const { vote: answers, errors } = readVote(questions, fields, questions.map(() => []));
      if (errors.length) return invalid(translate(errors[0].code, errors[0].details));
      const unclear = answers.find((answer, at) => answer.length > 0 === fields.getAll(`q${at}`).includes(""));
      if (unclear) return invalid(unclear.length ? texts.alsoBlank : texts.noAnswer);
      const code = member.code || (await readCode(fields.get("code")));
      if (!member.code && code !== checkedCode && (await isAnothers(code, member.name))) return invalid(texts.wrongCode);
      checkedCode = code;
      const voter = { name: member.name, code, number: member.number, card: Number(fields.get("card")) };
      const { outcome } = await vote.cast(voter, answers);
      if (outcome === "KEY_REPLACED" && !member.code) {
        votes.delete(form.dataset.e); // it would send the same ballot again
        return invalid(texts.wrongCode);
      }
      if (outcome === "COUNTED") {
        member.code = code;
        for (const field of document.querySelectorAll("#meeting [name=code]")) field.closest("p").remove();
      }
      return { outcome };
    } catch (error) {
      return invalid(problem(error));
    }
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
    make("h3", { class: "asked", id: questions.length === 1 && "asked", dir: "auto", translate: "no" }, questions.length > 1 && `${at + 1}. `, question.text),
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

const invalid = (message) => ({ outcome: "INVALID_ANSWER", message });

function problem(error) {
  if (error instanceof Unavailable) throw error;
  return errorMessage(error);
}

/** Return the questions. `prefix` keeps their ids apart from those of the holder's other ballots. */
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
    for (const name of ["id", "for", "aria-describedby"]) {
      for (const each of [fieldset, ...fieldset.querySelectorAll(`[${name}]`)]) {
        if (each.hasAttribute(name)) each.setAttribute(name, prefix + each.getAttribute(name));
      }
    }
    if (question.blank === false || (kindOf(question) === "choosing" && question.max === 1)) return [fieldset];
    const blank = make("input", { type: "checkbox", name: `q${number}`, value: "" });
    return [fieldset, make("label", { class: "tick" }, blank, localized("no-answer"))];
  });
}
