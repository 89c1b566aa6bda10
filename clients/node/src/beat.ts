import { lost, type PandoError, unavailable } from "./errors.js";
import {
  type KeepAliveRequest,
  type KeepAliveResponse,
  SessionServiceService,
  SessionState,
} from "./gen/pando/v1/session.js";
import type { Lease } from "./lease.js";
import { type Connection, REOPEN_PAUSE_MS, Stream, shouldReopen } from "./stream.js";
import type { Watches } from "./watches.js";

// A KeepAlive is sent every third of the session's timeout. A server that does not answer within
// another sixth is abandoned, which leaves half of the timeout to find the next one.
const BEATS_PER_TIMEOUT = 3;
const PATIENCES_PER_TIMEOUT = 6;
// A server that knows no leader is asked again after the pause, and abandoned after the maximum.
const NO_LEADER_PAUSE_MS = 200;
const NO_LEADER_MAX_MS = 1000;

/** Keeps the session alive on one server, and reports when that fails. */
export class Beat {
  readonly #lease: Lease;
  readonly #watches: Watches;
  readonly #fail: (why: PandoError) => void;
  readonly #connection: Connection;
  #stream: Stream<KeepAliveRequest, KeepAliveResponse>;
  /** For the next message, or the time limit of an answer. */
  #timer: NodeJS.Timeout | undefined;
  #sentAt = 0;
  #leaderLostAt: number | undefined;

  constructor(
    connection: Connection,
    lease: Lease,
    watches: Watches,
    fail: (why: PandoError) => void,
  ) {
    this.#lease = lease;
    this.#watches = watches;
    this.#fail = fail;
    this.#connection = connection;
    this.#stream = this.#open();
    this.#send();
  }

  cancel(): void {
    clearTimeout(this.#timer);
    this.#stream.cancel();
  }

  #open(): Stream<KeepAliveRequest, KeepAliveResponse> {
    return new Stream(
      this.#connection,
      SessionServiceService.keepAlive,
      (response) => this.#answered(response),
      (error) => this.#ended(error ?? unavailable("the server is going away")),
    );
  }

  #ended(error: PandoError): void {
    if (!shouldReopen(error)) {
      this.#fail(error);
      return;
    }
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => {
      this.#stream = this.#open();
      this.#send();
    }, REOPEN_PAUSE_MS);
  }

  #send(): void {
    this.#sentAt = performance.now();
    this.#stream.send({ header: this.#lease.header() });
    this.#timer = setTimeout(
      () => this.#fail(unavailable("the server does not answer")),
      this.#lease.timeoutMs / PATIENCES_PER_TIMEOUT,
    );
  }

  #answered(response: KeepAliveResponse): void {
    clearTimeout(this.#timer);
    this.#lease.heard(response.header);
    if (response.state === SessionState.EXPIRED) {
      this.#fail(lost("the session is over"));
    } else if (response.state === SessionState.OK) {
      this.#leaderLostAt = undefined;
      this.#lease.renew(this.#sentAt, Number(response.timeLeftMs));
      this.#watches.noteHeartbeat(response.header);
      this.#again(this.#lease.timeoutMs / BEATS_PER_TIMEOUT);
    } else {
      this.#leaderLostAt ??= this.#sentAt;
      if (performance.now() - this.#leaderLostAt > NO_LEADER_MAX_MS) {
        this.#fail(unavailable("the server knows no leader"));
      } else {
        this.#again(NO_LEADER_PAUSE_MS);
      }
    }
  }

  #again(pauseMs: number): void {
    // Node would still wake the idle process for the time limit that was just cleared. A timer that
    // fires while it is awake anyway makes it forget that one.
    this.#timer = setTimeout(() => {
      this.#timer = setTimeout(() => this.#send(), pauseMs);
    });
  }
}
