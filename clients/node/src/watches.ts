import { type CompactedError, invalid } from "./errors.js";
import type { RequestHeader, ResponseHeader } from "./gen/pando/v1/common.js";
import type { WatchEvent, WatchRequest, WatchResponse } from "./gen/pando/v1/tree.js";
import { EVENTS_MAX, type Home, type Watch } from "./watch.js";

export const TARGETS_MAX = 10_000;

const NEVER = 1n << 63n;

/**
 * All watches of a session, on one stream.
 *
 * A reply must wait for the events that precede it. Its streamRevision covers all streams of the
 * session together, and a stream without events reports its progress only once a second, so
 * separate streams would delay replies. Each watch has its own cursor: the stream starts at the
 * lowest one, and each watch takes the events above its own.
 */
export class Watches implements Home {
  readonly #changed: () => void;
  readonly #moved: () => void;
  #all: Watch[] = [];
  #partial: WatchEvent[] = [];
  #openedAt = NEVER;

  /**
   * Calls `changed` when the stream must be reopened, before it delivers anything else, and `moved`
   * when replies that wait for events may be due.
   */
  constructor(changed: () => void, moved: () => void) {
    this.#changed = changed;
    this.#moved = moved;
  }

  add(watch: Watch): void {
    const targets = this.#all.reduce((sum, other) => sum + other.targets.length, 0);
    if (targets + watch.targets.length > TARGETS_MAX) {
      throw invalid(`a session watches at most ${TARGETS_MAX} targets`, "TOO_LARGE");
    }
    this.#all.push(watch);
    this.#change();
  }

  remove(watch: Watch): void {
    const left = this.#all.filter((other) => other !== watch);
    if (left.length < this.#all.length) {
      this.#all = left;
      this.#change();
    }
  }

  resume(watch: Watch): void {
    watch.lagging = false;
    this.#change();
  }

  /** Returns the request that opens the stream, or undefined if there is nothing to watch. */
  request(header: RequestHeader): WatchRequest | undefined {
    this.disconnected();
    const live = this.#live();
    if (live.length === 0) {
      return undefined;
    }
    return {
      header,
      targets: live.flatMap((watch) => watch.targets),
      startRevision: this.#cursor() + 1n,
      sendInitial: false,
      batchRevisions: true,
    };
  }

  disconnected(): void {
    this.#openedAt = NEVER;
    this.#partial = [];
  }

  /** Gives the events of a message to the watches. */
  take(response: WatchResponse): void {
    if (this.#openedAt === NEVER) {
      this.#openedAt = response.header?.revision ?? 0n;
    }
    this.#partial.push(...response.events);
    if (response.partial) {
      return; // a new stream would start this revision again
    }
    const events = this.#partial;
    this.#partial = [];
    let lags = false;
    for (const watch of this.#live()) {
      watch.put(events.filter((event) => watch.wants(event)));
      watch.passed(response.progressRevision);
      watch.lagging = watch.length > EVENTS_MAX;
      lags ||= watch.lagging;
    }
    if (lags) {
      this.#change();
    } else {
      this.#moved();
    }
  }

  /** Ends the watches that need changes below the error's oldest revision. */
  compacted(error: CompactedError): void {
    const live = this.#live();
    const old = live.filter((watch) => watch.cursor + 1n < error.oldestRevision);
    const gone = old.length > 0 ? old : live;
    this.#all = this.#all.filter((watch) => !gone.includes(watch));
    for (const watch of gone) {
      watch.end(error);
    }
    this.#change();
  }

  /** Returns whether all events that precede a reply with this header are delivered. */
  told(header: ResponseHeader): boolean {
    // When the server sent a reply as old as the stream, it may not have known the stream.
    const due = header.revision <= this.#openedAt ? header.revision : header.streamRevision;
    return due <= this.#cursor();
  }

  /** Ends all watches, with an error if there is one. */
  end(error?: Error): void {
    for (const watch of this.#all) {
      watch.end(error);
    }
    this.#all = [];
  }

  #live(): Watch[] {
    return this.#all.filter((watch) => !watch.lagging);
  }

  #cursor(): bigint {
    let lowest = NEVER;
    for (const watch of this.#live()) {
      if (watch.cursor < lowest) {
        lowest = watch.cursor;
      }
    }
    return lowest;
  }

  #change(): void {
    this.#changed();
    this.#moved();
  }
}
