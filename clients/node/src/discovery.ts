import type { TreeCache } from "./cache.js";
import type { PandoError } from "./errors.js";
import { type Change, split } from "./subtree.js";

/** What has happened to a member. A deleted one has its last data. */
export interface MemberChange {
  readonly kind: Change["kind"];
  readonly name: string;
  readonly data: Buffer | undefined;
}

/** The children of a node, such as registrations. Recovers as a TreeCache does. */
export class Discovery {
  readonly #cache: TreeCache;

  /** @internal */
  constructor(cache: TreeCache) {
    this.#cache = cache;
  }

  /** See TreeCache.ended. */
  get ended(): Promise<PandoError | undefined> {
    return this.#cache.ended;
  }

  /** See TreeCache.stale. */
  get stale(): boolean {
    return this.#cache.stale;
  }

  /** See TreeCache.error. */
  get error(): PandoError | undefined {
    return this.#cache.error;
  }

  /** Returns the data of each member by its name, in the order of the names. */
  members(): Map<string, Buffer | undefined> {
    const cache = this.#cache;
    const prefix = cache.path === "/" ? "/" : `${cache.path}/`;
    return new Map(
      cache.children(cache.path).map((name) => [name, cache.get(prefix + name)?.data]),
    );
  }

  /** See TreeCache.listen(). */
  listen(listener: (change: MemberChange) => unknown): () => void {
    return this.#cache.listen(({ kind, path, old, node }) => {
      const [parent, name] = split(path);
      const isMember = parent === this.#cache.path && name !== "";
      return isMember && listener({ kind, name, data: (node ?? old)?.data });
    });
  }

  close(): void {
    this.#cache.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }
}
