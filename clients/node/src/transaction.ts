import type { Core } from "./core.js";
import { compareFailed, type PandoError } from "./errors.js";
import {
  type Compare,
  CompareRelation,
  CompareSubject,
  DeleteRequest,
  GetRequest,
  SetRequest,
  type TransactOperation,
  TransactRequest,
  type TransactResponse,
} from "./gen/pando/v1/tree.js";
import {
  bytes,
  type CallOptions,
  CREATE,
  type CreateOptions,
  createRequest,
  type Data,
  DELETE,
} from "./requests.js";
import { CALL, checkOptions, VERSIONED } from "./validation.js";

/** Returns the condition that a number of a node has a value. */
export function equals(path: string, subject: CompareSubject, number: bigint): Compare {
  return { path, subject, relation: CompareRelation.EQUAL, number };
}

function isGuard({ path, subject, relation, number }: Compare): boolean {
  return (
    subject === CompareSubject.CREATE_REVISION &&
    relation === CompareRelation.EQUAL &&
    number > 0n &&
    /\/session-[^/]*$/.test(path)
  );
}

/**
 * Builds a transaction. If all conditions hold, it applies the operations before else(), and
 * otherwise those after it. If an operation fails, none is applied, and the error's metadata has
 * `branch` and `failed_operation`.
 *
 *     await session.transaction().if(lock.guard).set("/a", "1").else().get("/a").commit();
 */
export class Transaction {
  readonly #core: Pick<Core, "ask" | "timeoutOf">;
  readonly #request = TransactRequest.fromPartial({});
  #branch = this.#request.thenOperations;

  /** @internal */
  constructor(core: Pick<Core, "ask" | "timeoutOf">) {
    this.#core = core;
  }

  /** Adds conditions, such as the guard of a lock. */
  if(...compares: Compare[]): this {
    this.#request.compares.push(...compares);
    return this;
  }

  ifExists(path: string): this {
    return this.if(equals(path, CompareSubject.EXISTS, 1n));
  }

  ifAbsent(path: string): this {
    return this.if(equals(path, CompareSubject.EXISTS, 0n));
  }

  ifVersion(path: string, version: bigint): this {
    return this.if(equals(path, CompareSubject.VERSION, version));
  }

  ifData(path: string, data: Data): this {
    return this.if({ ...equals(path, CompareSubject.DATA, 0n), data: bytes(data) });
  }

  /** The operations that follow run if a condition does not hold. */
  else(): this {
    this.#branch = this.#request.elseOperations;
    return this;
  }

  create(path: string, data?: Data, options: CreateOptions = {}): this {
    checkOptions(options, CREATE);
    return this.#add({ $case: "create", value: createRequest(path, data, options) });
  }

  set(path: string, data: Data, options: { expectedVersion?: bigint } = {}): this {
    checkOptions(options, VERSIONED);
    const value = SetRequest.fromPartial({ ...options, path, data: bytes(data) });
    return this.#add({ $case: "set", value });
  }

  delete(path: string, options: { expectedVersion?: bigint; recursive?: boolean } = {}): this {
    checkOptions(options, DELETE);
    return this.#add({ $case: "delete", value: DeleteRequest.fromPartial({ ...options, path }) });
  }

  /** Fails the transaction unless the node exists, with the expected version. */
  check(path: string, options: { expectedVersion?: bigint } = {}): this {
    checkOptions(options, VERSIONED);
    return this.#add({ $case: "check", value: { path, expectedVersion: options.expectedVersion } });
  }

  get(path: string): this {
    return this.#add({ $case: "get", value: GetRequest.fromPartial({ path }) });
  }

  /**
   * Runs the transaction. `comparedTrue` of the response tells which operations ran. Throws
   * CompareFailedError if a lock's guard is false and there is no else() branch.
   */
  async commit(options: CallOptions = {}): Promise<TransactResponse> {
    const response = await this.send(options);
    if (!response.comparedTrue && (await this.#hasUnhandledFalseGuard(options))) {
      throw this.#failure();
    }
    return response;
  }

  /** Commits, and throws CompareFailedError if any condition is false. */
  async commitOrFail(options: CallOptions = {}): Promise<TransactResponse> {
    const response = await this.send(options);
    if (!response.comparedTrue) {
      throw this.#failure();
    }
    return response;
  }

  /** @internal Runs the transaction, and reports every false condition in the response. */
  async send(options: CallOptions): Promise<TransactResponse> {
    checkOptions(options, CALL);
    const timeoutMs = this.#core.timeoutOf(options);
    return this.#core.ask({ $case: "transact", value: this.#request }, timeoutMs, options);
  }

  /** Must be called only after the conditions have been found false. */
  async #hasUnhandledFalseGuard(options: CallOptions): Promise<boolean> {
    const { compares, elseOperations } = this.#request;
    const guards = compares.filter(isGuard);
    if (guards.length === 0 || elseOperations.length > 0) {
      return false;
    }
    if (guards.length === compares.length) {
      return true;
    }
    // Asking later is sound, because a guard never becomes true again.
    return !(await new Transaction(this.#core).if(...guards).send(options)).comparedTrue;
  }

  #failure(): PandoError {
    const paths = this.#request.compares.map((compare) => compare.path).join(", ");
    return compareFailed(`a condition of the transaction on ${paths} is false`);
  }

  #add(operation: TransactOperation["operation"]): this {
    this.#branch.push({ operation });
    return this;
  }
}
