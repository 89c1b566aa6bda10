import { type Acl, aclEntries } from "./acl.js";
import type { Core } from "./core.js";
import { closed, isRecoverable, NodeExistsError, type PandoError, timedOut } from "./errors.js";
import { type AclEntry, NodeKind, type Stat } from "./gen/pando/v1/common.js";
import { CompareSubject, EventKind } from "./gen/pando/v1/tree.js";
import { bytes, type Data } from "./requests.js";
import type { Successors } from "./successors.js";
import { abortable, after, FOREVER, onAbort, pause } from "./timers.js";
import { equals, Transaction } from "./transaction.js";
import { node } from "./watch.js";

// Pause after the ensemble has refused the node, as for a full disk or a missing permission.
const REFUSED_PAUSE_MS = 1000;
// A write without a timeout is answered unless its session ends, so its outcome is never in doubt.
const UNTIL_ANSWERED = { timeoutMs: FOREVER };

/**
 * An ephemeral node that comes back by itself after it is deleted or its session is lost. If another
 * client has taken the path meanwhile, it waits until that node is gone.
 */
export class Registration {
  readonly path: string;

  readonly #life: AbortController;
  readonly #acl: AclEntry[];
  /** The sessions in which it has tried to create the node. */
  readonly #owners = new Set<bigint>();
  #data: Buffer | undefined;
  #node: { core: Core; createRevision: bigint } | undefined;
  #error: PandoError | undefined;
  /** Settles after the last write. Each write waits for the one before it. */
  #writes: Promise<unknown> = Promise.resolve();
  #closed: Promise<void> | undefined;

  private constructor(successors: Successors, path: string, data?: Data, acl?: Acl) {
    this.path = path;
    this.#data = bytes(data);
    this.#acl = aclEntries(acl);
    this.#life = successors.join();
  }

  /** @internal */
  static async open(
    successors: Successors,
    path: string,
    data: Data | undefined,
    acl: Acl | undefined,
    timeoutMs: number,
  ): Promise<Registration> {
    const made = new Registration(successors, path, data, acl);
    const { signal } = made.#life;
    const late = new AbortController();
    const timer = after(timeoutMs, () => late.abort(timedOut(timeoutMs)));
    try {
      // The attempt of a session that was lost meanwhile may have created the node.
      const create = (core: Core) =>
        made.#create(
          core,
          [...made.#owners].find((id) => id !== core.id),
        );
      await abortable(successors.run(signal, create), late.signal);
    } catch (thrown) {
      made.close().catch(() => {});
      throw thrown;
    } finally {
      clearTimeout(timer);
    }
    successors
      .run(signal, (core) => made.#keep(core))
      .catch((why) => {
        made.#error = signal.aborted ? undefined : why;
        made.close().catch(() => {});
      });
    return made;
  }

  /** Whether the node exists in a session that is alive, as far as this client knows. */
  get registered(): boolean {
    return this.#closed === undefined && this.#node?.core.isOver === false;
  }

  /** Why the last attempt to bring the node back has failed, if it has. */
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

  /** Keeps the node in existence for as long as the session lasts. */
  async #keep(core: Core): Promise<void> {
    const { signal } = this.#life;
    const watch = await core.watchState({ ...node(this.path), withData: false }, signal);
    const forget = onAbort(signal, () => watch.close());
    try {
      for (let stat = watch.initial[0]?.stat; ; ) {
        if (stat?.createRevision !== this.#node?.createRevision) {
          this.#node = undefined;
        }
        if (stat === undefined || this.#isLeftOver(stat, core)) {
          await this.#restore(core, stat?.ephemeralOwner);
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

  #isLeftOver({ ephemeralOwner }: Stat, core: Core): boolean {
    return ephemeralOwner !== core.id && this.#owners.has(ephemeralOwner);
  }

  /** Returns when the path has a node: this registration's or another's. */
  async #restore(core: Core, owner: bigint | undefined): Promise<void> {
    for (;;) {
      try {
        return await this.#create(core, owner);
      } catch (thrown) {
        if (this.#closed !== undefined || core.isOver || isRecoverable(thrown)) {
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
      this.#owners.add(core.id);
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
      this.#owners.clear();
      this.#owners.add(core.id);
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
    this.#life.signal.throwIfAborted();
    if (this.#closed !== undefined) {
      throw closed("the registration was closed");
    }
  }
}
