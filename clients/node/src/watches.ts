import { MESSAGE_BYTES_MAX, REQUEST_BYTES_MAX, tooLarge } from "./backlog.js";
import { operationFailure, type PandoError, SessionClosedError, unavailable } from "./errors.js";
import type { ResponseHeader } from "./gen/pando/v1/common.js";
import {
  AddWatch,
  type WalkEntry,
  type WatchEvent,
  WatchManyRequest,
  type WatchManyResponse,
  type WatchRequest,
} from "./gen/pando/v1/tree.js";
import { Progress } from "./progress.js";
import { abortable } from "./timers.js";
import { encoded } from "./validation.js";
import { EVENTS_MAX, matches, Watch } from "./watch.js";

// What the id and the start revision of an AddWatch, and its tag and length, may add to it.
const ADD_OVERHEAD_BYTES = 32;
// With these, a message has room for no add, and stays far below 4 MiB.
const CANCELS_MAX = 1 << 16;
// A stream may stay silent this long after a heartbeat has shown that it owes events.
const OVERDUE_MS = 1000;

/** The stream's side of a watch. */
interface Entry {
  readonly request: WatchRequest;
  readonly bytes: number;
  /** The revision that the session had seen when it asked. The watch does not start before it. */
  readonly floor: bigint;
  readonly resolve: (watch: Watch) => void;
  readonly reject: (why: unknown) => void;
  /** Set when it first starts. */
  watch?: Watch;
  initial: WalkEntry[];
  /** Events up to here were delivered, and perhaps more: see Progress. */
  cursor: bigint;
  /** Its id on the stream, or 0. */
  id: bigint;
  /** The number of the message that started it under this id, or 0. */
  startedIn: number;
  /** The server's revision when it last resumed the watch, or 0. */
  resumedAt: bigint;
}

/** What is known of the current stream. */
class StreamState {
  readonly entries = new Map<bigint, Entry>();
  readonly progress = new Progress();
  cancels: bigint[] = [];
  /** Events of a revision that is not complete yet, with the ids of their watches. */
  partial: [WatchEvent, bigint[]][] = [];
  serverId = 0n;
  /** The server's revision when it last started a watch. Later replies know all watches. */
  startedAt = 0n;
  /** The same for the last watch that it resumed. */
  resumedAt = 0n;
  /** The reportRevision that is outstanding, and whether it has been sent. */
  report?: { revision: bigint; sent: boolean };
  /** Set from a heartbeat that shows the stream to be behind until the stream's next message. */
  overdueTimer: NodeJS.Timeout | undefined;
  isOverdue = false;

  clearOverdue(): void {
    clearTimeout(this.overdueTimer);
    this.overdueTimer = undefined;
    this.isOverdue = false;
  }
}

/**
 * All watches of a session, on one WatchMany stream. Performs no I/O.
 *
 *     add ──► unsent ──request──► sent ──take──► started ──10,000 unread──► lagging
 *               ▲                  │                │                          │
 *               └──────────────────┴──disconnected──┴───────── half are read ──┘
 */
export class Watches {
  readonly #changed: () => void;
  readonly #moved: () => void;
  readonly #unsent = new Set<Entry>();
  readonly #lagging = new Set<Entry>();
  /** Their initial state was older than their floor. They wait for the server to catch up. */
  readonly #early = new Set<Entry>();
  /** Watches that the program has and that do not lag. Replies wait for their events. */
  readonly #live = new Set<Entry>();
  /** The live ones that have not started on the current stream. */
  readonly #resuming = new Set<Entry>();
  readonly #awaitingInterruption = new Set<() => void>();
  #stream = new StreamState();
  #lastId = 0n;

  /** Calls `changed` when request() has a message, and `moved` when told() may have turned true. */
  constructor(changed: () => void, moved: () => void) {
    this.#changed = changed;
    this.#moved = moved;
  }

  /** Throws TOO_LARGE if no message can hold the watch. `cancel` rejects `started`. */
  add(
    request: WatchRequest,
    floor: bigint,
  ): { started: Promise<Watch>; cancel(why: unknown): void } {
    const bytes =
      encoded(() => AddWatch.encode({ ...request, watchId: 0n }).finish()).length +
      ADD_OVERHEAD_BYTES;
    if (bytes > REQUEST_BYTES_MAX) {
      throw tooLarge(bytes, REQUEST_BYTES_MAX);
    }
    let entry: Entry;
    const started = new Promise<Watch>((resolve, reject) => {
      entry = {
        request,
        bytes,
        floor,
        resolve,
        reject,
        initial: [],
        cursor: 0n,
        id: 0n,
        startedIn: 0,
        resumedAt: 0n,
      };
      this.#send(entry);
    });
    return { started, cancel: (why) => entry.watch ?? this.#end(entry, why) };
  }

  /** Returns the next message for the stream, without a header, or undefined if there is none. */
  request(): WatchManyRequest | undefined {
    const stream = this.#stream;
    const request = WatchManyRequest.fromPartial({});
    request.cancel = stream.cancels.splice(0, CANCELS_MAX);
    let bytes = request.cancel.length * ADD_OVERHEAD_BYTES;
    for (const entry of this.#unsent) {
      if (bytes > 0 && bytes + entry.bytes > MESSAGE_BYTES_MAX) {
        break;
      }
      bytes += entry.bytes;
      this.#unsent.delete(entry);
      entry.id = ++this.#lastId;
      entry.initial = [];
      stream.entries.set(entry.id, entry);
      const resumed = entry.watch && { startRevision: entry.cursor + 1n, sendInitial: false };
      request.add.push({ ...entry.request, ...resumed, watchId: entry.id });
    }
    if (stream.report?.sent === false) {
      stream.report.sent = true;
      request.reportRevision = stream.report.revision;
    }
    return bytes > 0 || request.reportRevision > 0n ? request : undefined;
  }

  /** Prepares for a new stream, on which each watch continues after its cursor. */
  disconnected(): void {
    for (const entry of [...this.#stream.entries.values(), ...this.#early]) {
      this.#leave(entry);
      this.#send(entry);
    }
    this.#early.clear();
    this.#forgetStream();
  }

  /** Finds a silent stream long before its limit on silence is reached, if it owes events. */
  noteHeartbeat(header: ResponseHeader | undefined): void {
    const stream = this.#stream;
    if (header !== undefined && stream.overdueTimer === undefined && !this.told(header)) {
      stream.overdueTimer = setTimeout(() => {
        stream.isOverdue = true;
        this.#interrupt();
      }, OVERDUE_MS);
    }
  }

  /** Resolves when a stream next ends or is overdue, or when a server next ends a watch. */
  async interruption(signal: AbortSignal): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#awaitingInterruption.add(resolve);
    try {
      await abortable(promise, signal);
    } finally {
      this.#awaitingInterruption.delete(resolve);
    }
  }

  /** Handles a message of the stream. */
  take(response: WatchManyResponse): void {
    const stream = this.#stream;
    const revision = response.header?.revision ?? 0n;
    stream.clearOverdue();
    stream.serverId = response.header?.serverId ?? 0n;
    for (const { watchId, nodes } of response.initial) {
      const initial = stream.entries.get(watchId)?.initial;
      for (const node of nodes) {
        initial?.push(node);
      }
    }
    for (const { watchId, progressRevision } of response.started) {
      const entry = stream.entries.get(watchId);
      if (entry !== undefined) {
        stream.startedAt = revision;
        this.#start(entry, progressRevision);
      }
    }
    const full = this.#deliver(this.#complete(response));
    for (const { watchId, error } of response.ended) {
      const entry = stream.entries.get(watchId);
      if (entry !== undefined) {
        stream.entries.delete(watchId);
        this.#end(entry, error ? operationFailure(error) : unavailable("the watch was ended"));
        this.#interrupt();
      }
    }
    stream.progress.record(response.progressRevision);
    if (stream.report !== undefined && stream.report.revision <= response.progressRevision) {
      stream.report = undefined;
    }
    // Without events, only a report tells that the resumed watches have caught up.
    if (stream.resumedAt > response.progressRevision) {
      this.#askReport(stream.resumedAt);
    }
    for (const entry of full.filter((one) => this.#live.has(one))) {
      this.#leave(entry);
      this.#live.delete(entry);
      this.#lagging.add(entry);
    }
    for (const entry of this.#early) {
      if (entry.floor <= revision) {
        this.#early.delete(entry);
        this.#send(entry);
      } else {
        this.#askReport(entry.floor);
      }
    }
    this.#moved();
  }

  /** Returns whether all events that precede a reply with this header are delivered. */
  told(header: ResponseHeader): boolean {
    if (this.#live.size === 0 || this.#resuming.size > 0) {
      return this.#live.size === 0;
    }
    const { serverId, startedAt, progress } = this.#stream;
    // streamRevision covers only the watches that the reply's server knew at the time.
    if (header.serverId === serverId && header.revision > startedAt) {
      return header.streamRevision <= progress.current;
    }
    if (header.revision > progress.current) {
      this.#askReport(header.revision);
    }
    return header.revision <= progress.current;
  }

  /** Ends all watches, and forgets the stream. */
  end(why: PandoError): void {
    const { entries } = this.#stream;
    this.#forgetStream();
    for (const entry of [...entries.values(), ...this.#unsent, ...this.#lagging, ...this.#early]) {
      this.#end(entry, why);
    }
  }

  #forgetStream(): void {
    this.#stream.clearOverdue();
    this.#stream = new StreamState();
    this.#interrupt();
  }

  #interrupt(): void {
    for (const tell of this.#awaitingInterruption) {
      tell();
    }
  }

  #send(entry: Entry): void {
    this.#unsent.add(entry);
    if (entry.watch !== undefined) {
      this.#live.add(entry);
      this.#resuming.add(entry);
    }
    this.#changed();
  }

  #start(entry: Entry, progress: bigint): void {
    entry.startedIn = this.#stream.progress.next;
    this.#resuming.delete(entry);
    if (entry.watch !== undefined) {
      this.#stream.resumedAt = this.#stream.startedAt;
      entry.resumedAt = this.#stream.startedAt;
      return;
    }
    // Behind a proxy, the stream's server may be behind the one that the session has read from.
    const early = entry.request.startRevision === 0n && progress < entry.floor;
    if (early && entry.request.sendInitial) {
      this.#leave(entry);
      this.#early.add(entry);
      return;
    }
    entry.cursor = early ? entry.floor : progress;
    const home = {
      closed: () => this.#end(entry, undefined),
      hasRoom: () => this.#lagging.delete(entry) && this.#send(entry),
      isCurrent: () =>
        entry.startedIn > 0 &&
        !this.#stream.isOverdue &&
        this.#stream.progress.since(entry.startedIn) >= entry.resumedAt,
    };
    entry.watch = new Watch(home, entry.request.targets, entry.initial, entry.cursor);
    this.#live.add(entry);
    entry.resolve(entry.watch);
  }

  /** Returns the events of the revisions that the message completes, and keeps the others. */
  #complete({ events, matches, partial }: WatchManyResponse): [WatchEvent, bigint[]][] {
    const all = this.#stream.partial;
    for (const [i, event] of events.entries()) {
      all.push([event, matches[i]?.watchIds ?? []]);
    }
    const last = all.at(-1)?.[0].revision;
    const end = partial ? all.findIndex(([event]) => event.revision === last) : all.length;
    return all.splice(0, end);
  }

  /** Returns the watches that have too many unread events afterwards. */
  #deliver(events: [WatchEvent, bigint[]][]): Entry[] {
    const reached = new Map<Entry, bigint>();
    for (const [event, ids] of events) {
      for (const id of ids) {
        const entry = this.#stream.entries.get(id);
        if (entry !== undefined && event.revision > entry.cursor) {
          entry.watch?.put([ids.length > 1 ? asRequested(event, entry.request) : event]);
          reached.set(entry, event.revision);
        }
      }
    }
    for (const [entry, revision] of reached) {
      entry.cursor = revision;
    }
    return [...reached.keys()].filter((entry) => (entry.watch?.length ?? 0) > EVENTS_MAX);
  }

  /** Takes a watch off the stream, and brings its cursor up to date. */
  #leave(entry: Entry): void {
    const stream = this.#stream;
    if (stream.entries.delete(entry.id)) {
      const progress = entry.startedIn > 0 ? stream.progress.since(entry.startedIn) : 0n;
      entry.cursor = progress > entry.cursor ? progress : entry.cursor;
      stream.cancels.push(entry.id);
      this.#changed();
    }
    entry.id = 0n;
    entry.startedIn = 0;
  }

  #end(entry: Entry, why: unknown): void {
    this.#leave(entry);
    for (const set of [this.#unsent, this.#lagging, this.#early, this.#live, this.#resuming]) {
      set.delete(entry);
    }
    entry.reject(why);
    entry.watch?.end(why instanceof SessionClosedError ? undefined : (why as Error | undefined));
    // Not at once: take() may be in the middle of a message.
    queueMicrotask(this.#moved);
  }

  #askReport(revision: bigint): void {
    if (this.#stream.report === undefined) {
      this.#stream.report = { revision, sent: false };
      this.#changed();
    }
  }
}

/** Returns the event without its data, if only another watch has asked for that. */
function asRequested(event: WatchEvent, { targets }: WatchRequest): WatchEvent {
  const wanted = () => targets.some((target) => target.withData && matches(target, event));
  return event.data === undefined || wanted() ? event : { ...event, data: undefined };
}
