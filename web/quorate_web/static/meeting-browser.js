// Warns a member at check-in if their browser lacks what `checkBrowser` of the booth asks for first.
// This is no module, so that it also runs in a browser that cannot parse meeting.js.
if (!("findLast" in Array.prototype && window.crypto.subtle)) document.body.classList.add("cannot-seal");
