// @ts-check
/**
 * Times in the voter's own time zone, for the booth and the plain pages alike. The server writes
 * the same format in the organisation's zone, which is what a browser without scripts shows.
 */

/**
 * @typedef {object} Style
 * @property {string} [locale] the language in the organisation's region, such as `en_US`
 * @property {string} [start] how midnight is written if it starts something, with `{date}`
 * @property {string} [end] the same if it is an end, which belongs to the day before
 */

/**
 * Return a time such as "Friday, 1 January 2027, 20:00 CET".
 *
 * @param {Date} at
 * @param {string} language
 * @param {string} pattern the language's order of EEEE, d or dd, MMMM and yyyy, with 'quoted' words,
 *   and in [brackets] an ending that only the first of a month has
 * @param {Style} [style]
 */
export function formatTime(at, language, pattern, { locale = "", start = "{date}", end = "" } = {}) {
  const regional = locale.replace("_", "-");
  // The voter's region knows the zone's short name.
  const own = new Intl.DateTimeFormat().resolvedOptions().locale;
  const spoken = own.split("-")[0] === language ? own : language;
  const zoneOf = (/** @type {Date} */ time) => part(time, spoken, { timeZoneName: "short" }, "timeZoneName");
  // A day begins at 01:00 where summer time skips midnight.
  const before = new Date(at.getTime() - 1);
  const isMidnight = before.getDate() !== at.getDate();
  if (isMidnight && end) {
    const eve = formatDate(before, regional || spoken, pattern);
    return `${end.replace("{date}", eve)} (${zoneOf(before)})`;
  }
  const date = formatDate(at, regional || spoken, pattern);
  const text = `${date}, ${formatClock(at, regional)}\u00a0${zoneOf(at)}`.trim();
  return isMidnight ? start.replace("{date}", text) : text;
}

/** @param {Date} at @param {string} locale @param {Intl.DateTimeFormatOptions} options @param {string} type */
function part(at, locale, options, type) {
  const parts = new Intl.DateTimeFormat(locale, options).formatToParts(at);
  return parts.find((candidate) => candidate.type === type)?.value ?? "";
}

/** @param {Date} at @param {string} locale @param {string} pattern */
function formatDate(at, locale, pattern) {
  const options = /** @type {const} */ ({ weekday: "long", day: "numeric", month: "long", year: "numeric" });
  /** @type {Record<string, string>} */
  const types = { EEEE: "weekday", d: "day", dd: "day", MMMM: "month", yyyy: "year" };
  const forDay = pattern.replace(/\[([^\]]+)\]/, at.getDate() === 1 ? "'$1'" : "");
  return forDay.replace(
    /'([^']*)'|EEEE|dd?|MMMM|yyyy/g,
    (field, words) => words ?? part(at, locale, options, types[field]).padStart(field === "dd" ? 2 : 0, "0"),
  );
}

/** @param {Date} at @param {string} locale empty without a region */
function formatClock(at, locale) {
  if (locale) return at.toLocaleTimeString(locale, { timeStyle: "short" }).replace("\u202f", " ");
  return [at.getHours(), at.getMinutes()].map((number) => String(number).padStart(2, "0")).join(":");
}

/** Rewrite the page's `time` elements. */
export function showLocalTimes() {
  const { lang, dataset } = document.documentElement;
  for (const element of document.querySelectorAll("time")) {
    const style = { ...element.dataset, locale: dataset.timeLocale };
    element.textContent = formatTime(new Date(element.dateTime), lang, dataset.datePattern ?? "", style);
  }
}

showLocalTimes();
