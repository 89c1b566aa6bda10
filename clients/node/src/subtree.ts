import { isDeepStrictEqual } from "node:util";
import type { Stat } from "./gen/pando/v1/common.js";
import { EventKind, type WalkEntry, type WatchEvent } from "./gen/pando/v1/tree.js";

/** A node of a cache. Its Stat lacks the numbers that change with its children. */
export interface CachedNode {
  readonly path: string;
  /** Undefined for null data. Shared by all readers: do not change it. */
  readonly data: Buffer | undefined;
  readonly stat: Readonly<Omit<Stat, "childrenCount" | "childrenRevision" | "childrenVersion">>;
}

/** What has happened to a node of a cache. "changed" is new data or a new ACL. */
export type Change = { readonly path: string; readonly revision: bigint } & (
  | { readonly kind: "created"; readonly old?: undefined; readonly node: CachedNode }
  | { readonly kind: "changed"; readonly old: CachedNode; readonly node: CachedNode }
  | { readonly kind: "deleted"; readonly old: CachedNode; readonly node?: undefined }
);

/** Returns the parent and the name of a node other than the root. */
export function split(path: string): [string, string] {
  const slash = path.lastIndexOf("/");
  return [path.slice(0, Math.max(slash, 1)), path.slice(slash + 1)];
}

/** The nodes of a subtree at one revision. Performs no I/O. */
export class Subtree {
  revision = 0n;
  readonly nodes = new Map<string, CachedNode>();
  /** The names of the children of each node that has some. */
  readonly #names = new Map<string, Set<string>>();

  /** Returns the names of a node's children, in the order of the servers: that of their bytes. */
  children(path: string): string[] {
    const names = [...(this.#names.get(path) ?? [])].map((name) => Buffer.from(name));
    return names.sort(Buffer.compare).map(String);
  }

  /** Applies the events of whole revisions. */
  apply(events: readonly WatchEvent[]): Change[] {
    const changes: Change[] = [];
    for (const event of events) {
      this.revision = event.revision;
      const old = this.nodes.get(event.path);
      if (event.kind !== EventKind.DELETED) {
        const data = event.kind === EventKind.ACL_CHANGED ? (event.data ?? old?.data) : event.data;
        changes.push(this.#put(cached(event.path, data, event.stat)));
      } else if (old !== undefined) {
        changes.push(this.#remove(old));
      }
    }
    return changes;
  }

  /** Takes a newer state. Returns the deletions, children first, and then the other differences. */
  replace(entries: readonly WalkEntry[], revision: bigint): Change[] {
    this.revision = revision;
    const fresh = new Map(entries.map(({ path, data, stat }) => [path, cached(path, data, stat)]));
    const changes = [...this.nodes.values()]
      .filter((old) => fresh.get(old.path)?.stat.createRevision !== old.stat.createRevision)
      .sort((a, b) => b.path.length - a.path.length)
      .map((old) => this.#remove(old));
    for (const node of fresh.values()) {
      if (!isDeepStrictEqual(this.nodes.get(node.path)?.stat, node.stat)) {
        changes.push(this.#put(node));
      }
    }
    return changes;
  }

  #put(node: CachedNode): Change {
    const { path } = node;
    const old = this.nodes.get(path);
    this.nodes.set(path, node);
    if (old !== undefined) {
      return { kind: "changed", path, revision: this.revision, old, node };
    }
    if (path !== "/") {
      const [parent, name] = split(path);
      this.#names.set(parent, (this.#names.get(parent) ?? new Set<string>()).add(name));
    }
    return { kind: "created", path, revision: this.revision, node };
  }

  #remove(old: CachedNode): Change {
    const [parent, name] = split(old.path);
    const names = this.#names.get(parent);
    if (names?.delete(name) && names.size === 0) {
      this.#names.delete(parent);
    }
    this.nodes.delete(old.path);
    return { kind: "deleted", path: old.path, revision: this.revision, old };
  }
}

function cached(path: string, data: Buffer | undefined, full: Stat | undefined): CachedNode {
  const {
    childrenCount: _count,
    childrenRevision: _revision,
    childrenVersion: _version,
    ...stat
  } = full as Stat;
  // A copy, because a decoded field keeps its whole message in memory.
  return { path, data: data && Buffer.from(data), stat };
}
