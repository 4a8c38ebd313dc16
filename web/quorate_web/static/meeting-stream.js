// A meeting's server-sent events, from whichever web server has them. This uses fetch, because
// EventSource can neither send a login to another host nor notice a connection that has gone silent.
import { backOff } from "/booth/api/back_off.js";

const SILENCE_MS = 8000; // a server sends something every three seconds
const ASLEEP_MS = 4000;

/**
 * Follow a stream for as long as the page is open.
 *
 * `request()` returns the address and the options of the next try. If that address changes, the
 * stream moves there after its next event. `on` has a function for each event's data, and
 * `lost(status)`, with the HTTP status or 0.
 */
export async function follow(request, on) {
  let [controller, heardAt, failures] = [null, 0, 0];
  // Timers stand still while a phone sleeps, so the wall clock decides.
  const dropAfter = (ms) => Date.now() - heardAt > ms && controller.abort();
  setInterval(() => dropAfter(SILENCE_MS), 1000);
  document.addEventListener("visibilitychange", () => document.hidden || dropAfter(ASLEEP_MS));
  for (const change of ["online", "offline"]) addEventListener(change, () => controller.abort());
  for (;;) {
    [controller, heardAt] = [new AbortController(), Date.now()];
    let status = 0;
    let hasMoved = false;
    try {
      const [address, options] = request();
      const answer = await fetch(address, { ...options, signal: controller.signal });
      if (!answer.ok) status = answer.status;
      else {
        for await (const [name, data] of events(answer.body)) {
          if (name === "stale") break; // another server may still reach the nodes
          heardAt = Date.now();
          if (name === "beat") failures = 0;
          await on[name]?.(data);
          hasMoved = request()[0] !== address;
          if (hasMoved) break;
        }
      }
    } catch {
      // The server is dead, or the network has changed.
    }
    controller.abort();
    if (hasMoved) continue;
    await on.lost(status);
    await backOff(failures++);
  }
}

/** Yield the name and the data of each event. */
async function* events(body) {
  const [reader, decoder] = [body.getReader(), new TextDecoder()];
  let rest = "";
  for (let read = await reader.read(); !read.done; read = await reader.read()) {
    const blocks = (rest + decoder.decode(read.value, { stream: true })).split("\n\n");
    rest = blocks.pop();
    for (const block of blocks) {
      const [, name, data] = /^event: (\w+)\ndata: (.*)$/.exec(block);
      yield [name, JSON.parse(data)];
    }
  }
}
