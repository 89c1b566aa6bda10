import { awaitAbsence } from "./absence.js";
import { type Acl, aclEntries } from "./acl.js";
import type { Core } from "./core.js";
import {
  closed,
  isDenial,
  isRecoverable,
  isRefusal,
  NodeExistsError,
  NoNodeError,
  type PandoError,
  PermissionDeniedError,
  SessionLostError,
  timedOut,
  WrongClusterError,
} from "./errors.js";
import { type AclEntry, NodeKind, type Stat } from "./gen/pando/v1/common.js";
import { CompareSubject, EventKind, type TransactResponse } from "./gen/pando/v1/tree.js";
import { bytes, type CallOptions, type Data } from "./requests.js";
import { SingleUse } from "./single-use.js";
import type { Standing } from "./standing.js";
import { statOf } from "./stat.js";
import type { Successors } from "./successors.js";
import { after, FOREVER, onAbort, pause, REFUSED_PAUSE_MS } from "./timers.js";
import { equals, Transaction } from "./transaction.js";
import { node, type Watch } from "./watch.js";

// A write without a timeout is answered unless its session ends, so its outcome is never in doubt.
const UNTIL_ANSWERED = { timeoutMs: FOREVER };

// Pause between attempts while the path has a node that the session may not watch.
const HIDDEN_NODE_PAUSE_MS = 1000;

// A denial counts as final after this many renewals of the identities. One is not enough, because
// it may have begun before the password was changed.
const RENEWALS_BEFORE_WITHDRAWAL = 2;

/** The options of Session.register(). */
export interface RegisterOptions extends CallOptions {
  /** Default: the session's defaultAcl. */
  acl?: Acl;
  /** Waits until the path is free, without a limit unless `timeoutMs` or `signal` sets one. */
  wait?: boolean;
}

/**
 * An ephemeral node that is re-created automatically after it is deleted or its session is lost. If
 * another client has taken the path meanwhile, the registration waits until that node is gone.
 * While it is denied access, it removes its node, but only after reloading the identities has not
 * helped.
 */
export class Registration {
  readonly path: string;

  readonly #life: AbortController;
  readonly #acl: AclEntry[];
  readonly #waits: boolean;
  readonly #successors: Successors;
  /** It is open once it has had its node. */
  readonly #standing: Standing;
  #data: Buffer | undefined;
  /** The node that it has created last. */
  #node: { core: Core; createRevision: bigint } | undefined;
  /** Whether #node is known to exist. */
  #isPresent = false;
  /** Whether #data was replaced while #node could not be written. */
  #isStale = false;
  /** The count of renewals at the first of the latest denials in a row. */
  #renewalsAtDenial = 0;
  readonly #use = new SingleUse();
  /** Settles after the last write. Each write waits for the one before it. */
  #writes: Promise<unknown> = Promise.resolve();
  #closed: Promise<void> | undefined;

  private constructor(
    successors: Successors,
    path: string,
    data: Data | undefined,
    { acl, wait }: RegisterOptions,
  ) {
    this.#waits = wait ?? false;
    this.path = path;
    this.#data = bytes(data);
    this.#acl = aclEntries(acl);
    this.#successors = successors;
    this.#standing = successors.standing(`the registration of ${path}`);
    this.#life = successors.join();
  }

  /** @internal */
  static async open(
    successors: Successors,
    path: string,
    data: Data | undefined,
    options: RegisterOptions,
    timeoutMs: number,
  ): Promise<Registration> {
    const made = new Registration(successors, path, data, options);
    const { signal } = made.#life;
    let timer: NodeJS.Timeout | undefined;
    let forget = () => {};
    try {
      await new Promise<void>((opened, failed) => {
        timer = after(timeoutMs, () => failed(timedOut(timeoutMs)));
        forget = onAbort(options.signal, failed);
        successors
          .run(signal, (core) => made.#keepOrWithdraw(core, opened), made.#standing)
          .catch((why) => {
            failed(why);
            if (made.#standing.isOpen) {
              made.#standing.reportEnd(why);
            }
            made.#end(why);
          });
      });
    } catch (thrown) {
      made.#end(thrown as PandoError);
      throw thrown;
    } finally {
      clearTimeout(timer);
      forget();
    }
    return made;
  }

  /** Whether the node exists in a session that is alive, as far as this client knows. */
  get registered(): boolean {
    return this.#closed === undefined && this.#isPresent && this.#node?.core.isGuaranteed === true;
  }

  /**
   * Why the last attempt to bring the node back has failed, if it has. WrongClusterError ends the
   * registration. After any other error, also a denial, it keeps trying.
   */
  get error(): PandoError | undefined {
    return this.#standing.error;
  }

  /** Replaces the data: of the node if it is registered, and of each later one. */
  setData(data: Data): Promise<void> {
    const copy = bytes(data);
    return this.#write(async () => {
      this.#mustBeOpen();
      if (this.#isPresent) {
        await this.#ifOwn((transaction) => transaction.set(this.path, copy ?? null));
      } else {
        this.#isStale = true;
      }
      this.#data = copy;
    });
  }

  /**
   * Deletes the node if it is this registration's own. If a server fails that, it throws the error,
   * and keeps trying in the background.
   */
  close(): Promise<void> {
    this.#closed ??= this.#remove()
      .catch((why) => {
        void this.#keepRemoving();
        throw why;
      })
      .finally(() => this.#life.abort(closed("the registration was closed")));
    return this.#closed;
  }

  get [Symbol.asyncDispose](): () => Promise<void> {
    return this.#use.disposer(`the registration of ${this.path}`, () => this.close());
  }

  #end(why: PandoError): void {
    if (this.#closed === undefined) {
      this.#standing.error = this.#life.signal.aborted ? undefined : why;
      this.#closed = this.close().catch(() => {});
    }
  }

  /** Runs #keep. After a final denial it removes the node, which it cannot keep up to date. */
  async #keepOrWithdraw(core: Core, opened: () => void): Promise<void> {
    const { credentials } = core.settings;
    const renewals = credentials.renewalsCount ?? Number.POSITIVE_INFINITY;
    try {
      await this.#keep(core, opened);
    } catch (why) {
      if (isDenial(why)) {
        if (!isDenial(this.error)) {
          this.#renewalsAtDenial = credentials.renewalsCount ?? 0;
        }
        this.#isPresent = false;
        this.#standing.markDenied(why as PandoError);
        if (renewals >= this.#renewalsAtDenial + RENEWALS_BEFORE_WITHDRAWAL) {
          await this.#remove().catch(() => {}); // The next denial repeats a removal that has failed.
        }
      }
      throw why;
    }
  }

  #remove(): Promise<void> {
    return this.#write(async () => {
      try {
        await this.#ifOwn((transaction) => transaction.delete(this.path));
        this.#node = undefined;
      } catch (thrown) {
        // A session may always delete its own node, so a denial means that the node is gone.
        if (!(thrown instanceof PermissionDeniedError)) {
          throw thrown;
        }
      }
    });
  }

  /** Repeats the deletion until the node is gone or its session has ended. */
  async #keepRemoving(): Promise<void> {
    for (let core = this.#node?.core; core?.isOver === false;) {
      try {
        await core.pause(REFUSED_PAUSE_MS);
        return await this.#remove();
      } catch {
        // The next round tries again.
      }
    }
  }

  /** Keeps the node in existence for as long as the session lasts and has access. */
  async #keep(core: Core, opened: () => void): Promise<never> {
    for (;;) {
      await this.#follow(core, opened).catch((thrown) => {
        if (!(thrown instanceof PermissionDeniedError)) {
          throw thrown;
        }
      });
      // The attempt to create the node tells whether the session is shut out, or the path has
      // another session's node that this one may not read.
      this.#isPresent = false;
      await this.#restore(core, undefined);
      if (!this.#isPresent) {
        await pause(HIDDEN_NODE_PAUSE_MS, this.#life.signal);
      }
    }
  }

  /** Keeps the node in existence until the watch of its path fails. */
  async #follow(core: Core, opened: () => void): Promise<never> {
    const { signal } = this.#life;
    const watch = await core
      .watchState({ ...node(this.path), withData: false }, signal)
      .catch(async (thrown) => {
        if (this.#standing.isOpen && isRefusal(thrown)) {
          const stat = await statOf(core, this.path, signal).catch((why) => this.#unread(why));
          await this.#mend(core, stat);
        }
        throw thrown;
      });
    const forget = onAbort(signal, () => watch.close());
    try {
      for (let stat = await this.#unlessHidden(core, watch.initial[0]?.stat); ;) {
        await this.#mend(core, stat);
        if (this.#standing.isOpen) {
          opened();
        }
        stat = await this.#nextStateOrAbsence(core, watch);
      }
    } finally {
      forget();
      watch.close();
    }
  }

  /**
   * A watch shows the session's own node even if its ACL names an earlier password. This returns
   * undefined for such a node, so that the attempt to create the node replaces it.
   */
  async #unlessHidden(core: Core, stat: Stat | undefined): Promise<Stat | undefined> {
    if (stat === undefined || stat.createRevision !== this.#node?.createRevision) {
      return stat;
    }
    return statOf(core, this.path, this.#life.signal).then(
      () => stat,
      (thrown) => (thrown instanceof PermissionDeniedError ? undefined : Promise.reject(thrown)),
    );
  }

  /** As #nextState, but restores the node if a check finds it gone while the watch is stale. */
  async #nextStateOrAbsence(core: Core, watch: Watch): Promise<Stat | undefined> {
    if (!this.#isPresent || this.#node === undefined) {
      return this.#nextState(watch);
    }
    const { createRevision } = this.#node;
    const own = { path: this.path, createRevision, isWatchStale: () => watch.stale };
    const over = new AbortController();
    const next = this.#nextState(watch);
    try {
      return await Promise.race([next, awaitAbsence(core, own, over.signal)]);
    } catch (thrown) {
      if (!(thrown instanceof NoNodeError)) {
        throw thrown;
      }
      // The create is applied at once, but its answer waits until the watch has caught up.
      await Promise.all([next, this.#mend(core, undefined)]);
      return await statOf(core, this.path, this.#life.signal);
    } finally {
      over.abort();
    }
  }

  /** Waits for a change that has come after the registration's own last create. */
  async #nextState(watch: Watch): Promise<Stat | undefined> {
    for (;;) {
      const last = (await watch.takeAll()).at(-1);
      this.#life.signal.throwIfAborted();
      if (last === undefined) {
        throw closed("the session was closed");
      }
      if (!this.#isPresent || last.revision !== this.#node?.createRevision) {
        return last.kind === EventKind.DELETED ? undefined : last.stat;
      }
    }
  }

  /** Throws the error of a read of the node, and shows it in `error` if it is a refusal. */
  #unread(thrown: PandoError): never {
    if (isRefusal(thrown) && !this.registered) {
      this.#standing.error = thrown;
    }
    throw thrown;
  }

  /** Restores the node unless `stat` shows that it is intact. If the path is taken, `error` says so. */
  async #mend(core: Core, stat: Stat | undefined): Promise<void> {
    this.#isPresent = stat !== undefined && stat.createRevision === this.#node?.createRevision;
    const hasOldData = this.#isPresent && this.#isStale;
    if (stat !== undefined && (hasOldData || this.#successors.hasEnded(stat.ephemeralOwner))) {
      await this.#restore(core, stat.ephemeralOwner);
    } else if (!this.#isPresent) {
      await this.#restore(core, undefined);
    } else {
      this.#standing.markWorking();
    }
  }

  /** Returns when the path has a node: this registration's or another's. */
  async #restore(core: Core, owner: bigint | undefined): Promise<void> {
    for (;;) {
      try {
        return await this.#create(core, owner);
      } catch (thrown) {
        const isOver = this.#closed !== undefined || core.isOver;
        const mayWait = this.#standing.isOpen || (this.#waits && thrown instanceof NodeExistsError);
        const isLasting = isDenial(thrown) || thrown instanceof WrongClusterError;
        if (!mayWait || isOver || isRecoverable(thrown) || isLasting) {
          throw thrown;
        }
        this.#standing.error = thrown as PandoError;
        if (thrown instanceof NodeExistsError) {
          return;
        }
      }
      await pause(REFUSED_PAUSE_MS, this.#life.signal);
    }
  }

  /** Creates the node, in place of one that the session `owner` has left. */
  #create(core: Core, owner: bigint | undefined): Promise<void> {
    return this.#write(async () => {
      this.#mustBeOpen();
      const { path } = this;
      const how = { kind: NodeKind.EPHEMERAL, createParents: true, acl: this.#acl };
      const create = (transaction: Transaction) => transaction.create(path, this.#data, how);
      const transaction = new Transaction(core);
      if (owner !== undefined) {
        transaction.if(equals(path, CompareSubject.EPHEMERAL_OWNER, owner));
        create(transaction.delete(path)).else();
      }
      const { header } = await create(transaction)
        .send(UNTIL_ANSWERED)
        .catch((why) => this.#replaceHidden(core, create, why));
      this.#node = { core, createRevision: header?.revision ?? 0n };
      this.#isPresent = true;
      this.#isStale = false;
      this.#standing.markWorking();
    });
  }

  /**
   * Continues after a create has failed. The node that was in the way may be the registration's
   * own, unreadable because its ACL names an earlier password. If so, it is replaced. Otherwise
   * this throws `failure`.
   */
  async #replaceHidden(
    core: Core,
    create: (transaction: Transaction) => Transaction,
    failure: unknown,
  ): Promise<TransactResponse> {
    if (!(failure instanceof NodeExistsError) || this.#node?.core !== core) {
      throw failure;
    }
    const own = equals(this.path, CompareSubject.CREATE_REVISION, this.#node.createRevision);
    const response = await create(new Transaction(core).if(own).delete(this.path))
      .send(UNTIL_ANSWERED)
      .catch((why) => {
        // A session may compare its own node, so a denial means that the node is another client's.
        throw why instanceof PermissionDeniedError ? failure : why;
      });
    if (!response.comparedTrue) {
      this.#node = undefined;
      throw failure;
    }
    return response;
  }

  async #ifOwn(operation: (transaction: Transaction) => Transaction): Promise<void> {
    if (this.#node === undefined) {
      return;
    }
    const { core, createRevision } = this.#node;
    const own = equals(this.path, CompareSubject.CREATE_REVISION, createRevision);
    try {
      await operation(new Transaction(core).if(own)).send(UNTIL_ANSWERED);
    } catch (thrown) {
      // The node ends with its session.
      if (!core.isOver && !(thrown instanceof SessionLostError)) {
        throw thrown;
      }
    }
  }

  #write(write: () => Promise<void>): Promise<void> {
    const done = this.#writes.then(write);
    this.#writes = done.catch(() => {});
    return done;
  }

  #mustBeOpen(): void {
    if (this.error instanceof WrongClusterError) {
      throw this.error;
    }
    this.#life.signal.throwIfAborted();
    if (this.#closed !== undefined) {
      throw closed("the registration was closed");
    }
  }
}
