import type { Backlog } from "./backlog.js";
import { Beat } from "./beat.js";
import type { Credentials } from "./credentials.js";
import {
  isDenial,
  lateAnswer,
  operationFailure,
  type PandoError,
  UnavailableError,
  unavailable,
} from "./errors.js";
import type { ResponseHeader } from "./gen/pando/v1/common.js";
import {
  type Compare,
  TreeServiceService,
  type WatchManyRequest,
  type WatchManyResponse,
} from "./gen/pando/v1/tree.js";
import type { Lease } from "./lease.js";
import { Pipeline } from "./pipeline.js";
import { Queue } from "./queue.js";
import { CALL_SILENCE_MAX_MS, SilenceLimit, SilenceTimer } from "./silence.js";
import { type Connection, type Method, REOPEN_PAUSE_MS, Stream, shouldReopen } from "./stream.js";
import { abortable, after, onAbort } from "./timers.js";
import type { Watches } from "./watches.js";

// The usual limit on the silence of a WatchMany, after which it is opened again. The limit is at
// least half of the session's timeout.
const WATCH_SILENCE_MAX_MS = 30_000;
// Pause before a WatchMany is opened again that a proxy has refused.
const PROXY_PAUSE_MS = 300;

/** When one attempt of a call ends without an answer. */
export interface CallLimits {
  /** The server is told of it. */
  deadline?: Date;
  /** After this long without a message, it fails as if its connection had broken. Default: 20 s. */
  silenceMaxMs?: number;
}

interface Held {
  header: ResponseHeader | undefined;
  told: () => void;
  lost: (why: PandoError) => void;
}

/**
 * The connection of a session to one server: a Pipeline, a KeepAlive and a WatchMany stream. It ends
 * when one of the first two fails, or when a server fails the third. The session then connects to
 * the next server.
 */
export class Link {
  /** Resolves with the reason when the link has ended. */
  readonly ended: Promise<PandoError>;

  readonly #connection: Connection;
  readonly #lease: Lease;
  readonly #watches: Watches;
  readonly #held = new Queue<Held>();
  readonly #onEnd = new Set<(why: PandoError) => void>();
  #end: ((why: PandoError) => void) | undefined;
  #pipeline: Pipeline | undefined;
  #beat: Beat | undefined;
  #watch: Stream<WatchManyRequest, WatchManyResponse> | undefined;
  /** Set during the pause before the next WatchMany stream. */
  #reopen: NodeJS.Timeout | undefined;
  /** Fires when the WatchMany stream has been silent for too long. */
  #silence: SilenceTimer | undefined;
  readonly #silenceLimit = new SilenceLimit();
  #denied: (() => void) | undefined;

  constructor(connection: Connection, lease: Lease, watches: Watches) {
    this.#connection = connection;
    this.#lease = lease;
    this.#watches = watches;
    this.ended = new Promise((resolve) => {
      this.#end = resolve;
    });
  }

  get credentials(): Credentials {
    return this.#connection.credentials;
  }

  /** Resolves when the server next denies a call, an operation or a watch. For one caller. */
  nextDenial(): Promise<void> {
    return new Promise((resolve) => {
      this.#denied = resolve;
    });
  }

  /** Must be called with each error that the server sends without ending the link. */
  noteError(error: unknown): void {
    if (isDenial(error)) {
      this.#denied?.();
    }
  }

  /** Attaches the session. Requests sent to earlier servers no longer take effect. */
  attach(backlog: Backlog): Promise<void> {
    this.#pipeline = new Pipeline(this.#connection, this, this.#lease, backlog);
    return this.#pipeline.attached;
  }

  serve(): void {
    this.#beat = new Beat(this.#connection, this.#lease, this.#watches, (why) => this.fail(why));
    this.wake();
    this.#pipeline?.serve();
  }

  /** Sends what the backlog and the watches have to send. */
  wake(): void {
    // First the watches: replies need no extra report if the server knows them already.
    while (this.#end !== undefined && this.#reopen === undefined) {
      const request = this.#watches.request();
      if (request === undefined) {
        break;
      }
      if (this.#watch === undefined) {
        request.header = this.#lease.header();
        this.#watch = this.#openWatch();
      }
      this.#watch.send(request);
    }
    this.#pipeline?.send();
  }

  /** Returns whether the condition is true, even while the watches hold up all replies. */
  check(condition: Compare, signal: AbortSignal): Promise<boolean> {
    this.#mustLast();
    return abortable((this.#pipeline as Pipeline).check(condition), signal);
  }

  /** Calls `message` for each response of a call. Resolves when the server ends the call. */
  read<Q, A>(
    method: Method<Q, A>,
    request: Q,
    message: (received: A) => void,
    signal: AbortSignal,
    { deadline, silenceMaxMs = CALL_SILENCE_MAX_MS }: CallLimits = {},
  ): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#mustLast();
      signal.throwIfAborted();
      const end = (why?: unknown) => {
        stream.cancel();
        clearTimeout(silence);
        this.#onEnd.delete(end);
        forget();
        this.noteError(why);
        why === undefined ? resolve() : reject(why);
      };
      const receive = (received: A) => {
        silence?.refresh();
        message(received);
      };
      const stream = new Stream(this.#connection, method, receive, end, deadline);
      const silence = after(silenceMaxMs, () =>
        end(lateAnswer(`the server has been silent for ${silenceMaxMs} ms`)),
      );
      this.#onEnd.add(end);
      const forget = onAbort(signal, end);
      stream.send(request);
      stream.finish();
    });
  }

  /** Ends the link. */
  fail(why: PandoError): void {
    const end = this.#end;
    if (end === undefined) {
      return;
    }
    this.#end = undefined;
    this.#pipeline?.cancel();
    this.#beat?.cancel();
    this.#watch?.cancel();
    clearTimeout(this.#reopen);
    this.#silence?.cancel();
    this.#watches.disconnected();
    for (const held of this.#held.clear()) {
      held.lost(why);
    }
    for (const cancel of this.#onEnd) {
      cancel(why);
    }
    this.#connection.close();
    end(why);
  }

  /** Returns all responses of a call, once the events that precede them are delivered. */
  async call<Q, A extends { header?: ResponseHeader | undefined }>(
    method: Method<Q, A>,
    request: Q,
    signal: AbortSignal,
    limits?: CallLimits,
  ): Promise<A[]> {
    const answers: A[] = [];
    await this.read(method, request, (answer) => answers.push(answer), signal, limits);
    for (const { header } of answers) {
      this.#mustLast();
      await abortable(new Promise<void>((told, lost) => this.hold(header, told, lost)), signal);
      this.#lease.heard(header);
    }
    return answers;
  }

  /**
   * Calls `told` once the events that precede a reply with this header are delivered, or `lost` if
   * the link ends first. Replies stay in order.
   */
  hold(
    header: ResponseHeader | undefined,
    told: () => void,
    lost: (why: PandoError) => void,
  ): void {
    this.#held.push({ header, told, lost });
    this.release();
  }

  /** Must be called after the watches have delivered events. */
  release(): void {
    for (let next = this.#held.first; next !== undefined; next = this.#held.first) {
      if (next.header !== undefined && !this.#watches.told(next.header)) {
        return;
      }
      this.#held.shift();
      next.told();
    }
  }

  #mustLast(): void {
    if (this.#end === undefined) {
      throw unavailable("the connection was given up");
    }
  }

  #reopenWatch(pauseMs = REOPEN_PAUSE_MS): void {
    this.#watch?.cancel();
    this.#watch = undefined;
    this.#reopen = setTimeout(() => {
      this.#reopen = undefined;
      this.wake();
    }, pauseMs);
    this.#watches.disconnected();
  }

  #openWatch(): Stream<WatchManyRequest, WatchManyResponse> {
    const usualMs = Math.max(WATCH_SILENCE_MAX_MS, this.#lease.timeoutMs / 2);
    const silence = new SilenceTimer(usualMs, this.#silenceLimit, () => this.#reopenWatch());
    this.#silence = silence;
    silence.restart();
    let hasOpened = false;
    return new Stream(
      this.#connection,
      TreeServiceService.watchMany,
      (response) => {
        // The opening response says nothing of a large message that may follow it.
        if (hasOpened) {
          this.#silenceLimit.noteAnswer();
        }
        hasOpened = true;
        silence.restart();
        this.#lease.heard(response.header);
        this.#watches.take(response);
        for (const { error } of response.ended) {
          this.noteError(error && operationFailure(error));
        }
      },
      (error) => {
        silence.cancel();
        if (shouldReopen(error)) {
          this.#reopenWatch();
        } else if (error === undefined || error instanceof UnavailableError) {
          // The end is a proxy's or the connection's. A new link would not mend the proxy's route,
          // and a broken connection ends the Pipeline, too.
          this.#reopenWatch(hasOpened ? REOPEN_PAUSE_MS : PROXY_PAUSE_MS);
        } else if (isDenial(error)) {
          // The other streams were accepted earlier, and keep the session alive.
          this.#watch = undefined;
          this.#watches.end(error);
          this.noteError(error);
        } else {
          this.fail(error);
        }
      },
    );
  }
}
