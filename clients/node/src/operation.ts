import { maybeApplied, type PandoError } from "./errors.js";
import type { ResponseHeader } from "./gen/pando/v1/common.js";
import { PipelineOperation, type PipelineResult } from "./gen/pando/v1/tree.js";
import { after, onAbort } from "./timers.js";

export type Body = NonNullable<PipelineOperation["operation"]>;
type Kind = Body["$case"];
/** The response to a request of this kind. */
export type Answer<K extends Kind> = Extract<
  NonNullable<PipelineResult["result"]>,
  { $case: K }
>["value"];

const READS: ReadonlySet<Kind> = new Set<Kind>(["get", "list", "getAcl", "sync"]);

/** One request on the Pipeline, until it is answered. */
export class Operation {
  readonly isWrite: boolean;
  readonly linearizable: boolean;
  readonly answer: Promise<NonNullable<PipelineResult["result"]>["value"]>;
  /** Set once. The request is encoded once, because it may be resent and its size is needed. */
  requestId = 0n;
  encoded: Uint8Array = new Uint8Array();
  /** Whether a server may have received it. */
  sent = false;
  done = false;

  readonly #body: Body;
  readonly #timer: NodeJS.Timeout | undefined;
  #forgetSignal: (() => void) | undefined;
  #resolve: (value: NonNullable<PipelineResult["result"]>["value"]) => void = () => {};
  #reject: (error: PandoError) => void = () => {};

  constructor(body: Body, linearizable: boolean, timeoutMs: number, late: () => PandoError) {
    this.#body = body;
    this.isWrite =
      body.$case === "transact"
        ? body.value.thenOperations.length + body.value.elseOperations.length > 0
        : !READS.has(body.$case);
    this.linearizable = linearizable && !this.isWrite;
    this.answer = new Promise((resolve, reject) => {
      this.#resolve = resolve;
      this.#reject = reject;
    });
    this.#timer = after(timeoutMs, () => this.abandon(late()));
  }

  /** Fails the operation with the signal's reason when that aborts. If unsent, it stays so. */
  cancelOn(signal: AbortSignal): void {
    this.#forgetSignal = onAbort(signal, (reason) => this.fail(reason as PandoError));
  }

  number(requestId: bigint): void {
    this.requestId = requestId;
    this.encoded = PipelineOperation.encode({ requestId, operation: this.#body }).finish();
  }

  /** Completes the operation. `header` is that of a response to this operation alone. */
  finish(result: NonNullable<PipelineResult["result"]>, header: ResponseHeader): void {
    if (this.#end()) {
      this.#resolve("header" in result.value ? { ...result.value, header } : result.value);
    }
  }

  /** Fails the operation with a server's error. */
  fail(error: PandoError): void {
    if (this.#end()) {
      this.#reject(error);
    }
  }

  /** Fails an unanswered operation. */
  abandon(error: PandoError): void {
    this.fail(this.isWrite && this.sent ? maybeApplied(error) : error);
  }

  #end(): boolean {
    const first = !this.done;
    this.done = true;
    clearTimeout(this.#timer);
    this.#forgetSignal?.();
    return first;
  }
}
