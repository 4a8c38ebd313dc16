// @ts-check

/** An error that stops a voter but is not about invalid data. `code` is its translation key. */
export class VoterError extends Error {
  /**
   * @param {string} code
   * @param {import("../ui/i18n.js").Values} [details]
   */
  constructor(code, details = {}) {
    super(code);
    this.code = code;
    this.details = details;
  }
}
