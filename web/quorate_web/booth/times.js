// @ts-check
/**
 * Times in the voter's own time zone, for the booth and the plain pages alike. The server writes
 * the same format in the organisation's zone, which is what a browser without scripts shows.
 */

/**
 * Return a time such as "Friday, 1 January 2027, 20:00 CET".
 *
 * @param {Date} at
 * @param {string} language
 * @param {string} pattern the language's order of EEEE, d, MMMM and yyyy, with 'quoted' words, and
 *   in [brackets] an ending that only the first of a month has
 */
export function formatTime(at, language, pattern) {
  // The voter's region knows the zone's short name.
  const own = new Intl.DateTimeFormat().resolvedOptions().locale;
  const locale = own.split("-")[0] === language ? own : language;
  const part = (/** @type {Intl.DateTimeFormatOptions} */ options, /** @type {string} */ type) =>
    new Intl.DateTimeFormat(locale, options).formatToParts(at).find((each) => each.type === type)?.value;
  const day = /** @type {const} */ ({ weekday: "long", day: "numeric", month: "long", year: "numeric" });
  /** @type {Record<string, string>} */
  const types = { EEEE: "weekday", d: "day", MMMM: "month", yyyy: "year" };
  const forDay = pattern.replace(/\[([^\]]+)\]/, at.getDate() === 1 ? "'$1'" : "");
  const date = forDay.replace(/'([^']*)'|EEEE|d|MMMM|yyyy/g, (field, words) => words ?? part(day, types[field]));
  const time = [at.getHours(), at.getMinutes()].map((each) => String(each).padStart(2, "0")).join(":");
  return `${date}, ${time}\u00a0${part({ timeZoneName: "short" }, "timeZoneName") ?? ""}`.trim();
}

/** Rewrite the page's `time` elements. */
export function showLocalTimes() {
  const { lang, dataset } = document.documentElement;
  for (const element of document.querySelectorAll("time"))
    element.textContent = formatTime(new Date(element.dateTime), lang, dataset.datePattern ?? "");
}

showLocalTimes();
