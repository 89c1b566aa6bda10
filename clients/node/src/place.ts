/** Notices the loss of a place that has been granted in the queue of a lock or an election. */

import { awaitAbsence } from "./absence.js";
import type { Core } from "./core.js";
import { CompactedError, closed, isRefusal, noNode, TimedOutError } from "./errors.js";
import type { LockResponse } from "./gen/pando/v1/lock.js";
import { EventKind } from "./gen/pando/v1/tree.js";
import { abortable, onAbort, REFUSED_PAUSE_MS } from "./timers.js";
import { node, type Watch } from "./watch.js";

/** Watches the node of a place, and checks it while that watch is stale. */
export class PlaceWatch {
  readonly #core: Core;
  readonly #place: LockResponse;
  readonly #over = new AbortController();
  readonly #found = Promise.withResolvers<void>();
  #watch: Watch | undefined;

  private constructor(core: Core, place: LockResponse) {
    this.#core = core;
    this.#place = place;
  }

  /**
   * Returns once a server has confirmed the node, or has no room for its watch. Throws NoNodeError
   * if the node has been deleted since the grant.
   */
  static async open(core: Core, place: LockResponse, signal?: AbortSignal): Promise<PlaceWatch> {
    const made = new PlaceWatch(core, place);
    const own = {
      path: place.ownershipPath,
      createRevision: place.fencingToken,
      isWatchStale: () => made.#watch?.stale ?? true,
      found: made.#found.resolve,
    };
    const end = (why: unknown) => made.#over.abort(why);
    onAbort(made.over, () => made.#watch?.close());
    made.#follow().catch(end);
    awaitAbsence(core, own, made.over).catch(end);
    const forget = onAbort(signal, end);
    await abortable(made.#found.promise, made.over).finally(forget);
    return made;
  }

  /** Aborts with the reason when the place is lost, and on close(). */
  get over(): AbortSignal {
    return this.#over.signal;
  }

  close(): void {
    this.#over.abort(closed("the place was given up"));
  }

  /** Throws the reason when the place is lost. */
  async #follow(): Promise<never> {
    for (;;) {
      await this.#awaitDeletion().catch((thrown) => {
        const mayPass = thrown instanceof CompactedError || thrown instanceof TimedOutError;
        if (this.over.aborted || !(mayPass || isRefusal(thrown))) {
          throw thrown;
        }
      });
      this.#found.resolve();
      await this.#core.pause(REFUSED_PAUSE_MS);
    }
  }

  /** Throws when the node is deleted or its watch fails. */
  async #awaitDeletion(): Promise<never> {
    const { ownershipPath: path, fencingToken } = this.#place;
    const watch = await this.#core.watchState({ ...node(path), withData: false }, this.over);
    this.#watch = watch;
    try {
      this.over.throwIfAborted();
      if (watch.initial[0]?.stat?.createRevision !== fencingToken) {
        throw noNode(`${path} was deleted`, path);
      }
      this.#found.resolve();
      for await (const event of watch) {
        if (event.kind === EventKind.DELETED) {
          throw noNode(`${path} was deleted`, path);
        }
      }
      throw closed("the session was closed");
    } finally {
      watch.close();
    }
  }
}
