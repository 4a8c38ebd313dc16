// Suggests the browser's time zone until the organisation has chosen one.

const list = document.querySelector("#time_zone[data-unset]");
const zone = Intl.DateTimeFormat().resolvedOptions().timeZone;
if (list && [...list.options].some((option) => option.value === zone)) list.value = zone;
