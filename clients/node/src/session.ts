import { type Acl, aclEntries } from "./acl.js";
import { TreeCache } from "./cache.js";
import type { WaitOptions } from "./claim.js";
import type { Core, SessionEvent } from "./core.js";
import { type Sparse, withDefaults } from "./defaults.js";
import { Discovery } from "./discovery.js";
import { campaign, type Leadership, type Leaderships, leaderships } from "./election.js";
import { CompactedError, invalid, NoNodeError, passOnRefusal, timedOut } from "./errors.js";
import type { Feed } from "./feed.js";
import { Consistency, type RequestHeader, type ResponseHeader } from "./gen/pando/v1/common.js";
import { type ElectionLeader, ElectionServiceService } from "./gen/pando/v1/election.js";
import { LockServiceService } from "./gen/pando/v1/lock.js";
import {
  type CreateResponse,
  DeleteRequest,
  type DeleteResponse,
  GetAclRequest,
  type GetAclResponse,
  GetRequest,
  type GetResponse,
  type ListEntry,
  ListRequest,
  SetAclRequest,
  type SetAclResponse,
  SetRequest,
  type SetResponse,
  SyncRequest,
  TransactRequest,
  type TransactResponse,
  TreeServiceService,
  type WalkEntry,
  WalkRequest,
  WatchRequest,
  type WatchTarget,
} from "./gen/pando/v1/tree.js";
import { Handle } from "./handle.js";
import { acquire, type Lock, type LockOptions } from "./lock.js";
import { Observer } from "./observer.js";
import type { Answer, Body } from "./operation.js";
import { type Options, Settings } from "./options.js";
import { Profile } from "./profile.js";
import { put } from "./put.js";
import { type RegisterOptions, Registration } from "./registration.js";
import {
  bytes,
  type CallOptions,
  CREATE,
  type CreateOptions,
  createRequest,
  type Data,
  DELETE,
  type Fields,
  type ReadOptions,
  type Without,
} from "./requests.js";
import type { Method } from "./stream.js";
import { FOREVER } from "./timers.js";
import { Transaction } from "./transaction.js";
import {
  CALL,
  checkFields,
  checkOptions,
  encoded,
  schemaOf,
  VERSIONED,
  WAIT,
} from "./validation.js";
import type { Watch } from "./watch.js";

// Calls that wait at the server for other clients.
const WAITING_METHODS: readonly string[] = [
  LockServiceService.lock.path,
  ElectionServiceService.campaign.path,
];
// The most entries that a server puts into one page of a list.
const PAGE_SIZE = 10_000;
const LIST = schemaOf(ListRequest.fromPartial({}), "pageToken");
const WALK = schemaOf(WalkRequest.fromPartial({}));
const SET_ACL = schemaOf(SetAclRequest.fromPartial({}), "acl");

/**
 * Opens a session on one of the endpoints, which are HOST:PORT. Each address of a HOST is a server.
 *
 * Throws UnavailableError if none answers in time, with the problem of each endpoint in the
 * message, and UnauthenticatedError if a credential is not accepted. Throws a RangeError at once if
 * a file of credentials cannot be used.
 */
export async function connect(
  endpoints: string | readonly string[],
  options: Options = {},
): Promise<Session> {
  return open(new Settings(endpoints, options));
}

/**
 * As connect(), with the endpoints, certificates and identities of a profile that `pando add-app`
 * has written. It is read again as `tlsFiles` and `identitiesFile` are. Options override it.
 */
export async function connectWithProfile(path: string, options: Options = {}): Promise<Session> {
  const profile = await Profile.read(path);
  return open(new Settings(profile.endpoints, options, profile));
}

async function open(settings: Settings): Promise<Session> {
  await settings.credentials.checkFiles();
  const handle = new Handle(settings);
  await handle.core.open();
  return new Session(handle);
}

/**
 * A session with the ensemble, attached to one server at a time.
 *
 * Calls wait while there is no server. After their timeout they throw TimedOutError, whose
 * maybeApplied tells whether a write had been sent. Calls that a broken connection leaves
 * unanswered are resent to the next server, and applied exactly once. Calls are applied in the
 * order in which they are made, except after a temporary error. After SessionLostError, all calls
 * fail, unless the option `reopen` is set. An unknown option of any call is a process warning.
 */
export class Session {
  readonly #handle: Handle;

  /** @internal */
  constructor(handle: Handle) {
    this.#handle = handle;
  }

  // --- Session --------------------------------------------------------------------------------

  get id(): bigint {
    return this.#handle.core.id;
  }

  /** The session timeout, as granted by the ensemble. */
  get timeoutMs(): number {
    return this.#handle.core.timeoutMs;
  }

  /** The latest event. */
  get state(): SessionEvent {
    return this.#handle.core.state as SessionEvent;
  }

  /**
   * Returns a feed of events that begins with the latest one and ends with the session. Close it if
   * you stop reading before that.
   */
  events(): Feed<SessionEvent> {
    return this.#handle.events();
  }

  /**
   * Ends the session and deletes its ephemeral nodes. If no server is connected, the ensemble does
   * so after the session timeout. Also closes its registrations, caches and observers, which
   * otherwise outlive a lost session.
   */
  async close(): Promise<void> {
    await this.#handle.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  // --- Tree -----------------------------------------------------------------------------------

  /** Creates a node. The response has its actual path, which differs if `sequential`. */
  async create(
    path: string,
    data?: Data,
    options: CallOptions & CreateOptions = {},
  ): Promise<CreateResponse> {
    checkOptions(options, CREATE, CALL);
    const value = createRequest(path, data, options);
    return this.#ask({ $case: "create", value }, options);
  }

  /** Returns a node's data and Stat, no older than what the session has seen before. */
  async get(path: string, options: ReadOptions = {}): Promise<GetResponse> {
    checkOptions(options, CALL);
    return this.#ask({ $case: "get", value: GetRequest.fromPartial({ path }) }, options);
  }

  /** Returns whether the node exists. */
  async exists(path: string, options: ReadOptions = {}): Promise<boolean> {
    checkOptions(options, CALL);
    try {
      const value = GetRequest.fromPartial({ path, withoutData: true });
      await this.#ask({ $case: "get", value }, options);
      return true;
    } catch (error) {
      if (error instanceof NoNodeError) {
        return false;
      }
      throw error;
    }
  }

  /** Replaces a node's data, if it has the expected version. */
  async set(
    path: string,
    data: Data,
    options: CallOptions & { expectedVersion?: bigint } = {},
  ): Promise<SetResponse> {
    checkOptions(options, VERSIONED, CALL);
    const value = SetRequest.fromPartial({ ...options, path, data: bytes(data) });
    return this.#ask({ $case: "set", value }, options);
  }

  /**
   * Replaces a node's data, or creates it as a persistent node with its missing parents and the
   * default ACL, in one atomic request. Unlike set(), it needs the right to read an existing node.
   */
  async put(path: string, data: Data, options: CallOptions = {}): Promise<SetResponse> {
    return put(this.transaction(), path, data, options);
  }

  /** Deletes a node, if it has the expected version; with `recursive`, its subtree. */
  async delete(
    path: string,
    options: CallOptions & Without<Fields<typeof DeleteRequest>, "path"> = {},
  ): Promise<DeleteResponse> {
    checkOptions(options, DELETE, CALL);
    const value = DeleteRequest.fromPartial({ ...options, path });
    return this.#ask({ $case: "delete", value }, options);
  }

  /** Returns all children as of one revision, ordered by name. */
  async children(
    path: string,
    options: ReadOptions & Without<Fields<typeof ListRequest>, "path" | "pageToken"> = {},
  ): Promise<ListEntry[]> {
    checkOptions(options, LIST, CALL);
    const first = ListRequest.fromPartial({ ...options, path });
    first.pageSize ||= PAGE_SIZE;
    const timeoutMs = this.#handle.timeoutOf(options);
    const until = performance.now() + timeoutMs;
    for (;;) {
      try {
        return await this.#allPages(first, options);
      } catch (thrown) {
        // After COMPACTED, the server has forgotten the first page's revision.
        if (!(thrown instanceof CompactedError)) {
          throw thrown;
        }
        if (performance.now() >= until) {
          throw timedOut(timeoutMs, thrown);
        }
      }
    }
  }

  /** Returns a subtree as of one revision, with that revision. Parents precede children. */
  async walk(
    path: string,
    options: ReadOptions & Without<Fields<typeof WalkRequest>, "path"> = {},
  ): Promise<{ revision: bigint; entries: WalkEntry[] }> {
    checkOptions(options, WALK, CALL);
    const request = WalkRequest.fromPartial({ ...options, path });
    const parts = await this.#call(TreeServiceService.walk, request, options);
    return {
      revision: parts[0]?.revision ?? 0n,
      entries: parts.flatMap((part) => part.entries),
    };
  }

  async getAcl(path: string, options: ReadOptions = {}): Promise<GetAclResponse> {
    checkOptions(options, CALL);
    return this.#ask({ $case: "getAcl", value: GetAclRequest.fromPartial({ path }) }, options);
  }

  /** Replaces a node's ACL, if that has the expected version. */
  async setAcl(
    path: string,
    acl: Acl | undefined,
    options: CallOptions & Without<Fields<typeof SetAclRequest>, "path" | "acl"> = {},
  ): Promise<SetAclResponse> {
    checkOptions(options, SET_ACL, CALL);
    const value = SetAclRequest.fromPartial({ ...options, path, acl: aclEntries(acl) });
    return this.#ask({ $case: "setAcl", value }, options);
  }

  /**
   * Applies all thenOperations if every compare is true, else all elseOperations. If an operation
   * fails, none is applied.
   */
  async transact(
    request: Without<Fields<typeof TransactRequest>, never>,
    options: CallOptions = {},
  ): Promise<TransactResponse> {
    checkOptions(options, CALL);
    const value = TransactRequest.fromPartial(request);
    checkFields(request, value);
    return this.#ask({ $case: "transact", value }, options);
  }

  /** Returns a builder for a transaction. Its commit() runs it. */
  transaction(): Transaction {
    return new Transaction(this.#handle);
  }

  /** After this, reads of the session show every write committed before the call. */
  async sync(options: CallOptions = {}): Promise<void> {
    checkOptions(options, CALL);
    await this.#ask({ $case: "sync", value: SyncRequest.fromPartial({}) }, options);
  }

  /**
   * Watches targets, made by node(), children() and subtree(). Returns every later event, or every
   * event from startRevision on. With sendInitial, Watch.initial has the state that the events
   * follow. Calls of this session return only once all earlier events can be taken from their
   * watches.
   */
  async watch(
    targets: WatchTarget | readonly WatchTarget[],
    options: CallOptions & { startRevision?: bigint; sendInitial?: boolean } = {},
  ): Promise<Watch> {
    checkOptions(options, { startRevision: "bigint", sendInitial: "boolean" }, CALL);
    const all = Array.isArray(targets) ? [...targets] : [targets as WatchTarget];
    if (all.some((target) => target.once)) {
      throw invalid("once is not supported: close() the watch instead", "INVALID_ARGUMENT");
    }
    const request = WatchRequest.fromPartial({ ...options, targets: all });
    checkFields(all, request.targets);
    return this.#handle.use(this.#handle.timeoutOf(options), options.signal, (core, leftMs) =>
      core.watch(request, leftMs, options.signal),
    );
  }

  /**
   * Calls a unary rpc of another service, such as `LockServiceService.lock`. The call is retried
   * until a server answers it, which is safe for every rpc outside TreeService. At most 500 calls
   * to Lock and Campaign can wait; others fail with OVERLOADED. A field that the request lacks has
   * its default value.
   */
  async call<
    Q extends { header?: RequestHeader | undefined },
    A extends { header?: ResponseHeader | undefined },
  >(
    method: Method<Q, A>,
    request: Sparse<Omit<Q, "header">>,
    options: ReadOptions = {},
  ): Promise<A> {
    checkOptions(options, CALL);
    const whole = encoded(() => withDefaults<Q>(method.path, request));
    checkFields(request, whole);
    const [answer] = await this.#call(method, whole, options, true);
    return answer as A;
  }

  // --- Locks, elections, registrations and caches ---------------------------------------------

  /**
   * Acquires a lock, and waits for it without a limit unless `timeoutMs` or `signal` sets one. Each
   * call has its own place in the queue, so a lock is not reentrant.
   */
  async lock(path: string, options: LockOptions = {}): Promise<Lock> {
    checkOptions(options, { shared: "boolean", permits: "number", data: "any" }, WAIT);
    return this.#handle.wait(options, (core, timeoutMs) =>
      acquire(core, path, { ...options, timeoutMs }),
    );
  }

  /** Enters an election, and returns when this candidate is the leader. Waits as lock() does. */
  async campaign(path: string, data?: Data, options: WaitOptions = {}): Promise<Leadership> {
    checkOptions(options, WAIT);
    return this.#handle.wait(options, (core, timeoutMs) =>
      campaign(core, path, data, { ...options, timeoutMs }),
    );
  }

  /**
   * Stays in an election, also after a lost session, and yields each time it is elected. Each step
   * of `for await` resigns and queues again. Leaving the loop resigns. Closing the session ends it.
   */
  leaderships(path: string, data?: Data, options: Pick<WaitOptions, "signal"> = {}): Leaderships {
    checkOptions(options, { signal: "object" });
    return leaderships(this.#handle.successors, path, data, options.signal);
  }

  /** Returns the leader of an election, or null if there is none. */
  async leader(path: string, options: ReadOptions = {}): Promise<ElectionLeader | null> {
    checkOptions(options, CALL);
    const request = { header: undefined, name: path };
    const [answer] = await this.#call(ElectionServiceService.leader, request, options);
    return answer?.leader ?? null;
  }

  /**
   * Returns a feed of the leader of an election, and then of each change: another leader, new data,
   * or null for no leader. It continues after the session is lost, until either is closed. It keeps
   * the latest 256 unread changes.
   */
  observe(path: string): Observer {
    return new Observer(this.#handle.successors, path);
  }

  /**
   * Creates an ephemeral node, with its parents, that comes back after it is deleted or the session
   * is lost. Throws NodeExistsError if the path is taken, unless it may `wait`.
   */
  async register(path: string, data?: Data, options: RegisterOptions = {}): Promise<Registration> {
    checkOptions(options, { acl: "any", wait: "boolean" }, CALL);
    const isEndless = options.wait && options.timeoutMs === undefined;
    const timeoutMs = isEndless ? FOREVER : this.#handle.timeoutOf(options);
    return Registration.open(this.#handle.successors, path, data, options, timeoutMs);
  }

  /** Returns the children of a node, such as registrations, and keeps them up to date. */
  async discover(path: string, options: CallOptions = {}): Promise<Discovery> {
    return new Discovery(await this.cache(path, options));
  }

  /** Returns a copy of a subtree that is kept up to date. The node need not exist. */
  async cache(path: string, options: CallOptions = {}): Promise<TreeCache> {
    checkOptions(options, CALL);
    return TreeCache.open(
      this.#handle.successors,
      path,
      this.#handle.timeoutOf(options),
      options.signal,
    );
  }

  #ask<K extends Body["$case"]>(
    body: Extract<Body, { $case: K }>,
    options: ReadOptions,
  ): Promise<Answer<K>> {
    return this.#handle.ask(body, this.#handle.timeoutOf(options), options);
  }

  async #allPages(first: ListRequest, options: ReadOptions): Promise<ListEntry[]> {
    const entries: ListEntry[] = [];
    let { pageToken } = first;
    do {
      const page = await this.#ask({ $case: "list", value: { ...first, pageToken } }, options);
      entries.push(...page.entries);
      pageToken = page.nextPageToken;
    } while (pageToken.length > 0);
    return entries;
  }

  /**
   * Returns all responses of an rpc outside the Pipeline. The program has chosen the method of a
   * generic call, so the servers may lack it, or may need any time for it. Every other call is
   * repeated after a silence or a proxy's refusal.
   */
  #call<Q, A extends { header?: ResponseHeader | undefined }>(
    method: Method<Q, A>,
    request: Q,
    options: ReadOptions,
    isGeneric = false,
  ): Promise<A[]> {
    // gRPC would report an encoder's error like a broken connection, and the call would be repeated.
    encoded(() => method.requestSerialize({ ...request, header: undefined }));
    const consistency = options.linearizable ? Consistency.LINEARIZABLE : Consistency.UNSPECIFIED;
    const message = (core: Core) => ({ ...request, header: { ...core.header(), consistency } });
    const waits = WAITING_METHODS.includes(method.path) ? "place" : undefined;
    return this.#handle.use(this.#handle.timeoutOf(options), options.signal, (core, leftMs) =>
      core.call(
        leftMs,
        (link, signal, deadline) =>
          isGeneric
            ? link
                .call(method, message(core), signal, { deadline, silenceMaxMs: FOREVER })
                .catch(passOnRefusal)
            : link.call(method, message(core), signal, { deadline }),
        { signal: options.signal, waits },
      ),
    );
  }
}
