// @ts-check
/** The first requests. On a slow connection they go out while the rest of the page still arrives. */

import { getSite } from "./api/http.js";
import { logInEarly } from "./api/login.js";

export const siteWithTexts = getSite({ texts: "1" });
siteWithTexts.catch(() => {}); // booth.js awaits it

const link = new URLSearchParams(location.hash.slice(1));
if (new URLSearchParams(location.search).has("link")) {
  logInEarly(link.get("name") ?? "", link.get("code") ?? "").catch(() => {}); // the login form reports it
}
