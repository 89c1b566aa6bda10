import { Claim, claim, type Grant, type WaitOptions } from "./claim.js";
import type { Core } from "./core.js";
import {
  closed,
  noNode,
  type PandoError,
  SessionClosedError,
  TimedOutError,
  unavailable,
} from "./errors.js";
import { Feed } from "./feed.js";
import {
  type ElectionLeader,
  ElectionServiceService,
  type ObserveResponse,
} from "./gen/pando/v1/election.js";
import { LockRequest } from "./gen/pando/v1/lock.js";
import type { Link } from "./link.js";
import { bytes, type CallOptions, type Data } from "./requests.js";
import type { Successors } from "./successors.js";
import { FOREVER, onAbort } from "./timers.js";
import { Transaction } from "./transaction.js";

// Beyond these, an observer forgets the oldest.
const UNREAD_LEADERS_MAX = 256;
const RPCS = { enter: ElectionServiceService.campaign, leave: ElectionServiceService.resign };

/** The leadership of an election. */
export class Leadership extends Claim {
  readonly #core: Core;

  /** @internal */
  constructor(grant: Grant) {
    super(grant);
    this.#core = grant.core;
  }

  /** Replaces the data that others see of the leader. Throws NoNodeError if it leads no more. */
  async proclaim(data: Data, options: CallOptions = {}): Promise<void> {
    const path = this.ownershipPath;
    const set = new Transaction(this.#core).if(this.guard).set(path, data);
    if (!(await set.commit(options)).comparedTrue) {
      throw noNode(`the leadership has ended: ${path} was deleted`, path);
    }
  }

  /** The same as release(). */
  resign(options: CallOptions = {}): Promise<void> {
    return this.release(options);
  }
}

export async function campaign(
  core: Core,
  name: string,
  data: Data | undefined,
  options: WaitOptions,
): Promise<Leadership> {
  const request = LockRequest.fromPartial({ name, data: bytes(data) });
  return new Leadership(await claim(core, RPCS, request, options));
}

export async function* leaderships(
  successors: Successors,
  name: string,
  data: Data | undefined,
  signal: AbortSignal | undefined,
): AsyncGenerator<Leadership, void> {
  const life = successors.join();
  // This is apart from `life`, whose end may close the successor while it still leads.
  const waiting = new AbortController();
  const stop = (reason: unknown) => waiting.abort(reason);
  const forget = onAbort(signal, stop);
  onAbort(life.signal, stop);
  const enter = (core: Core) => campaign(core, name, data, { signal: waiting.signal });
  try {
    for (;;) {
      const leadership = await successors.run(waiting.signal, enter, () => true);
      try {
        yield leadership;
      } finally {
        // After a timeout, the release goes on in the background.
        await leadership
          .resign()
          .catch((why) => why instanceof TimedOutError || Promise.reject(why));
      }
    }
  } catch (thrown) {
    if (!(thrown instanceof SessionClosedError)) {
      throw thrown;
    }
  } finally {
    forget();
    life.abort();
  }
}

export function observe(successors: Successors, name: string): Feed<ElectionLeader | null> {
  const life = successors.join();
  const feed = new Feed<ElectionLeader | null>(() => life.abort(closed("the observer was closed")));
  let last: ObserveResponse | undefined;
  const take = (response: ObserveResponse) => {
    if ((response.header?.revision ?? 0n) >= (last?.header?.revision ?? 0n)) {
      if (last === undefined || !isSame(last.leader, response.leader)) {
        feed.put([response.leader ?? null]);
        if (feed.length > UNREAD_LEADERS_MAX) {
          void feed.take();
        }
      }
      last = response;
    }
  };
  const read = async (core: Core, link: Link, signal: AbortSignal) => {
    // Without the session, because no reply waits for this stream.
    const request = { header: { ...core.header(), sessionId: 0n }, name };
    const message = (response: ObserveResponse) => {
      core.heard(response.header);
      take(response);
    };
    await link.read(ElectionServiceService.observe, request, message, signal);
    throw unavailable("the server is going away");
  };
  const end = (why: unknown) => {
    successors.report(`the observer of ${name}`, why);
    feed.end(why instanceof SessionClosedError ? undefined : (why as Error));
    life.abort();
  };
  const follow = async (core: Core) => {
    const how = { signal: life.signal, waits: "observer" } as const;
    // As a result, because call() would ask an overloaded server again almost at once.
    const overloaded = (why: PandoError) =>
      why.reason === "OVERLOADED" ? why : Promise.reject(why);
    throw await core.call(
      FOREVER,
      (link, signal) => read(core, link, signal).catch(overloaded),
      how,
    );
  };
  successors.run(life.signal, follow, () => last !== undefined).catch(end);
  return feed;
}

function isSame(a: ElectionLeader | undefined, b: ElectionLeader | undefined): boolean {
  return a && b ? a.fencingToken === b.fencingToken && a.data.equals(b.data) : a === b;
}
