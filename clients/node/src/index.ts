/** The Pando client for Node. Start with connect(). */

export type { Acl } from "./acl.js";
export { TreeCache } from "./cache.js";
export { Claim, type WaitOptions } from "./claim.js";
export type { SessionEvent } from "./core.js";
export { Discovery, type MemberChange } from "./discovery.js";
export { Leadership, type Leaderships } from "./election.js";
export {
  BadVersionError,
  CompactedError,
  CompareFailedError,
  InvalidError,
  LockBusyError,
  NodeExistsError,
  NoNodeError,
  NoParentError,
  NoSpaceError,
  NotEmptyError,
  PandoError,
  PermissionDeniedError,
  ResponseLostError,
  SessionClosedError,
  SessionLostError,
  TimedOutError,
  UnauthenticatedError,
  UnavailableError,
  WrongClusterError,
} from "./errors.js";
export { Feed } from "./feed.js";
export { Lock, type LockOptions } from "./lock.js";
export type { Logger } from "./log.js";
export { Observer } from "./observer.js";
export type { Options, Tls, TlsFiles } from "./options.js";
export { type RegisterOptions, Registration } from "./registration.js";
export type { CallOptions, CreateOptions, Data, ReadOptions } from "./requests.js";
export { connect, connectWithProfile, Session } from "./session.js";
export type { CachedNode, Change } from "./subtree.js";
export { Transaction } from "./transaction.js";
export { children, node, subtree, Watch } from "./watch.js";
