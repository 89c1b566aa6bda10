// Tells a view when to read again. Events are not applied one by one: the view reads what it shows
// after each, and whenever the watch starts. So it costs the same however much changes.
import { eventNames } from "./api.js";
import { isFinal, repeat, sleep } from "./tasks.js";

// Beyond this, reading once a second is cheaper than listening.
const EVENTS_PER_SECOND_MAX = 500;
// Of the URL. Proxies commonly accept 8 KiB.
const TARGETS_BYTES_MAX = 7000;
// A watch that works has an event at least every 10 s.
const SILENCE_MS_MAX = 25_000;

export class Live {
  #targets;
  #isPartial = false; // some targets did not fit, so the view is also read at intervals
  #running = new AbortController();
  #stopped;
  #onChange;
  #onState;

  // `onState` gets "live" while changes are being reported, "refused" if the user may not watch the
  // targets or there are none, and "broken" while the watch is being started again.
  constructor(signal, onChange, onState) {
    this.#stopped = signal;
    this.#onChange = onChange;
    this.#onState = onState;
    signal.addEventListener("abort", () => this.#running.abort());
    // A browser has six connections to a host for all its tabs, so hidden ones give theirs up.
    document.addEventListener("visibilitychange", () => this.#restart(), { signal });
    repeat(signal, async () => this.#isPartial && onChange(), 2000);
  }

  // `targets`: pairs of a kind and a path, the most important first.
  watch(targets) {
    let bytes = 0;
    const fitting = targets.filter((target) => {
      bytes += new URLSearchParams([target]).toString().length + 1;
      return bytes <= TARGETS_BYTES_MAX;
    });
    this.#isPartial = fitting.length < targets.length;
    if (JSON.stringify(fitting) === JSON.stringify(this.#targets)) return;
    this.#targets = fitting;
    this.#restart();
  }

  async #restart() {
    this.#running.abort();
    if (document.hidden || this.#stopped.aborted || !this.#targets) return;
    if (this.#targets.length === 0) return this.#onState("refused");
    this.#running = new AbortController();
    const { signal } = this.#running;
    while (!signal.aborted) {
      let pauseMs = 1000;
      try {
        await this.#listen(signal);
      } catch (error) {
        if (signal.aborted) return;
        this.#onState(isFinal(error) ? "refused" : "broken");
        this.#onChange();
        if (isFinal(error)) pauseMs = 10_000;
      }
      await sleep(pauseMs);
    }
  }

  async #listen(signal) {
    let since = 0;
    let events = 0;
    const silence = new AbortController();
    const expectEvent = () => setTimeout(() => silence.abort(), SILENCE_MS_MAX);
    let timer = expectEvent();
    for await (const name of eventNames(this.#targets, AbortSignal.any([signal, silence.signal]))) {
      clearTimeout(timer);
      timer = expectEvent();
      if (name === "progress") continue;
      this.#onState("live");
      this.#onChange();
      if (performance.now() - since > 1000) [since, events] = [performance.now(), 0];
      if (++events > EVENTS_PER_SECOND_MAX) return;
    }
  }
}
