/** What locks and leaderships share: waiting in a queue, noticing a loss, and leaving. */

import type { Core } from "./core.js";
import {
  InvalidError,
  lockBusy,
  NoNodeError,
  type PandoError,
  PermissionDeniedError,
  SessionLostError,
  TimedOutError,
  timedOut,
  UnauthenticatedError,
  unavailable,
} from "./errors.js";
import type { RequestHeader, ResponseHeader } from "./gen/pando/v1/common.js";
import { type LockRequest, type LockResponse, UnlockRequest } from "./gen/pando/v1/lock.js";
import { type Compare, CompareSubject } from "./gen/pando/v1/tree.js";
import { PlaceWatch } from "./place.js";
import type { CallOptions } from "./requests.js";
import { CALL_SILENCE_MAX_MS } from "./silence.js";
import { SingleUse } from "./single-use.js";
import type { Method } from "./stream.js";
import { abortable, after, FOREVER, isEndless, onAbort, REFUSED_PAUSE_MS } from "./timers.js";
import { equals } from "./transaction.js";
import { CALL, checkOptions } from "./validation.js";

// Time for the server's answer to arrive after the timeout of a wait.
const ANSWER_GRACE_MS = 1000;

/** Options of a call that waits for other clients. The operation timeout does not apply. */
export interface WaitOptions {
  /**
   * After this long, the call throws LockBusyError if others hold the lock, and UnavailableError if
   * no server has said so. 0: tries once. Default: no limit.
   */
  timeoutMs?: number;
  /** Cancels the wait, which then throws the signal's reason. A lock that is held stays held. */
  signal?: AbortSignal;
}

/** The rpcs that enter and leave a queue: those of LockService or ElectionService. */
export interface QueueRpcs {
  enter: Method<LockRequest, LockResponse>;
  leave: Method<UnlockRequest, { header?: ResponseHeader | undefined }>;
}

/** A place that has been granted, and the watch of its node. */
export interface Grant {
  core: Core;
  rpcs: QueueRpcs;
  /** The path of the lock or the election. */
  name: string;
  place: LockResponse;
  watch: PlaceWatch;
}

/** Waits until a new claim is granted. After any error, the claim leaves the queue. */
export function claim(
  core: Core,
  rpcs: QueueRpcs,
  request: LockRequest,
  options: WaitOptions,
): Promise<Grant> {
  return core.ownHolds.follow(request.name, core.settings.log, wait(core, rpcs, request, options));
}

async function wait(
  core: Core,
  rpcs: QueueRpcs,
  request: LockRequest,
  { timeoutMs = FOREVER, signal }: WaitOptions,
): Promise<Grant> {
  if (!(timeoutMs >= 0)) {
    throw new RangeError("the timeout of a wait must be at least 0 ms");
  }
  signal?.throwIfAborted();
  const until = performance.now() + Number(timeoutMs);
  const leftMs = () => Math.max(Math.ceil(until - performance.now()), 0);
  const graceMs = timeoutMs === 0 ? core.settings.operationTimeoutMs : ANSWER_GRACE_MS;
  for (;;) {
    // All attempts have the same claimId, so that the claim keeps its position.
    const claimId = core.nextClaim();
    let attemptsCount = 0;
    const attempt = (header: RequestHeader) => {
      attemptsCount++;
      const waitTimeoutMs = isEndless(timeoutMs) ? undefined : BigInt(leftMs());
      return { ...request, header, claimId, waitTimeoutMs, keepPlace: true };
    };
    let place: LockResponse | undefined;
    try {
      // The call has no deadline, so that the server's TIMEOUT is always a verdict on the lock.
      const answers = await core.call(
        leftMs() + graceMs,
        (link, given) =>
          link
            .call(rpcs.enter, attempt(core.header()), given)
            .catch((thrown) => classify(thrown, leftMs())),
        { signal, waits: "place" },
      );
      place = answers[0] as LockResponse;
      return {
        core,
        rpcs,
        name: request.name,
        place,
        watch: await PlaceWatch.open(core, place, signal),
      };
    } catch (thrown) {
      // If the only attempt was not authenticated, there is no place. A release would be refused as
      // well, and each try of the caller would leave one more behind.
      if (place !== undefined) {
        void leave(core, rpcs, { ownershipPath: place.ownershipPath });
      } else if (attemptsCount > 1 || !(thrown instanceof UnauthenticatedError)) {
        void leave(core, rpcs, { name: request.name, claimId });
      }
      // NO_NODE: the place was deleted while it waited, or as soon as it was granted.
      if (signal?.aborted || !(thrown instanceof NoNodeError)) {
        throw thrown;
      }
    }
  }
}

/**
 * Throws the error of Lock or Campaign. A TIMEOUT at the end of the wait that is not retriable says
 * that others hold the lock. An error that says nothing of the lock becomes one that is retried.
 */
function classify(thrown: PandoError, leftMs: number): never {
  if (thrown instanceof TimedOutError && !thrown.retriable && leftMs === 0) {
    throw lockBusy(thrown);
  }
  const saysNothing = ["TIMEOUT", "COMPACTED", "SESSION_MOVED"].includes(thrown?.reason);
  throw saysNothing ? unavailable(thrown.message) : thrown;
}

/** Repeats the release until the place is gone or the session has ended. It never throws. */
async function leave(core: Core, rpcs: QueueRpcs, place: Partial<UnlockRequest>): Promise<void> {
  const request = UnlockRequest.fromPartial(place);
  const silenceMaxMs = Math.min(core.settings.operationTimeoutMs, CALL_SILENCE_MAX_MS);
  for (let hasWarned = false; !core.isOver; hasWarned = true) {
    try {
      await core.call(FOREVER, (link, signal) =>
        link.call(rpcs.leave, { ...request, header: core.header() }, signal, { silenceMaxMs }),
      );
      return;
    } catch (thrown) {
      // An invalid name has no place, and a session needs no permission for a place of its own.
      const hasNoPlace = thrown instanceof InvalidError || thrown instanceof PermissionDeniedError;
      if (hasNoPlace || thrown instanceof SessionLostError || core.isOver) {
        return;
      }
      if (!hasWarned) {
        const what = request.ownershipPath || request.name;
        core.settings.log("warn", `cannot release ${what}, and will keep trying: ${thrown}`);
      }
    }
    await core.pause(REFUSED_PAUSE_MS).catch(() => {});
  }
}

/** A lock or a leadership that has been granted. One `await using` may release it. */
export class Claim {
  /**
   * For an exclusive lock, this is higher than the token of every earlier holder. Holders that
   * share a lock, such as two readers, may get it in any order, so the later one may have the lower
   * token.
   */
  readonly fencingToken: bigint;
  /** The ephemeral node that is this holder's place. */
  readonly ownershipPath: string;
  /** The condition for transactions that holds for as long as the place exists. */
  readonly guard: Compare;

  readonly #grant: Grant;
  readonly #lost = new AbortController();
  readonly #use = new SingleUse();
  readonly #endHold: () => void;
  #left: Promise<void> | undefined;
  #isReleased = false;

  /** @internal */
  constructor(grant: Grant) {
    this.#grant = grant;
    this.#endHold = grant.core.ownHolds.add(grant.name);
    this.fencingToken = grant.place.fencingToken;
    this.ownershipPath = grant.place.ownershipPath;
    this.guard = equals(this.ownershipPath, CompareSubject.CREATE_REVISION, this.fencingToken);
    onAbort(grant.watch.over, (why) => {
      if (!this.#isReleased) {
        this.#left = this.#leave(); // the place may still exist
        this.#lost.abort(why);
      }
    });
  }

  /**
   * Aborts when the node is deleted, the holder is shut out, or the session is lost or closed; not
   * on release(). Its reason is a PandoError that says which.
   */
  get lost(): AbortSignal {
    return this.#lost.signal;
  }

  /** False once it is released or lost. */
  get held(): boolean {
    return this.#left === undefined && this.#grant.core.isGuaranteed;
  }

  /**
   * Gives the place up. May be repeated, and does nothing after a loss. After TimedOutError, the
   * release continues in the background.
   */
  async release(options: CallOptions = {}): Promise<void> {
    checkOptions(options, CALL);
    if (this.lost.aborted) {
      return;
    }
    const { core } = this.#grant;
    const timeoutMs = core.timeoutOf(options);
    this.#isReleased = true;
    this.#left ??= this.#leave();
    const late = new AbortController();
    const timer = after(timeoutMs, () => late.abort(timedOut(timeoutMs)));
    const forget = onAbort(options.signal, (reason) => late.abort(reason));
    try {
      await abortable(this.#left, late.signal);
    } finally {
      clearTimeout(timer);
      forget();
    }
  }

  get [Symbol.asyncDispose](): () => Promise<void> {
    return this.#use.disposer(`the hold of ${this.ownershipPath}`, () => this.release());
  }

  #leave(): Promise<void> {
    const { core, rpcs, watch } = this.#grant;
    this.#endHold();
    watch.close();
    return leave(core, rpcs, { ownershipPath: this.ownershipPath });
  }
}
