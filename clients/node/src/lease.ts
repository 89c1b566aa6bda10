import type { RequestHeader, ResponseHeader } from "./gen/pando/v1/common.js";
import type { SilenceLimit } from "./silence.js";

/** What a link needs from its session. */
export interface Lease {
  /** The session timeout, as granted. */
  readonly timeoutMs: number;
  /** It outlasts the link, because reaching it ends the link. */
  readonly pipelineSilence: SilenceLimit;
  /** Returns a header with the session's id and the latest revision that it has seen. */
  header(): RequestHeader;
  /** Takes the revision from a response. */
  heard(header: ResponseHeader | undefined): void;
  /** Extends the lease by `timeLeftMs` from `sentAt`, a time of performance.now(). */
  renew(sentAt: number, timeLeftMs: number): void;
}
