/**
 * The limits on a server's silence. Heartbeats do not show that a call is alive, because a proxy may
 * send each call to another server.
 */

/** A call that is silent for this long is given up and made again, unless it has a SilenceLimit. */
export const CALL_SILENCE_MAX_MS = 20_000;
const GROWTH_MAX = 8;
// A timer wakes up this often within its limit, to notice whether the event loop was blocked.
const LOOKS_PER_LIMIT = 4;

/** Doubles while a stream stays silent, so that a large message gets through a slow network. */
export class SilenceLimit {
  /** The stream's usual limit is multiplied by this. */
  factor = 1;

  noteSilence(): void {
    this.factor = Math.min(2 * this.factor, GROWTH_MAX);
  }

  noteAnswer(): void {
    this.factor = 1;
  }
}

/**
 * Calls `reached` once a stream has been silent for as long as its limit allows. Time in which the
 * program has blocked the event loop is not the server's silence.
 */
export class SilenceTimer {
  readonly #usualMs: number;
  readonly #limit: SilenceLimit;
  readonly #reached: (silentMs: number) => void;
  #timer: NodeJS.Timeout | undefined;
  /** When the silence began, by performance.now(). It is undefined while no message is due. */
  #since: number | undefined;

  constructor(usualMs: number, limit: SilenceLimit, reached: (silentMs: number) => void) {
    this.#usualMs = usualMs;
    this.#limit = limit;
    this.#reached = reached;
  }

  /** Counts the silence from now on. It is cheap enough to be called for every message. */
  restart(): void {
    this.#since = performance.now();
    if (this.#timer === undefined) {
      this.#checkAfter(this.#usualMs);
    }
  }

  /** Stops counting until the next restart(), because no message is due. */
  pause(): void {
    this.#since = undefined;
  }

  cancel(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }

  #checkAfter(leftMs: number): void {
    const delayMs = Math.min(leftMs, this.#usualMs / LOOKS_PER_LIMIT);
    const dueAt = performance.now() + delayMs;
    this.#timer = setTimeout(() => this.#check(dueAt), delayMs);
  }

  #check(dueAt: number): void {
    this.#timer = undefined;
    if (this.#since === undefined) {
      return;
    }
    const now = performance.now();
    if (now - dueAt > this.#usualMs / LOOKS_PER_LIMIT) {
      this.#since = Math.min(this.#since + now - dueAt, now);
    }
    const limitMs = this.#usualMs * this.#limit.factor;
    const leftMs = this.#since + limitMs - now;
    if (leftMs > 0) {
      this.#checkAfter(leftMs);
    } else {
      this.#limit.noteSilence();
      this.#reached(limitMs);
    }
  }
}
