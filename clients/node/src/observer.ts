import type { Core } from "./core.js";
import {
  closed,
  LateAnswerError,
  type PandoError,
  SessionClosedError,
  unavailable,
} from "./errors.js";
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
// A stream that replaces a quiet one must answer within this time, or the observer is stale.
const RENEWAL_MAX_MS = 1000;

/** The leader of an election, and then each change. See Session.observe(). */
export class Observer extends Feed<ElectionLeader | null> {
  readonly #name: string;
  readonly #standing: Standing;
  #last: ObserveResponse | undefined;
  #core: Core | undefined;
  /** By performance.now(). */
  #currentUntil = 0;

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

  /** Whether a change may be missing: the observer has no server or access, or has ended. */
  get stale(): boolean {
    return performance.now() >= this.#currentUntil || !this.#core?.isGuaranteed;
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
      this.#core = core;
      this.#receive(response);
    };
    // The stream has no progress messages, so the limit on silence renews a quiet one, too.
    const why = await link.read(ElectionServiceService.observe, request, message, signal).then(
      () => unavailable("the server is going away"),
      (thrown: unknown) => thrown,
    );
    const graceMs = why instanceof LateAnswerError ? RENEWAL_MAX_MS : 0;
    this.#currentUntil = Math.min(this.#currentUntil, performance.now() + graceMs);
    throw why;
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
      this.#currentUntil = FOREVER;
    }
  }
}

function isSame(a: ElectionLeader | undefined, b: ElectionLeader | undefined): boolean {
  return a && b ? a.fencingToken === b.fencingToken && a.data.equals(b.data) : a === b;
}
