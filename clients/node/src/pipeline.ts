import { BinaryWriter } from "@bufbuild/protobuf/wire";
import type { Backlog } from "./backlog.js";
import { operationFailure, type PandoError, responseLost, unavailable } from "./errors.js";
import { Consistency, RequestHeader, type ResponseHeader } from "./gen/pando/v1/common.js";
import {
  type Compare,
  type PipelineResponse,
  type PipelineResult,
  TransactRequest,
  TreeServiceService,
} from "./gen/pando/v1/tree.js";
import type { Lease } from "./lease.js";
import { type Answer, Operation } from "./operation.js";
import { Queue } from "./queue.js";
import { SilenceTimer } from "./silence.js";
import { type Connection, type Method, Stream } from "./stream.js";
import { FOREVER } from "./timers.js";

// Temporary errors: the operation is resent to another server.
const TEMPORARY = new Set(["NO_LEADER", "BEHIND", "OVERLOADED", "TIMEOUT"]);

/** A PipelineRequest with operations that are already encoded. */
interface Batch {
  header: RequestHeader;
  operations: readonly Operation[];
}

const METHOD: Method<Batch, PipelineResponse> = {
  path: TreeServiceService.pipeline.path,
  requestSerialize({ header, operations }) {
    const writer = new BinaryWriter();
    RequestHeader.encode(header, writer.uint32(FIELD_HEADER).fork()).join();
    for (const operation of operations) {
      writer.uint32(FIELD_OPERATIONS).bytes(operation.encoded);
    }
    return Buffer.from(writer.finish());
  },
  responseDeserialize: TreeServiceService.pipeline.responseDeserialize,
};
// The tags of PipelineRequest's fields 1 and 2, both length-delimited.
const FIELD_HEADER = (1 << 3) | 2;
const FIELD_OPERATIONS = (2 << 3) | 2;

/** What a Pipeline needs from its link. */
interface Host {
  /** See Link. */
  hold(header: ResponseHeader | undefined, told: () => void, lost: (why: PandoError) => void): void;
  fail(why: PandoError): void;
  noteError(error: PandoError): void;
}

/**
 * The stream of a session's operations. The first message attaches the session to the server. After
 * that, requests sent to earlier servers no longer take effect.
 */
export class Pipeline {
  /** Resolves when the session is attached. */
  readonly attached: Promise<void>;

  readonly #host: Host;
  readonly #lease: Lease;
  readonly #backlog: Backlog;
  readonly #stream: Stream<Batch, PipelineResponse>;
  readonly #silence: SilenceTimer;
  /** The checks that have no result yet, in order. */
  readonly #checks = new Queue<Operation>();
  /** How many operations the server has not answered, even if their callers have given up. */
  #owedCount = 0;
  #attach: (() => void) | undefined;
  #serving = false;

  constructor(connection: Connection, host: Host, lease: Lease, backlog: Backlog) {
    this.#host = host;
    this.#lease = lease;
    this.#backlog = backlog;
    this.#silence = new SilenceTimer(lease.timeoutMs / 2, lease.pipelineSilence, (ms) =>
      host.fail(unavailable(`the server has answered no request for ${ms} ms`)),
    );
    this.attached = new Promise((resolve) => {
      this.#attach = resolve;
    });
    this.#stream = new Stream(
      connection,
      METHOD,
      (response) => this.#receive(response),
      (error) => host.fail(error ?? unavailable("the server is going away")),
    );
    this.#stream.send({ header: lease.header(), operations: [] });
  }

  /** Starts sending operations. */
  serve(): void {
    this.#serving = true;
    this.send();
  }

  /** Sends the operations that wait, unless too many messages are unanswered. */
  send(): void {
    while (this.#serving) {
      const operations = this.#backlog.take();
      if (operations.length === 0) {
        return;
      }
      const header = this.#lease.header();
      header.firstOutstandingRequestId = this.#backlog.firstOutstanding;
      if (operations[0]?.linearizable) {
        header.consistency = Consistency.LINEARIZABLE;
      }
      this.#write({ header, operations });
    }
  }

  /**
   * Returns whether the condition is true. Every other result waits for the events that precede it.
   * A check is made because those events do not arrive, so it bypasses the backlog, and has the
   * request id 0.
   */
  async check(condition: Compare): Promise<boolean> {
    const value = TransactRequest.fromPartial({ compares: [condition] });
    const check = new Operation({ $case: "transact", value }, false, FOREVER, givenUp);
    check.number(0n);
    this.#checks.push(check);
    this.#write({ header: this.#lease.header(), operations: [check] });
    return ((await check.answer) as Answer<"transact">).comparedTrue;
  }

  cancel(): void {
    this.#serving = false;
    this.#silence.cancel();
    this.#stream.cancel();
    for (const check of this.#checks.clear()) {
      check.fail(givenUp());
    }
  }

  #write(batch: Batch): void {
    if (this.#owedCount === 0) {
      this.#silence.restart();
    }
    this.#owedCount += batch.operations.length;
    this.#stream.send(batch);
  }

  #receive(response: PipelineResponse): void {
    if (this.#attach !== undefined) {
      this.#lease.heard(response.header);
      this.#attach();
      this.#attach = undefined;
      return;
    }
    this.#lease.pipelineSilence.noteAnswer();
    this.#owedCount -= response.results.length;
    if (this.#owedCount > 0) {
      this.#silence.restart();
    } else {
      this.#silence.pause();
    }
    if (this.#checks.length > 0) {
      response.results = this.#takeChecks(response);
    }
    const last = response.results.at(-1);
    if (last !== undefined) {
      this.#backlog.arrived(last.requestId);
      this.#host.hold(
        response.header,
        () => this.#answer(response),
        () => {}, // the operations are resent
      );
      this.send();
    }
  }

  /** Gives the results of checks to their callers, and returns the other results. */
  #takeChecks({ header, results }: PipelineResponse): PipelineResult[] {
    for (const { result } of results.filter((one) => one.requestId === 0n)) {
      if (result === undefined || header === undefined) {
        throw new Error("the answer to a check is empty");
      }
      if (result.$case === "error") {
        this.#checks.shift()?.fail(operationFailure(result.value));
      } else {
        this.#checks.shift()?.finish(result, header);
      }
    }
    return results.filter((one) => one.requestId !== 0n);
  }

  #answer(response: PipelineResponse): void {
    this.#lease.heard(response.header);
    let temporary: PandoError | undefined;
    for (const result of response.results) {
      temporary = this.#finish(result, response.header) ?? temporary;
    }
    if (temporary !== undefined) {
      this.#host.fail(temporary);
    } else {
      this.send();
    }
  }

  /** Gives a result to its caller. Returns an error that ends the link. */
  #finish(
    { requestId, revision, result }: PipelineResult,
    header: ResponseHeader | undefined,
  ): PandoError | undefined {
    const operation = this.#backlog.answered(requestId);
    if (result === undefined || header === undefined) {
      throw new Error(`answer ${requestId} is empty`);
    }
    if (result.$case === "transact" && result.value.dataOmitted) {
      operation.fail(responseLost());
      return undefined;
    }
    if (result.$case !== "error") {
      operation.finish(result, { ...header, revision });
      return undefined;
    }
    const error = operationFailure(result.value);
    if (TEMPORARY.has(error.reason)) {
      this.#backlog.keep(operation);
      return error;
    }
    operation.fail(error);
    this.#host.noteError(error);
    return error.reason === "SESSION_EXPIRED" ? error : undefined;
  }
}

function givenUp(): PandoError {
  return unavailable("the connection was given up");
}
