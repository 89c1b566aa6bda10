/** Timers that may be endless, and waits that an AbortSignal ends. */

// setTimeout fires at once after a longer delay.
const DELAY_MAX_MS = 2 ** 31 - 1;

export const FOREVER = Number.POSITIVE_INFINITY;
/** Pause before a step is repeated that a server has refused. */
export const REFUSED_PAUSE_MS = 500;
const DENIED_PERIOD_MS = 1000;

/**
 * Returns the pause before a step is repeated that a server has denied: about a second. It ends at
 * a whole second of the process's clock, so that all objects wake together and share one attempt to
 * open a session.
 */
export function deniedPauseMs(): number {
  const half = DENIED_PERIOD_MS / 2;
  return DENIED_PERIOD_MS + half - ((performance.now() + half) % DENIED_PERIOD_MS);
}

/** Whether a timeout is so long (over 24 days) that it counts as none. */
export function isEndless(timeoutMs: number): boolean {
  return timeoutMs > DELAY_MAX_MS;
}

/** As setTimeout, but never fires after an endless delay. */
export function after(delayMs: number, fire: () => void): NodeJS.Timeout | undefined {
  return isEndless(delayMs) ? undefined : setTimeout(fire, delayMs);
}

/** Throws the signal's reason if the signal aborts first. */
export async function pause(ms: number, signal: AbortSignal): Promise<void> {
  let timer: NodeJS.Timeout | undefined;
  try {
    const over = new Promise((resolve) => {
      timer = setTimeout(resolve, ms);
    });
    await abortable(over, signal);
  } finally {
    clearTimeout(timer);
  }
}

/** Settles as the promise does, or with the signal's reason if the signal aborts first. */
export function abortable<T>(promise: Promise<T>, signal: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    const forget = onAbort(signal, reject);
    promise.then(resolve, reject).finally(forget);
  });
}

/** Calls `aborted` once the signal has aborted. Returns a function that revokes this. */
export function onAbort(
  signal: AbortSignal | undefined,
  aborted: (reason: unknown) => void,
): () => void {
  const listener = () => aborted(signal?.reason);
  if (signal?.aborted) {
    listener();
  } else {
    signal?.addEventListener("abort", listener, { once: true });
  }
  return () => signal?.removeEventListener("abort", listener);
}
