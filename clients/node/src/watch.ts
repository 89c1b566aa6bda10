import { Feed } from "./feed.js";
import {
  EventKind,
  type WalkEntry,
  type WatchEvent,
  WatchKind,
  type WatchTarget,
} from "./gen/pando/v1/tree.js";

/** A watch with more unread events is lagging: it leaves the stream until half are read. */
export const EVENTS_MAX = 10_000;

/** Returns a target for all changes of one node. */
export function node(path: string): WatchTarget {
  return { path, kind: WatchKind.NODE, withData: true, once: false };
}

/** Returns a target for the creation and deletion of a node's children. */
export function children(path: string): WatchTarget {
  return { path, kind: WatchKind.CHILDREN, withData: true, once: false };
}

/** Returns a target for all changes of a node and its descendants. */
export function subtree(path: string): WatchTarget {
  return { path, kind: WatchKind.SUBTREE, withData: true, once: false };
}

/** Returns whether the target selects the event, by the same rules as the server. */
export function matches(target: WatchTarget, event: WatchEvent): boolean {
  if (target.kind === WatchKind.CHILDREN) {
    const createdOrDeleted = event.kind === EventKind.CREATED || event.kind === EventKind.DELETED;
    const parent = event.path.slice(0, Math.max(event.path.lastIndexOf("/"), 1));
    return createdOrDeleted && event.path !== "/" && parent === target.path;
  }
  if (event.path === target.path) {
    return true;
  }
  const below = target.path === "/" ? "/" : `${target.path}/`;
  return target.kind === WatchKind.SUBTREE && event.path.startsWith(below);
}

/** What a watch needs from the watches of its session. */
export interface Home {
  closed(): void;
  /** Called when no more than half of EVENTS_MAX are unread. */
  hasRoom(): void;
  /** Whether the watch is on a stream, and has caught up with its server. */
  isCurrent(): boolean;
}

/**
 * The events of some targets, each exactly once, in order and without gaps. It ends with
 * CompactedError if changes it needs have been discarded, and when the session ends.
 */
export class Watch extends Feed<WatchEvent> {
  readonly targets: readonly WatchTarget[];
  /** With sendInitial: the state before the events. */
  readonly initial: readonly WalkEntry[];
  /** The revision from which the watch has all events. */
  readonly startRevision: bigint;

  readonly #home: Home;

  /** @internal */
  constructor(
    home: Home,
    targets: readonly WatchTarget[],
    initial: readonly WalkEntry[],
    cursor: bigint,
  ) {
    super(() => home.closed());
    this.#home = home;
    this.targets = targets;
    this.initial = initial;
    this.startRevision = cursor + 1n;
  }

  /** Whether events are held up: the watch has no server, is catching up, or has ended. */
  get stale(): boolean {
    return !this.#home.isCurrent();
  }

  protected override taken(): void {
    if (this.length <= EVENTS_MAX / 2) {
      this.#home.hasRoom();
    }
  }
}
