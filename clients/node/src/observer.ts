import type { Core } from "./core.js";
import { closed, type PandoError, SessionClosedError, unavailable } from "./errors.js";
import { Feed } from "./feed.js";
import {
  type ElectionLeader,
  ElectionServiceService,
  type ObserveResponse,
} from "./gen/pando/v1/election.js";
import type { Link } from "./link.js";
import type { Standing } from "./standing.js";
import type { Successors } from "./successors.js";
import { FOREVER } from "./timers.js";

// With more unread leaders than this, an observer drops the oldest.
const UNREAD_LEADERS_MAX = 256;

/** The leader of an election, and then each change. See Session.observe(). */
export class Observer extends Feed<ElectionLeader | null> {
  readonly #name: string;
  readonly #standing: Standing;
  #last: ObserveResponse | undefined;

  /** @internal */
  constructor(successors: Successors, name: string) {
    const life = successors.join();
    super(() => life.abort(closed("the observer was closed")));
    this.#name = name;
    this.#standing = successors.standing(`the observer of ${name}`);
    successors
      .run(life.signal, (core) => this.#follow(core, life.signal), this.#standing)
      .catch((why) => {
        this.#standing.reportEnd(why);
        this.end(why instanceof SessionClosedError ? undefined : why);
        life.abort();
      });
  }

  /** The denial, while the observer is shut out. It continues when access is back. */
  get error(): PandoError | undefined {
    return this.#standing.error;
  }

  async #follow(core: Core, life: AbortSignal): Promise<never> {
    // OVERLOADED becomes a result instead of an error, because call() would retry almost at once.
    const overloaded = (why: PandoError) =>
      why.reason === "OVERLOADED" ? why : Promise.reject(why);
    throw await core.call(
      FOREVER,
      (link, signal) => this.#read(core, link, signal).catch(overloaded),
      { signal: life, waits: "observer" },
    );
  }

  async #read(core: Core, link: Link, signal: AbortSignal): Promise<never> {
    // The session's id is left out, because no reply has to be ordered after this stream's events.
    const request = { header: { ...core.header(), sessionId: 0n }, name: this.#name };
    const message = (response: ObserveResponse) => {
      core.heard(response.header);
      this.#standing.markWorking();
      this.#receive(response);
    };
    // The stream has no progress messages, so the limit on silence renews a quiet one, too.
    await link.read(ElectionServiceService.observe, request, message, signal);
    throw unavailable("the server is going away");
  }

  #receive(response: ObserveResponse): void {
    const last = this.#last;
    if ((response.header?.revision ?? 0n) >= (last?.header?.revision ?? 0n)) {
      if (last === undefined || !isSame(last.leader, response.leader)) {
        this.put([response.leader ?? null]);
        if (this.length > UNREAD_LEADERS_MAX) {
          void this.take();
        }
      }
      this.#last = response;
    }
  }
}

function isSame(a: ElectionLeader | undefined, b: ElectionLeader | undefined): boolean {
  return a && b ? a.fencingToken === b.fencingToken && a.data.equals(b.data) : a === b;
}
