import { overloaded } from "./errors.js";
import { Queue } from "./queue.js";
import { onAbort } from "./timers.js";

/** Calls that wait at the server for other clients: Lock, Campaign and Observe. */
export const WAITING_CALLS_MAX = 500;
/** Other calls in flight. Thousands at once would delay the heartbeats on their connection. */
export const SHORT_CALLS_MAX = 100;

/** How a call waits for other clients: with a place in a queue, or as an observer. */
export type Wait = "place" | "observer";

/**
 * Shares the 1,000 streams of a connection among the calls that need one of their own. If waiting
 * calls could use them all, the Unlock that they wait for would be queued behind them.
 */
export class StreamBudget {
  /** Each returns false if its call has given up. */
  readonly #queued = new Queue<() => boolean>();
  #waiting = 0;
  #places = 0;
  #short = 0;

  get hasPlaces(): boolean {
    return this.#places > 0;
  }

  /** Runs a call that waits for other clients, or throws OVERLOADED. */
  async waiting<T>(call: () => Promise<T>, how: Wait): Promise<T> {
    if (this.#waiting >= WAITING_CALLS_MAX) {
      throw overloaded(`${WAITING_CALLS_MAX} calls of this session wait for locks or elections`);
    }
    const places = how === "place" ? 1 : 0;
    this.#waiting++;
    this.#places += places;
    try {
      return await call();
    } finally {
      this.#waiting--;
      this.#places -= places;
    }
  }

  /** Runs any other call when it is its turn. */
  async short<T>(call: () => Promise<T>, signal: AbortSignal): Promise<T> {
    if (this.#short < SHORT_CALLS_MAX) {
      this.#short++;
    } else {
      await this.#turn(signal);
    }
    try {
      return await call();
    } finally {
      this.#handOver();
    }
  }

  #turn(signal: AbortSignal): Promise<void> {
    return new Promise((resolve, reject) => {
      const forget = onAbort(signal, reject);
      this.#queued.push(() => {
        forget();
        resolve();
        return !signal.aborted;
      });
    });
  }

  #handOver(): void {
    for (let next = this.#queued.shift(); next !== undefined; next = this.#queued.shift()) {
      if (next()) {
        return;
      }
    }
    this.#short--;
  }
}
