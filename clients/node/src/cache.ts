import { inspect } from "node:util";
import type { Core } from "./core.js";
import { closed, NoNodeError, type PandoError, SessionClosedError, timedOut } from "./errors.js";
import { GetRequest, type WatchEvent } from "./gen/pando/v1/tree.js";
import { type CachedNode, type Change, Subtree } from "./subtree.js";
import type { Successors } from "./successors.js";
import { abortable, after, FOREVER, onAbort } from "./timers.js";
import { subtree } from "./watch.js";

/**
 * A local copy of a subtree, always at one revision. After COMPACTED or a lost session, it reads the
 * subtree again and reports the differences. Until then, and after its end, it keeps the last state.
 */
export class TreeCache {
  readonly path: string;
  /** Resolves when the cache stops: with undefined if it or its session was closed, or the error. */
  readonly ended: Promise<PandoError | undefined>;

  readonly #life: AbortController;
  readonly #tree = new Subtree();
  readonly #listeners = new Set<(change: Change) => unknown>();

  private constructor(successors: Successors, path: string, loaded: () => void) {
    this.path = path;
    this.#life = successors.join();
    this.ended = successors
      .run(this.#life.signal, (core) => this.#follow(core, loaded))
      .catch((why) => {
        this.#life.abort(why);
        return why instanceof SessionClosedError ? undefined : why;
      });
  }

  /** @internal */
  static open(successors: Successors, path: string, timeoutMs: number): Promise<TreeCache> {
    return new Promise((resolve, reject) => {
      const cache: TreeCache = new TreeCache(successors, path, () => {
        clearTimeout(timer);
        resolve(cache);
      });
      const timer = after(timeoutMs, () => cache.#life.abort(timedOut(timeoutMs)));
      onAbort(cache.#life.signal, (why) => {
        clearTimeout(timer);
        reject(why);
      });
    });
  }

  /** The revision of the last change or full read. */
  get revision(): bigint {
    return this.#tree.revision;
  }

  /** Returns the node at a full path, or undefined. */
  get(path: string): CachedNode | undefined {
    return this.#tree.nodes.get(path);
  }

  /** Returns the names of a node's children, in order. */
  children(path: string): string[] {
    return this.#tree.children(path);
  }

  /** Returns all nodes by their paths, in a map that later changes leave alone. */
  snapshot(): { revision: bigint; nodes: Map<string, CachedNode> } {
    return { revision: this.revision, nodes: new Map(this.#tree.nodes) };
  }

  /**
   * Calls `listener` for each later change, once all changes of its revision are applied. The cache
   * does not wait for a promise that it returns, and makes its errors warnings of the process.
   * Returns a function that removes the listener.
   */
  listen(listener: (change: Change) => unknown): () => void {
    const own = (change: Change) => listener(change);
    this.#listeners.add(own);
    return () => this.#listeners.delete(own);
  }

  close(): void {
    this.#life.abort(closed("the cache was closed"));
  }

  [Symbol.dispose](): void {
    this.close();
  }

  /** Reads the subtree, and applies its changes until the watch ends. */
  async #follow(core: Core, loaded: () => void): Promise<never> {
    const { signal } = this.#life;
    await abortable(mustBeReadable(core, this.path), signal);
    const watch = await core.watchState(subtree(this.path), signal);
    const forget = onAbort(signal, () => watch.close());
    try {
      this.#tell(this.#tree.replace(watch.initial, watch.startRevision - 1n));
      loaded();
      for (let events = await watch.takeAll(); events.length > 0; events = await watch.takeAll()) {
        for (const revision of byRevision(events)) {
          signal.throwIfAborted();
          this.#tell(this.#tree.apply(revision));
        }
      }
      throw closed("the session was closed");
    } finally {
      forget();
      watch.close();
    }
  }

  #tell(changes: readonly Change[]): void {
    const listeners = [...this.#listeners];
    for (const change of changes) {
      for (const listener of listeners.filter((one) => this.#listeners.has(one))) {
        (async () => listener(change))().catch((thrown) => {
          process.emitWarning(`a listener of the cache of ${this.path} failed: ${inspect(thrown)}`);
        });
      }
    }
  }
}

/** A watch omits what the session may not read, so without this the cache would only be empty. */
async function mustBeReadable(core: Core, path: string): Promise<void> {
  try {
    const value = GetRequest.fromPartial({ path });
    await core.ask({ $case: "get", value }, FOREVER);
  } catch (thrown) {
    if (!(thrown instanceof NoNodeError)) {
      throw thrown;
    }
  }
}

function* byRevision(events: readonly WatchEvent[]): Generator<WatchEvent[]> {
  for (let first = 0, end = 1; first < events.length; end++) {
    if (events[end]?.revision !== events[first]?.revision) {
      yield events.slice(first, end);
      first = end;
    }
  }
}
