import { setMaxListeners } from "node:events";
import { applyDefaultAcl } from "./acl.js";
import { describe } from "./addresses.js";
import { Backlog } from "./backlog.js";
import { StreamBudget, type Wait } from "./budget.js";
import type { Credentials } from "./credentials.js";
import { Endpoints } from "./endpoints.js";
import {
  asPandoError,
  closed,
  isDenial,
  isFinal,
  lateAnswer,
  lost,
  PandoError,
  SessionClosedError,
  SessionLostError,
  TimedOutError,
  timedOut,
  UnavailableError,
  unavailable,
  withCause,
  wrongCluster,
} from "./errors.js";
import { RequestHeader, type ResponseHeader } from "./gen/pando/v1/common.js";
import { SessionServiceService } from "./gen/pando/v1/session.js";
import {
  type Compare,
  TreeServiceService,
  WatchRequest,
  type WatchTarget,
  WhoAmIRequest,
} from "./gen/pando/v1/tree.js";
import type { Lease } from "./lease.js";
import { Link } from "./link.js";
import { type Answer, type Body, Operation } from "./operation.js";
import { positive, type Settings } from "./options.js";
import { OwnHolds } from "./own-holds.js";
import type { ReadOptions } from "./requests.js";
import { SilenceLimit } from "./silence.js";
import { findPreferred, type Move, probe } from "./spreading.js";
import { Connection } from "./stream.js";
import { abortable, after, FOREVER, isEndless, onAbort, pause } from "./timers.js";
import type { Watch } from "./watch.js";
import { Watches } from "./watches.js";

/**
 * An event in the life of a session, and its state since then. SUSPENDED and RECONNECTED alternate.
 *
 * - CONNECTED: The session is open. Always the first event.
 * - SUSPENDED: The server is gone or does not answer, and calls wait. Pause work that a lock
 *   protects.
 * - RECONNECTED: The session continues on a server. Its ephemeral nodes still exist.
 * - LOST: The session has ended. Its ephemeral nodes are deleted, or will be. The last event,
 *   unless the option `reopen` follows it with CONNECTED.
 */
export type SessionEvent = "CONNECTED" | "SUSPENDED" | "RECONNECTED" | "LOST";

// A link that lasted this long resets the pause between attempts.
const LINK_GOOD_MS = 1000;
// The pause between two attempts of a call. It doubles while they fail at once.
const CALL_PAUSE_MIN_MS = 20;
const CALL_PAUSE_MAX_MS = 320;
const CLOSE_TIMEOUT_MS = 1000;

/**
 * The state of a session: connecting, attached to one server at a time, and lost.
 *
 *     connect ──► CONNECTED ──► SUSPENDED ──► RECONNECTED ──► …
 *                                   └─ the lease expired, or a server reported the end ─► LOST
 */
export class Core implements Lease {
  readonly settings: Settings;
  id = 0n;
  timeoutMs: number;
  state: SessionEvent | undefined;
  readonly ownHolds = new OwnHolds();
  readonly pipelineSilence = new SilenceLimit();

  readonly #backlog = new Backlog();
  readonly #streams = new StreamBudget();
  readonly #watches: Watches;
  readonly #endpoints: Endpoints;
  readonly #listener: (core: Core, event: SessionEvent) => void;
  readonly #isSuccessor: boolean;
  readonly #over = new AbortController(); // aborted when the session ends, with the reason
  #waiting: (() => void)[] = []; // calls that wait for a link or the end
  #lease: NodeJS.Timeout | undefined; // ends the session
  #leaseEnd = FOREVER; // by performance.now()
  #link: Link | undefined;
  #credentials: Credentials | undefined; // of the latest connection
  #clusterId: bigint;
  #revision: bigint;
  #lastClaim = 0n;
  #token: Buffer | undefined;
  #woken = false;
  #closing = false;

  /** A successor stays in the ensemble of its `predecessor`, or follows one restored from it. */
  constructor(
    settings: Settings,
    listener: (core: Core, event: SessionEvent) => void,
    predecessor?: Core,
  ) {
    this.#listener = listener;
    this.#isSuccessor = predecessor !== undefined;
    this.settings = settings;
    this.timeoutMs = settings.sessionTimeoutMs;
    this.#clusterId = predecessor?.header().clusterId ?? settings.clusterId;
    this.#revision = predecessor?.header().minRevision ?? 0n;
    setMaxListeners(0, this.#over.signal); // any number of locks may wait for it
    this.#endpoints = new Endpoints(settings, predecessor ? predecessor.#endpoints : undefined);
    this.#watches = new Watches(
      () => this.#wake(),
      () => this.#link?.release(),
    );
  }

  // --- Life cycle -----------------------------------------------------------------------------

  /** Finds a server and opens the session. Then keeps it alive until it ends. */
  open(): Promise<void> {
    this.#lease = setTimeout(() => this.#unheard(), this.settings.connectTimeoutMs);
    return new Promise((resolve, reject) => {
      this.#live(resolve).catch((thrown) => {
        this.#finish(asPandoError(thrown));
        reject(this.#end);
      });
    });
  }

  /** Whether the session is lost, closed, or about to be closed. */
  get isOver(): boolean {
    return this.#closing || this.#end !== undefined;
  }

  /**
   * Whether the ensemble still has the session. Asks the clock, because the lease's timer cannot
   * fire while the event loop is blocked.
   */
  get isGuaranteed(): boolean {
    return !this.isOver && performance.now() < this.#leaseEnd;
  }

  /** Says why a call has no answer: the problem of each endpoint, or which server has the call. */
  get problem(): string {
    const server = describe(this.#endpoints.current);
    return this.#link ? `the session's server is ${server}` : this.#failures;
  }

  /** Waits, but throws the reason as soon as the session ends. */
  pause(ms: number): Promise<void> {
    return pause(ms, this.#over.signal);
  }

  /** Ends the session. Without a server to tell, the ensemble ends it after its timeout. */
  async close(): Promise<void> {
    if (this.isOver) {
      return;
    }
    this.#closing = true;
    const timeout = AbortSignal.timeout(CLOSE_TIMEOUT_MS);
    try {
      if (!this.#link && (this.state === "CONNECTED" || this.state === "RECONNECTED")) {
        await this.#linked(timeout); // The session is moving to another server.
      }
      await this.#link?.call(SessionServiceService.close, { header: this.header() }, timeout);
    } catch {
      // the ensemble ends it after its timeout
    }
    this.#finish(closed("the session was closed"));
  }

  /** Runs the session until it ends, and throws the reason. */
  async #live(opened: () => void): Promise<never> {
    for (let move: Move | undefined; ;) {
      const link = await this.#connect(move?.credentials);
      const since = performance.now();
      this.#backlog.rewind();
      this.#link = link;
      if (this.state === undefined || this.state === "SUSPENDED") {
        this.#emit(this.state === undefined ? "CONNECTED" : "RECONNECTED");
      }
      opened();
      link.serve();
      this.#tellWaiting();
      move = await this.#awaitMove(link);
      const why = await link.ended;
      this.#link = undefined;
      this.#over.signal.throwIfAborted();
      if (performance.now() - since > LINK_GOOD_MS) {
        this.#endpoints.wasGood();
      }
      if (this.#isFinal(why)) {
        throw why instanceof SessionLostError ? why : lost(why.message);
      }
      if (move === undefined) {
        this.#leave(why);
      } else {
        this.#endpoints.goTo(move.address);
      }
    }
  }

  /** Ends the link once the session has a better connection to make, and returns that one. */
  async #awaitMove(link: Link): Promise<Move | undefined> {
    const ended = new AbortController();
    void link.ended.then((why) => ended.abort(why));
    const moves = [this.#moveAfterDenial(link, ended.signal)];
    if (!this.settings.orderedEndpoints) {
      moves.push(this.#moveToPreferred(link, ended.signal));
    }
    try {
      return await Promise.race(moves);
    } catch (thrown) {
      link.fail(asPandoError(thrown));
      return undefined;
    }
  }

  async #moveToPreferred(link: Link, ended: AbortSignal): Promise<Move> {
    for (;;) {
      const move = await findPreferred(this.#endpoints, this.settings, this, ended);
      // A program's own call to Lock may lack keepPlace, and would risk its place in a move.
      if (!this.#streams.hasPlaces && !this.#closing) {
        this.#beginMove(link, `moves to ${describe(move.address)}`);
        return move;
      }
    }
  }

  async #moveAfterDenial(link: Link, ended: AbortSignal): Promise<Move> {
    const { settings } = this;
    const address = this.#endpoints.current;
    // The session must not give up a working link for identities that the server refuses.
    const tryOut = (credentials: Credentials) => {
      const [method, request] = [TreeServiceService.whoAmI, WhoAmIRequest.fromPartial({})];
      return probe({ address, credentials }, settings, method, request, this.timeoutMs, ended);
    };
    for (let denial = link.nextDenial(); ;) {
      await abortable(denial, ended);
      denial = link.nextDenial(); // One that comes while the source is asked counts, too.
      const credentials = await settings.credentials.renew(link.credentials, tryOut, ended);
      if (credentials !== undefined && !this.#closing) {
        this.#beginMove(link, "reconnects with new identities");
        return { address, credentials };
      }
    }
  }

  #beginMove(link: Link, what: string): void {
    this.#link = undefined; // From now on, close() waits for the next link.
    link.fail(unavailable(`the session ${what}`));
    this.settings.log("info", `session ${this.id} ${what}`);
  }

  /** Returns a link to the first endpoint that works. The first attempt uses `ready`, if given. */
  async #connect(ready: Credentials | undefined): Promise<Link> {
    for (let credentials = ready; ; credentials = undefined) {
      await this.#endpoints.advance(this.#over.signal);
      this.#over.signal.throwIfAborted();
      const outcome = await this.#attempt(credentials);
      if (outcome instanceof Link) {
        this.#endpoints.succeed();
        return outcome;
      }
      this.#over.signal.throwIfAborted();
      this.#leave(outcome);
    }
  }

  /** Returns a link to the current endpoint, or why there is none. */
  async #attempt(ready: Credentials | undefined): Promise<Link | PandoError> {
    const { settings } = this;
    const { signal } = this.#over;
    const { current, attemptTimeoutMs } = this.#endpoints;
    try {
      this.#credentials = ready ?? (await settings.credentials.load(signal, attemptTimeoutMs));
      signal.throwIfAborted();
    } catch (thrown) {
      return asPandoError(thrown);
    }
    const connection = new Connection(current, settings, this.#credentials, () => this.#token);
    const link = new Link(connection, this, this.#watches);
    const give = () => link.fail(this.#end as PandoError);
    signal.addEventListener("abort", give);
    link.ended.then(() => signal.removeEventListener("abort", give));
    return (await this.#attach(link)) ?? link;
  }

  /** Attaches the session. Returns undefined, or why the link has ended. */
  async #attach(link: Link): Promise<PandoError | undefined> {
    const { attemptTimeoutMs } = this.#endpoints;
    const silent = setTimeout(() => {
      link.fail(
        lateAnswer(`took the connection, and did not answer within ${attemptTimeoutMs} ms`),
      );
    }, attemptTimeoutMs);
    try {
      if (this.id === 0n) {
        await this.#openOn(link);
      }
      const sentAt = performance.now();
      const why = await Promise.race([link.attach(this.#backlog), link.ended]);
      if (why === undefined) {
        this.renew(sentAt, this.timeoutMs);
      }
      return why as PandoError | undefined;
    } catch (thrown) {
      link.fail(asPandoError(thrown));
      return link.ended;
    } finally {
      clearTimeout(silent);
    }
  }

  async #openOn(link: Link): Promise<void> {
    const timeoutMs = BigInt(this.settings.sessionTimeoutMs);
    const request = { header: this.header(), timeoutMs };
    const [opened] = await link.call(SessionServiceService.open, request, this.#over.signal);
    if (opened === undefined) {
      throw unavailable("the server did not open a session");
    }
    this.heard(opened.header);
    this.#token = opened.token;
    this.timeoutMs = Number(opened.timeoutMs);
    this.id = opened.sessionId;
  }

  /** Gives up the current address. Throws the error if no other can do better. */
  #leave(why: PandoError): void {
    const endpoints = this.#endpoints;
    endpoints.fail(why);
    if (this.#isFinal(why)) {
      throw why;
    }
    if (this.state === "CONNECTED" || this.state === "RECONNECTED") {
      this.#emit("SUSPENDED", withCause(why, this.#invalidity));
    }
    const mayFollow = this.id === 0n && !this.settings.clusterId;
    if (mayFollow && endpoints.isRoundOver && endpoints.restoredClusterId !== 0n) {
      this.#clusterId = endpoints.restoredClusterId;
      this.#revision = 0n;
      const id = this.#clusterId.toString(16).padStart(16, "0");
      this.settings.log(
        "warn",
        `the ensemble was restored from a backup: continuing in cluster ${id}`,
      );
      endpoints.wasGood();
    }
  }

  /** An open session outlasts a denial of its connection if its credentials may be renewed. */
  #isFinal(why: PandoError): boolean {
    const mayRecover = this.state !== undefined && this.settings.credentials.mayChange;
    return isFinal(why) && !(mayRecover && isDenial(why));
  }

  get #invalidity(): string | undefined {
    return this.#credentials?.security.invalidity;
  }

  /** The problem of each endpoint, after that of the client's own certificate if it has one. */
  get #failures(): string {
    return [this.#invalidity, this.#endpoints.failures].filter(Boolean).join("; ");
  }

  #unheard(): void {
    const why = this.#failures;
    if (this.state !== undefined) {
      this.#finish(lost(`no server confirmed the session within ${this.timeoutMs} ms: ${why}`));
    } else if (this.#isSuccessor && this.#endpoints.areOfAnotherCluster) {
      this.#finish(wrongCluster(`another ensemble has replaced that of the lost session: ${why}`));
    } else {
      this.#finish(unavailable(`no session within ${this.settings.connectTimeoutMs} ms: ${why}`));
    }
  }

  get #end(): PandoError | undefined {
    return this.#over.signal.aborted ? this.#over.signal.reason : undefined;
  }

  #finish(why: PandoError): void {
    if (this.#end !== undefined) {
      return;
    }
    const end = this.#closing ? closed("the session was closed") : why;
    clearTimeout(this.#lease);
    if (this.state !== undefined && !(end instanceof SessionClosedError)) {
      this.#emit("LOST", end);
    }
    this.#over.abort(end);
    for (const operation of this.#backlog.clear()) {
      operation.abandon(end);
    }
    this.#watches.end(end);
    this.#tellWaiting();
  }

  #emit(event: SessionEvent, cause?: PandoError): void {
    this.state = event;
    const message = `session ${this.id} is ${event} at ${describe(this.#endpoints.current)}`;
    this.settings.log(cause ? "warn" : "info", cause ? `${message}: ${cause.message}` : message);
    this.#listener(this, event);
  }

  // --- Lease, for the links -------------------------------------------------------------------

  header(): RequestHeader {
    return RequestHeader.fromPartial({
      clusterId: this.#clusterId,
      sessionId: this.id,
      minRevision: this.#revision,
    });
  }

  heard(header: ResponseHeader | undefined): void {
    this.#clusterId = header?.clusterId || this.#clusterId;
    if (header !== undefined && header.revision > this.#revision) {
      this.#revision = header.revision;
    }
  }

  renew(sentAt: number, timeLeftMs: number): void {
    // Not after it has run out: a lock that was not held must not be held again.
    if (this.#end === undefined && performance.now() < this.#leaseEnd) {
      this.#leaseEnd = sentAt + timeLeftMs;
      clearTimeout(this.#lease);
      this.#lease = setTimeout(() => this.#unheard(), this.#leaseEnd - performance.now());
    }
  }

  // --- Calls ----------------------------------------------------------------------------------

  /** Runs an operation on the Pipeline. Creates without an ACL get the default one. */
  ask<K extends Body["$case"]>(
    body: Extract<Body, { $case: K }>,
    timeoutMs: number,
    { linearizable = false, signal }: ReadOptions = {},
  ): Promise<Answer<K>> {
    applyDefaultAcl(body, this.settings.defaultAcl);
    const operation = new Operation(body, linearizable, timeoutMs, () => timedOut(timeoutMs));
    if (signal) {
      operation.cancelOn(signal);
    }
    if (this.#end === undefined) {
      this.#backlog.add(operation);
      this.#wake();
    } else {
      operation.abandon(this.#end);
    }
    return operation.answer as Promise<Answer<K>>;
  }

  /** Returns the timeout of a call with these options. */
  timeoutOf(options: { timeoutMs?: number }): number {
    return positive(options.timeoutMs ?? this.settings.operationTimeoutMs);
  }

  /** Returns a claim id that the session has not used. */
  nextClaim(): bigint {
    return ++this.#lastClaim;
  }

  /**
   * Runs `body`, which must be safe to repeat, until a server has answered it. `waits`: the call
   * waits for other clients.
   */
  async call<A>(
    timeoutMs: number,
    body: (link: Link, signal: AbortSignal, deadline: Date | undefined) => Promise<A>,
    { signal, waits }: { signal?: AbortSignal; waits?: Wait } = {},
  ): Promise<A> {
    const deadline = isEndless(timeoutMs) ? undefined : new Date(Date.now() + timeoutMs);
    let last: PandoError | undefined;
    const given = new AbortController();
    const timer = after(timeoutMs, () => given.abort(timedOut(timeoutMs, last)));
    const forget = onAbort(signal, (reason) => given.abort(reason));
    const repeat = async () => {
      for (let pauseMs = CALL_PAUSE_MIN_MS; ; pauseMs = Math.min(2 * pauseMs, CALL_PAUSE_MAX_MS)) {
        const link = await this.#linked(given.signal);
        const began = performance.now();
        try {
          return await body(link, given.signal, deadline);
        } catch (thrown) {
          given.signal.throwIfAborted();
          // The server ends the session before the answer to Close arrives.
          if (this.#closing && thrown instanceof SessionLostError) {
            throw closed("the session was closed");
          }
          if (!mayTryAgain(thrown)) {
            throw thrown;
          }
          last = thrown;
        }
        if (performance.now() - began > CALL_PAUSE_MAX_MS) {
          pauseMs = CALL_PAUSE_MIN_MS;
        }
        await pause(pauseMs, given.signal);
      }
    };
    try {
      return await (waits
        ? this.#streams.waiting(repeat, waits)
        : this.#streams.short(repeat, given.signal));
    } finally {
      clearTimeout(timer);
      forget();
    }
  }

  /** Returns a watch once it has started. The signal cancels only the start. */
  async watch(request: WatchRequest, timeoutMs: number, signal?: AbortSignal): Promise<Watch> {
    this.#over.signal.throwIfAborted();
    const { started, cancel } = this.#watches.add(request, this.#revision);
    const timer = after(timeoutMs, () => cancel(timedOut(timeoutMs)));
    const forget = onAbort(signal, cancel);
    try {
      return await started;
    } finally {
      clearTimeout(timer);
      forget();
    }
  }

  /** Watches one target, starting with its state, and waits without a limit. */
  watchState(target: WatchTarget, signal: AbortSignal | undefined): Promise<Watch> {
    const request = WatchRequest.fromPartial({ targets: [target], sendInitial: true });
    return this.watch(request, FOREVER, signal);
  }

  /** Makes one attempt of Link.check(), which does not queue behind the session's other calls. */
  async check(condition: Compare, signal: AbortSignal): Promise<boolean> {
    return (await this.#linked(signal)).check(condition, signal);
  }

  /** Resolves when a watch may have become stale. */
  interruption(signal: AbortSignal): Promise<void> {
    return this.#watches.interruption(signal);
  }

  #wake(): void {
    if (!this.#woken) {
      this.#woken = true;
      // Calls made in the same turn of the event loop share a message.
      queueMicrotask(() => {
        this.#woken = false;
        this.#link?.wake();
      });
    }
  }

  async #linked(signal: AbortSignal): Promise<Link> {
    while (this.#link === undefined) {
      this.#over.signal.throwIfAborted();
      await abortable(new Promise<void>((resolve) => this.#waiting.push(resolve)), signal);
    }
    return this.#link;
  }

  #tellWaiting(): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const tell of waiting) {
      tell();
    }
  }
}

/**
 * Each attempt has all the time left, so a server's TIMEOUT is the call's. SESSION_MOVED has ended
 * only the link, and the session attaches again.
 */
function mayTryAgain(thrown: unknown): thrown is PandoError {
  return (
    thrown instanceof PandoError &&
    !(thrown instanceof TimedOutError) &&
    (thrown.retriable || thrown instanceof UnavailableError || thrown.reason === "SESSION_MOVED")
  );
}
