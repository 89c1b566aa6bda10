// Work that repeats.
import { fill, h, problem } from "./dom.js";

export const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

// Returns a function that has `work` run soon. Runs do not overlap, and are `pauseMs` apart.
export function coalesced(work, pauseMs) {
  let wanted = false;
  let running = false;
  return async () => {
    wanted = true;
    if (running) return;
    running = true;
    try {
      while (wanted) {
        wanted = false;
        await work();
        await sleep(pauseMs);
      }
    } finally {
      running = false;
    }
  };
}

// Errors that will not pass. Each further try would be a line in the servers' audit logs.
export const isFinal = (error) => ["PERMISSION_DENIED", "UNAUTHENTICATED"].includes(error.reason);

// Runs `work` now, and again while the page is visible, until `signal` aborts or an error is final.
export async function repeat(signal, work, everyMs) {
  for (let isFirst = true; !signal.aborted; isFirst = false) {
    const isOver = (isFirst || !document.hidden) && (await work().then(() => false, isFinal));
    if (isOver || everyMs === Infinity) return;
    await sleep(everyMs);
  }
}

// Returns an element that shows `render(await load())`, again and again until `signal` aborts. It
// is left alone while nothing changes, so that the user can select its text.
export function polled(signal, load, render, everyMs = 2000) {
  const element = h("div.stack", {}, h("p.empty", {}, "Loading…"));
  let shown;
  const update = async () => {
    const loaded = await load().catch((error) => error);
    const failed = loaded instanceof Error;
    const state = failed ? loaded.message : JSON.stringify({ ...loaded, revision: 0 });
    const retry = failed && isFinal(loaded) && start;
    if (state !== shown) fill(element, failed ? problem(loaded, retry) : render(loaded));
    shown = state;
    if (failed) throw loaded;
  };
  const start = coalesced(() => repeat(signal, update, everyMs), 0);
  start();
  return element;
}
