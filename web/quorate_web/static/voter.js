// The one script of the voters' pages: a browser fetches it once. Each module serves the pages that
// have its elements.
import { holdConnection } from "/booth/api/hold.js";
import "/booth/times.js";
import { announceStep } from "/booth/ui/announce.js";
import "/looks/icon.js";
import "/looks/sending.js";
import "/looks/handover.js";
import "/looks/deadline.js";
import "/looks/ranking.js";
import "/looks/unsent.js";
import "/looks/letter.js";
import "/looks/login.js";

holdConnection();

// After a page load, a screen reader may say no more than the title.
if (document.querySelector("main [autofocus], #ballot")) announceStep();

// Older browsers lack `::details-content`, by which the styles print a folded receipt or count.
addEventListener("beforeprint", () => document.querySelector(".receipt, .result")?.closest("details")?.setAttribute("open", ""));
