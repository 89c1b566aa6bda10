import { type Acl, aclEntries } from "./acl.js";
import type { Core } from "./core.js";
import {
  closed,
  isDenial,
  isRecoverable,
  isRefusal,
  NodeExistsError,
  type PandoError,
  PermissionDeniedError,
  timedOut,
} from "./errors.js";
import { type AclEntry, NodeKind, type Stat } from "./gen/pando/v1/common.js";
import { CompareSubject, EventKind } from "./gen/pando/v1/tree.js";
import { bytes, type CallOptions, type Data } from "./requests.js";
import { statOf } from "./stat.js";
import type { Successors } from "./successors.js";
import { after, FOREVER, onAbort, pause, REFUSED_PAUSE_MS } from "./timers.js";
import { equals, Transaction } from "./transaction.js";
import { node } from "./watch.js";

// A write without a timeout is answered unless its session ends, so its outcome is never in doubt.
const UNTIL_ANSWERED = { timeoutMs: FOREVER };

/** The options of Session.register(). */
export interface RegisterOptions extends CallOptions {
  /** Default: the session's defaultAcl. */
  acl?: Acl;
  /** Waits until the path is free, without a limit unless `timeoutMs` or `signal` sets one. */
  wait?: boolean;
}

/**
 * An ephemeral node that comes back by itself after it is deleted or its session is lost. If another
 * client has taken the path meanwhile, it waits until that node is gone.
 */
export class Registration {
  readonly path: string;

  readonly #life: AbortController;
  readonly #acl: AclEntry[];
  readonly #waits: boolean;
  readonly #successors: Successors;
  /** Whether it has ever had its node. */
  #isOpen = false;
  #data: Buffer | undefined;
  #node: { core: Core; createRevision: bigint } | undefined;
  #error: PandoError | undefined;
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
          .run(
            signal,
            (core) => made.#keep(core, opened),
            () => made.#isOpen,
          )
          .catch((why) => {
            failed(why);
            if (made.#isOpen) {
              successors.report(`the registration of ${path}`, why);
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
    return this.#closed === undefined && this.#node?.core.isGuaranteed === true;
  }

  /**
   * Why the last attempt to bring the node back has failed, if it has. PermissionDeniedError,
   * UnauthenticatedError and WrongClusterError end the registration; after others, it keeps trying.
   */
  get error(): PandoError | undefined {
    return this.#error;
  }

  /** Replaces the data: of the node if it is registered, and of each later one. */
  setData(data: Data): Promise<void> {
    const copy = bytes(data);
    return this.#write(async () => {
      this.#mustBeOpen();
      await this.#ifOwn((transaction) => transaction.set(this.path, copy ?? null));
      this.#data = copy;
    });
  }

  /** Deletes the node if it is this registration's own. */
  close(): Promise<void> {
    this.#closed ??= this.#write(() => this.#ifOwn((it) => it.delete(this.path))).finally(() =>
      this.#life.abort(closed("the registration was closed")),
    );
    return this.#closed;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #end(why: PandoError): void {
    if (this.#closed === undefined) {
      this.#error = this.#life.signal.aborted ? undefined : why;
      this.#closed = this.close().catch(() => {});
    }
  }

  /** Keeps the node in existence for as long as the session and the watch last. */
  async #keep(core: Core, opened: () => void): Promise<void> {
    const { signal } = this.#life;
    const watch = await core
      .watchState({ ...node(this.path), withData: false }, signal)
      .catch(async (thrown) => {
        if (this.#isOpen && isRefusal(thrown)) {
          await this.#mend(
            core,
            await statOf(core, this.path, signal).catch((why) => this.#unread(why)),
          );
        }
        throw thrown;
      });
    const forget = onAbort(signal, () => watch.close());
    try {
      for (let stat = watch.initial[0]?.stat; ; ) {
        await this.#mend(core, stat);
        if (this.#isOpen) {
          opened();
        }
        // Another client's node may have an ACL that hides its deletion.
        const last = (await watch.takeAll(this.#node ? FOREVER : REFUSED_PAUSE_MS)).at(-1);
        signal.throwIfAborted();
        stat = last?.kind === EventKind.DELETED ? undefined : last?.stat;
      }
    } finally {
      forget();
      watch.close();
    }
  }

  /** Treats a node that may not be read as a watch does. The attempt to create it tells more. */
  #unread(thrown: PandoError): undefined {
    if (!(thrown instanceof PermissionDeniedError)) {
      this.#error = isRefusal(thrown) && !this.registered ? thrown : this.#error;
      throw thrown;
    }
  }

  /** Restores the node unless `stat` shows it, or that of another client who must go first. */
  async #mend(core: Core, stat: Stat | undefined): Promise<void> {
    if (stat?.createRevision !== this.#node?.createRevision) {
      this.#node = undefined;
    }
    if (stat !== undefined && this.#successors.hasEnded(stat.ephemeralOwner)) {
      await this.#restore(core, stat.ephemeralOwner);
    } else if (stat === undefined || !this.#isOpen) {
      await this.#restore(core, undefined);
    }
  }

  /** Returns when the path has a node: this registration's or another's. */
  async #restore(core: Core, owner: bigint | undefined): Promise<void> {
    for (;;) {
      try {
        return await this.#create(core, owner);
      } catch (thrown) {
        const isOver = this.#closed !== undefined || core.isOver;
        const mayWait = this.#isOpen || (this.#waits && thrown instanceof NodeExistsError);
        if (!mayWait || isOver || isRecoverable(thrown) || isDenial(thrown)) {
          throw thrown;
        }
        this.#error = thrown as PandoError;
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
      const transaction = new Transaction(core);
      if (owner !== undefined) {
        transaction.if(equals(path, CompareSubject.EPHEMERAL_OWNER, owner));
        transaction.delete(path).create(path, this.#data, how).else();
      }
      const { header } = await transaction.create(path, this.#data, how).commit(UNTIL_ANSWERED);
      this.#node = { core, createRevision: header?.revision ?? 0n };
      this.#error = undefined;
      this.#isOpen = true;
    });
  }

  async #ifOwn(operation: (transaction: Transaction) => Transaction): Promise<void> {
    if (this.#node === undefined) {
      return;
    }
    const { core, createRevision } = this.#node;
    const own = equals(this.path, CompareSubject.CREATE_REVISION, createRevision);
    try {
      await operation(new Transaction(core).if(own)).commit(UNTIL_ANSWERED);
    } catch (thrown) {
      // The node ends with its session.
      if (!core.isOver && !isRecoverable(thrown)) {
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
    if (isDenial(this.#error)) {
      throw this.#error;
    }
    this.#life.signal.throwIfAborted();
    if (this.#closed !== undefined) {
      throw closed("the registration was closed");
    }
  }
}
