// @ts-check
/**
 * The time that is left to vote, by the cluster's clock: the voter's own may be wrong.
 *
 * Officers can extend or annul an election, or put a notice on its ballot. So the page keeps asking
 * while it shows a deadline.
 */

import { countChanges } from "../api/cast.js";
import { fetchStatus, readLink } from "../api/election.js";
import { make } from "./dom.js";
import { _, keyForReason, live, localized } from "./i18n.js";

const MINUTE_MS = 60_000;
const WARNING_MINUTES = 15;
const TICK_MS = 500;
const REFRESH_MS = 30_000;

/** The end of one election, for all steps of one ballot. */
export class Deadline {
  #definition;
  #now;
  #receivedAt = Date.now();
  #askedAt = Date.now();
  #timer = 0;
  /** @type {{notice: HTMLElement, update: () => void}[]} */
  #shown = [];

  /**
   * @param {import("../api/election.js").Definition} definition
   * @param {import("../api/election.js").Status} now as it has just been received
   */
  constructor(definition, now) {
    this.#definition = definition;
    this.#now = now;
  }

  get isOver() {
    return this.#now.stage !== "OPEN" || this.#leftMs <= 0;
  }

  get isAnnulled() {
    return this.#now.stage === "ANNULLED";
  }

  /** By question id, the candidates who have withdrawn, as the server last said. */
  get withdrawn() {
    return this.#now.withdrawn;
  }

  /** How many notices and withdrawals there are. */
  get changes() {
    return countChanges(this.#now);
  }

  /** Call `update` whenever the status may have changed. @param {HTMLElement} notice @param {() => void} update */
  watch(notice, update) {
    this.#shown.push({ notice, update });
  }

  /** @param {import("../api/election.js").Status} now as it has just been received */
  receive(now) {
    this.#now = now;
    this.#receivedAt = Date.now();
    for (const { update } of this.#shown) update();
  }

  get #leftMs() {
    const { ends, time } = this.#now;
    return ends - time - (Date.now() - this.#receivedAt);
  }

  /**
   * Return a notice of the time left that keeps itself true.
   *
   * @param {HTMLElement} control it leads on to casting, and is hidden after the end
   * @param {{isUrgentOnly?: boolean}} [options] `isUrgentOnly`: an earlier step has stated the end
   */
  notice(control, { isUrgentOnly = false } = {}) {
    const notice = make("p", { role: "status" });
    let parsed = "";
    const minutesLeft = () => this.#leftMs / MINUTE_MS;
    const update = () => {
      control.hidden = this.isOver;
      const sentences = isUrgentOnly && !this.isOver && minutesLeft() >= WARNING_MINUTES ? [] : this.#sentences();
      if (JSON.stringify(sentences) === parsed) return; // else it is read aloud again
      parsed = JSON.stringify(sentences);
      notice.className = this.isOver ? "problem" : minutesLeft() < WARNING_MINUTES ? "" : "hint";
      notice.replaceChildren(...sentences.flatMap(([key, values]) => [localized(key, values), " "]));
    };
    update();
    if (!this.#timer) this.#timer = setInterval(() => this.#tick(), TICK_MS);
    this.#shown.push({ notice, update });
    return notice;
  }

  /** Return the officers' notices, which keep themselves complete. Only the record proves them. */
  officersNotices() {
    const box = make("section", { class: "announcement" }, make("h2", {}, live(() => _("Notice from the election officers"))));
    const update = () => {
      const all = this.#now.notices ?? [];
      const added = all.slice(box.childElementCount - 1);
      box.append(...added.map((text) => make("p", { dir: "auto" }, text)));
      box.hidden = box.childElementCount === 1;
      if (added.length && box.isConnected) box.scrollIntoView({ block: "nearest" });
    };
    update();
    this.#shown.push({ notice: box, update });
    return make("div", { "aria-live": "polite" }, box);
  }

  /** Return the link to the election's documents, which shows while it has any. @param {string} name */
  documentsLink(name) {
    const address = readLink(`/documents?${new URLSearchParams({ name })}`);
    const line = make("p", {}, make("a", { href: address, target: "_blank" }, live(() => _("Documents"))));
    const update = () => {
      line.hidden = !this.#now.documents;
    };
    update();
    this.#shown.push({ notice: line, update });
    return line;
  }

  /** @returns {[string, import("./i18n.js").Values][]} */
  #sentences() {
    const { annulled_because: reason, ends, stage } = this.#now;
    if (stage === "ANNULLED") return [[keyForReason(reason, "stage.ANNULLED"), { reason }]];
    if (this.isOver) return [["deadline.over", {}]];
    const minutes = Math.floor(this.#leftMs / MINUTE_MS);
    /** @type {[string, import("./i18n.js").Values]} */
    const until = ["fill.until", { when: { end: new Date(ends) } }];
    if (minutes >= WARNING_MINUTES) return [until];
    return [until, minutes ? ["deadline.minutes", { count: minutes }] : ["deadline.last-minute", {}]];
  }

  #tick() {
    for (const { update } of this.#shown) update();
    const isVisible = this.#shown.some(({ notice }) => notice.isConnected);
    // Around the end an extension must show soon. `abs`: the voter's clock may be set back.
    const pauseMs = Math.abs(this.#leftMs) < MINUTE_MS ? REFRESH_MS / 6 : REFRESH_MS;
    if (!isVisible || Math.abs(Date.now() - this.#askedAt) < pauseMs) return;
    this.#askedAt = Date.now();
    fetchStatus(this.#definition).then(
      (now) => this.receive(now),
      () => {}, // the countdown goes on with what is known
    );
  }
}
