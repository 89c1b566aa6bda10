import { inspect } from "node:util";
import type { Core } from "./core.js";
import {
  closed,
  type PandoError,
  PermissionDeniedError,
  SessionClosedError,
  timedOut,
} from "./errors.js";
import type { Standing } from "./standing.js";
import { type CachedNode, type Change, Subtree } from "./subtree.js";
import type { Successors } from "./successors.js";
import { after, onAbort } from "./timers.js";
import { subtree, type Watch } from "./watch.js";

/**
 * A local copy of a subtree, always at one revision. When a call of the session returns, the copy
 * has the changes that precede its response. The cache reads the subtree again and reports the
 * differences after COMPACTED, after a lost session, and after a time in which it was denied access
 * or its server had no room for its watch. Until then, and once it has ended, it keeps its last
 * state. A node that an ACL hides is reported as deleted.
 */
export class TreeCache {
  readonly path: string;
  /** Resolves when the cache stops: with undefined if it or its session was closed, or the error. */
  readonly ended: Promise<PandoError | undefined>;

  readonly #life: AbortController;
  readonly #standing: Standing;
  readonly #tree = new Subtree();
  readonly #listeners = new Set<(change: Change) => unknown>();
  /** Undefined until the subtree has been read. */
  #watch: Watch | undefined;
  #core: Core | undefined;

  private constructor(successors: Successors, path: string, loaded: () => void) {
    this.path = path;
    this.#life = successors.join();
    this.#standing = successors.standing(`the cache of ${path}`);
    this.ended = successors
      .run(this.#life.signal, (core) => this.#follow(core, loaded), this.#standing)
      .catch((why) => {
        if (this.#standing.isOpen) {
          this.#standing.reportEnd(why);
        }
        this.#life.abort(why);
        return why instanceof SessionClosedError ? undefined : why;
      });
  }

  /** @internal */
  static open(
    successors: Successors,
    path: string,
    timeoutMs: number,
    signal?: AbortSignal,
  ): Promise<TreeCache> {
    let timer: NodeJS.Timeout | undefined;
    let forget = () => {};
    return new Promise<TreeCache>((resolve, reject) => {
      const cache: TreeCache = new TreeCache(successors, path, () => resolve(cache));
      timer = after(timeoutMs, () => cache.#life.abort(timedOut(timeoutMs)));
      forget = onAbort(signal, (reason) => cache.#life.abort(reason));
      onAbort(cache.#life.signal, reject);
    }).finally(() => {
      clearTimeout(timer);
      forget();
    });
  }

  /** Whether changes may be missing: it has no server or access, is catching up, or has ended. */
  get stale(): boolean {
    return (this.#watch?.stale ?? true) || !this.#core?.isGuaranteed;
  }

  /** The denial, while the cache is shut out. It catches up when access is back. */
  get error(): PandoError | undefined {
    return this.#standing.error;
  }

  /** The revision of the last change or full read. */
  get revision(): bigint {
    return this.#update().revision;
  }

  /** Returns the node at a full path, or undefined. */
  get(path: string): CachedNode | undefined {
    return this.#update().nodes.get(path);
  }

  /** Returns the names of a node's children, in order. */
  children(path: string): string[] {
    return this.#update().children(path);
  }

  /** Returns all nodes by their paths, in a map that later changes leave alone. */
  snapshot(): { revision: bigint; nodes: Map<string, CachedNode> } {
    const { revision, nodes } = this.#update();
    return { revision, nodes: new Map(nodes) };
  }

  /**
   * Calls `listener` for each later change, once all changes of its revision are applied. The cache
   * does not wait for a promise that the listener returns, and reports the listener's errors as
   * warnings of the process. Returns a function that removes the listener.
   */
  listen(listener: (change: Change) => unknown): () => void {
    const own = (change: Change) => listener(change);
    this.#update();
    this.#listeners.add(own);
    return () => this.#listeners.delete(own);
  }

  close(): void {
    this.#listeners.clear();
    this.#life.abort(closed("the cache was closed"));
  }

  [Symbol.dispose](): void {
    this.close();
  }

  async #follow(core: Core, loaded: () => void): Promise<never> {
    for (;;) {
      await this.#followUntilHidden(core, loaded);
    }
  }

  /**
   * Reads the subtree, and applies its changes. Returns when an ACL hides one of its nodes: the next
   * watch starts without that node, or is refused if the whole subtree is hidden.
   */
  async #followUntilHidden(core: Core, loaded: () => void): Promise<void> {
    const { signal } = this.#life;
    const watch = await core.watchState(subtree(this.path), signal);
    const forget = onAbort(signal, () => watch.close());
    try {
      this.#watch = watch;
      this.#core = core;
      this.#tell(this.#tree.replace(watch.initial, watch.startRevision - 1n));
      this.#standing.markWorking();
      loaded();
      while (await watch.wait()) {
        signal.throwIfAborted();
        this.#update();
      }
      throw closed("the session was closed");
    } catch (thrown) {
      if (!(thrown instanceof PermissionDeniedError)) {
        throw thrown;
      }
    } finally {
      forget();
      watch.close();
    }
  }

  /**
   * Applies the events that have arrived. Reads call this, because #follow may not have run yet.
   */
  #update(): Subtree {
    if (this.#watch?.length && !this.#life.signal.aborted) {
      this.#tell(this.#tree.apply(this.#watch.drain()));
    }
    return this.#tree;
  }

  /** Calls the present listeners, but not from within a read of the cache. */
  #tell(changes: readonly Change[]): void {
    const listeners = [...this.#listeners];
    const warn = (thrown: unknown) =>
      process.emitWarning(`a listener of the cache of ${this.path} failed: ${inspect(thrown)}`);
    queueMicrotask(() => {
      for (const change of changes) {
        for (const listener of listeners.filter((one) => this.#listeners.has(one))) {
          (async () => listener(change))().catch(warn);
        }
      }
    });
  }
}
