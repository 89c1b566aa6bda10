/** The errors of calls, with a class for each common reason of common.proto. */

import { type Metadata, type StatusObject, status } from "@grpc/grpc-js";
import { ErrorInfo, Status } from "./gen/pando/internal/v1/error.js";
import { type OperationError, Reason } from "./gen/pando/v1/common.js";

/** A call that failed. Match on the class or on `reason`, never on the message. */
export class PandoError extends Error {
  /** Such as "NO_NODE", from common.proto. "NO_SERVER" if the error is not from a server. */
  readonly reason: string;
  /** The gRPC code. */
  readonly code: status;
  readonly metadata: Readonly<Record<string, string>>;
  /** The message without the reason. */
  readonly text: string;

  constructor(text: string, reason: string, code: status, metadata: Record<string, string> = {}) {
    super(reason === "NO_SERVER" ? text : `${text} (${reason})`);
    this.name = new.target.name;
    this.text = text;
    this.reason = reason;
    this.code = code;
    this.metadata = metadata;
  }

  /** The path of the node that caused the error, or empty. */
  get path(): string {
    return this.metadata.path ?? "";
  }

  /** Whether the write may have been applied, or may still be. */
  get maybeApplied(): boolean {
    return this.metadata.maybe_applied === "true";
  }

  /** Whether the same request may succeed later or on another server. */
  get retriable(): boolean {
    return this.metadata.retriable === "true";
  }
}

/** The node does not exist. */
export class NoNodeError extends PandoError {}
/** The node exists already. */
export class NodeExistsError extends PandoError {}
/** The parent of the node does not exist. */
export class NoParentError extends PandoError {}
/** The node has children. */
export class NotEmptyError extends PandoError {}
/** The node does not have the expected version. */
export class BadVersionError extends PandoError {}
/** A lock's guard in commit() is false, or any condition in commitOrFail(). */
export class CompareFailedError extends PandoError {}
/** The transaction was applied, but the data that it read is gone. Do not run it again. */
export class ResponseLostError extends PandoError {}
/** The request is invalid: a path, another argument, an ACL, or its size. */
export class InvalidError extends PandoError {}
/** The session has ended. Its ephemeral nodes are deleted, or will be. */
export class SessionLostError extends PandoError {}
/** The program has closed the session. */
export class SessionClosedError extends PandoError {}
/** The ACL does not permit the request. */
export class PermissionDeniedError extends PandoError {}
/** A credential was not accepted. */
export class UnauthenticatedError extends PandoError {}
/** A quota or a server's disk is full. */
export class NoSpaceError extends PandoError {}
/** The call was not answered in time. See `maybeApplied` for what this means for a write. */
export class TimedOutError extends PandoError {}
/** The time of a wait has run out because others hold the lock or the leadership. */
export class LockBusyError extends TimedOutError {}
/** The server belongs to another ensemble. */
export class WrongClusterError extends PandoError {}
/** No server answered. */
export class UnavailableError extends PandoError {}
/** An attempt to connect has run out of time. It might succeed with more. */
export class LateAnswerError extends UnavailableError {}
/** Changes since the start revision have been discarded. Read the state again. */
export class CompactedError extends PandoError {
  /** The lowest revision from which a watch can start. */
  get oldestRevision(): bigint {
    return BigInt(this.metadata.oldest_revision ?? "0");
  }
}

const CLASSES: Record<string, typeof PandoError> = {
  NO_NODE: NoNodeError,
  NODE_EXISTS: NodeExistsError,
  NO_PARENT: NoParentError,
  NOT_EMPTY: NotEmptyError,
  BAD_VERSION: BadVersionError,
  NO_CHILDREN_FOR_EPHEMERALS: InvalidError,
  INVALID_PATH: InvalidError,
  INVALID_ARGUMENT: InvalidError,
  INVALID_ACL: InvalidError,
  TOO_LARGE: InvalidError,
  SESSION_EXPIRED: SessionLostError,
  PERMISSION_DENIED: PermissionDeniedError,
  UNAUTHENTICATED: UnauthenticatedError,
  QUOTA_EXCEEDED: NoSpaceError,
  NO_SPACE: NoSpaceError,
  COMPACTED: CompactedError,
  TIMEOUT: TimedOutError,
  WRONG_CLUSTER: WrongClusterError,
  RESPONSE_LOST: ResponseLostError,
  // Reasons of this package, not of the servers.
  NO_SERVER: UnavailableError,
  COMPARE_FAILED: CompareFailedError,
  CLOSED: SessionClosedError,
};

function make(text: string, reason: string, code: status, metadata?: Record<string, string>) {
  return new (CLASSES[reason] ?? PandoError)(text, reason, code, metadata);
}

export function unavailable(text: string): PandoError {
  return make(text, "NO_SERVER", status.UNAVAILABLE);
}

export function lateAnswer(text: string): PandoError {
  return new LateAnswerError(text, "NO_SERVER", status.UNAVAILABLE);
}

/** Returns the error for a server's TIMEOUT that says that others hold a lock. */
export function lockBusy({ text, reason, code, metadata }: PandoError): PandoError {
  return new LockBusyError(text, reason, code, { ...metadata, busy: "true" });
}

export function lost(text: string): PandoError {
  return make(text, "SESSION_EXPIRED", status.FAILED_PRECONDITION);
}

export function responseLost(): PandoError {
  const text = "the transaction was applied, but the server has not kept the data that it read";
  return make(text, "RESPONSE_LOST", status.DATA_LOSS, { maybe_applied: "true" });
}

export function wrongCluster(text: string): PandoError {
  return make(text, "WRONG_CLUSTER", status.FAILED_PRECONDITION);
}

export function compareFailed(text: string): PandoError {
  return make(text, "COMPARE_FAILED", status.FAILED_PRECONDITION);
}

export function closed(text: string): PandoError {
  return make(text, "CLOSED", status.CANCELLED);
}

export function invalid(text: string, reason: string): PandoError {
  return make(text, reason, status.INVALID_ARGUMENT);
}

export function overloaded(text: string): PandoError {
  return make(text, "OVERLOADED", status.RESOURCE_EXHAUSTED, { retriable: "true" });
}

export function noNode(text: string, path: string): PandoError {
  return make(text, "NO_NODE", status.NOT_FOUND, { path });
}

export function timedOut(timeoutMs: number, last?: PandoError): PandoError {
  const why = last === undefined ? "" : `: ${last.message}`;
  return make(`not answered within ${timeoutMs} ms${why}`, "TIMEOUT", status.DEADLINE_EXCEEDED);
}

/** Returns the error of one operation of a Pipeline. */
export function operationFailure(error: OperationError): PandoError {
  return make(error.message, Reason[error.reason] ?? `${error.reason}`, error.code, error.metadata);
}

/**
 * Returns the error of a call. A status without Pando's details is a proxy's or the transport's,
 * whatever its code. For example, gRPC reports the 404 of a proxy that has lost its route as
 * UNIMPLEMENTED.
 */
export function callFailure(ended: StatusObject): PandoError {
  const info = errorInfo(ended.metadata);
  if (info !== undefined) {
    return make(ended.details, info.reason, ended.code, info.metadata);
  }
  return make(ended.details, "NO_SERVER", ended.code);
}

/**
 * Throws the error of a call whose method the program has chosen. gRPC itself may have refused that
 * method or its request, and then no retry helps.
 */
export function passOnRefusal(thrown: unknown): never {
  const codes = [status.UNIMPLEMENTED, status.INVALID_ARGUMENT];
  if (thrown instanceof UnavailableError && codes.includes(thrown.code)) {
    throw make(thrown.text, status[thrown.code] as string, thrown.code);
  }
  throw thrown;
}

function errorInfo(metadata: Metadata): ErrorInfo | undefined {
  for (const value of metadata.get("grpc-status-details-bin")) {
    const details = Status.decode(value as Buffer).details;
    const any = details.find((one) => one.typeUrl.endsWith("/google.rpc.ErrorInfo"));
    const info = any && ErrorInfo.decode(any.value);
    if (info?.domain === "pando") {
      return info;
    }
  }
  return undefined;
}

/** Whether every other server would answer the same. */
export function isFinal(error: PandoError): boolean {
  const another = ["NO_SERVER", "WRONG_CLUSTER", "SESSION_MOVED"];
  return !another.includes(error.reason) && !error.retriable;
}

/** Whether an object that outlives its session can start again after this exception. */
export function isRecoverable(thrown: unknown): boolean {
  return (
    thrown instanceof SessionLostError ||
    thrown instanceof CompactedError ||
    thrown instanceof UnavailableError ||
    thrown instanceof TimedOutError ||
    (thrown instanceof PandoError && thrown.retriable)
  );
}

/** Whether a server has no room for a request now. That passes, so it ends no open object. */
export function isRefusal(thrown: unknown): boolean {
  return thrown instanceof PandoError && (thrown.reason === "QUOTA_EXCEEDED" || thrown.retriable);
}

/** Whether the caller lacks a right. Another credential or a grant can mend that. */
export function isDenial(thrown: unknown): boolean {
  return thrown instanceof PermissionDeniedError || thrown instanceof UnauthenticatedError;
}

/** Returns the same error with a cause before its text, or as it is if there is none. */
export function withCause(error: PandoError, cause: string | undefined): PandoError {
  const { text, reason, code, metadata } = error;
  return cause === undefined ? error : make(`${cause}; ${text}`, reason, code, metadata);
}

/** Returns the same error without these keys of its metadata. */
export function withoutMetadata(error: PandoError, ...keys: string[]): PandoError {
  const kept = Object.entries(error.metadata).filter(([key]) => !keys.includes(key));
  return make(error.text, error.reason, error.code, Object.fromEntries(kept));
}

/** Returns the same error with `maybeApplied`. */
export function maybeApplied(error: PandoError): PandoError {
  const metadata = { ...error.metadata, maybe_applied: "true" };
  return make(error.text, error.reason, error.code, metadata);
}

/** Returns why the session ends after an exception. Any but a PandoError is a bug. */
export function asPandoError(thrown: unknown): PandoError {
  return thrown instanceof PandoError ? thrown : lost(`an internal error of the client: ${thrown}`);
}
