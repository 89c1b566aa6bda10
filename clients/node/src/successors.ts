import type { Core } from "./core.js";
import { closed, isDenial, isRecoverable, isRefusal, SessionClosedError } from "./errors.js";
import { abortable, onAbort, pause, REFUSED_PAUSE_MS } from "./timers.js";

/**
 * The sessions of the objects that outlive a lost session: first the program's own, then one after
 * another with the same options. A successor is opened on demand, and closed with the last object.
 */
export class Successors {
  readonly #first: Core;
  readonly #create: (predecessor: Core) => Core;
  readonly #users = new Set<AbortController>();
  readonly #endedIds = new Set<bigint>();
  #latest: Core;
  /** Resolves when #latest is open, or with the reason when it has failed to open. */
  #opened: Promise<unknown> = Promise.resolve();
  #closed = false;

  constructor(first: Core, create: (predecessor: Core) => Core) {
    this.#create = create;
    this.#first = first;
    this.#latest = first;
  }

  /** Returns the lifetime of a new object. The object aborts it when it ends; so does close(). */
  join(): AbortController {
    const user = new AbortController();
    this.#users.add(user);
    onAbort(user.signal, () => {
      this.#users.delete(user);
      if (this.#users.size === 0 && !this.#closed) {
        void this.#closeSuccessor();
      }
    });
    if (this.#closed) {
      user.abort(closed("the session was closed"));
    }
    return user;
  }

  /** Whether a session was one of these before the latest. The servers may still have its nodes. */
  hasEnded(id: bigint): boolean {
    return id !== 0n && this.#endedIds.has(id);
  }

  /**
   * Runs `body` on the current session. After an error that a new attempt or a new session can mend,
   * runs it again; after a refusal, only if the object `isOpen`. Throws any other error, or the
   * reason of the signal.
   */
  async run<T>(
    signal: AbortSignal,
    body: (core: Core) => Promise<T>,
    isOpen: () => boolean,
  ): Promise<T> {
    for (;;) {
      const core = await this.current(signal);
      try {
        return await body(core);
      } catch (thrown) {
        signal.throwIfAborted();
        if (!(isRefusal(thrown) ? isOpen() : isRecoverable(thrown))) {
          throw thrown;
        }
        if (!core.isOver) {
          await pause(REFUSED_PAUSE_MS, signal);
        }
      }
    }
  }

  /** Ends all objects, and the successor. */
  close(): Promise<void> {
    this.#closed = true;
    for (const user of this.#users) {
      user.abort(closed("the session was closed"));
    }
    return this.#closeSuccessor();
  }

  /** Logs the error that has ended an object, unless the program has closed it. */
  report(object: string, why: unknown): void {
    if (!(why instanceof SessionClosedError)) {
      this.#first.settings.log("error", `${object} has ended: ${why}`);
    }
  }

  /** Returns the session that has not ended, once there is one. Throws if it is refused for good. */
  async current(signal: AbortSignal): Promise<Core> {
    for (;;) {
      signal.throwIfAborted();
      if (this.#latest.isOver) {
        this.#endedIds.add(this.#latest.id);
        this.#latest = this.#create(this.#latest);
        this.#opened = this.#latest.open().catch((why) => {
          if (!(why instanceof SessionClosedError)) {
            this.#first.settings.log("warn", `cannot replace the lost session: ${why.message}`);
          }
          return why;
        });
      }
      const core = this.#latest;
      const why = await abortable(this.#opened, signal);
      if (!core.isOver) {
        return core;
      }
      if (isDenial(why)) {
        throw why;
      }
      await pause(REFUSED_PAUSE_MS, signal);
    }
  }

  async #closeSuccessor(): Promise<void> {
    if (this.#latest !== this.#first) {
      await this.#latest.close();
    }
  }
}
