import { invalid, type PandoError } from "./errors.js";
import type { Operation } from "./operation.js";
import { Queue } from "./queue.js";
import { unencodable } from "./validation.js";

/** The servers keep 1,024 replies per session for retries. No more operations may be in flight. */
export const UNANSWERED_MAX = 1000;
/** Operations are batched up to this size. A larger one has a message of its own. */
export const MESSAGE_BYTES_MAX = 1 << 20;
/**
 * No server accepts a message above 34 MiB. This leaves room for its header. A server with a lower
 * limit refuses the operation, and keeps the Pipeline.
 */
const OPERATION_BYTES_MAX = (34 << 20) - 1024;
/** This limits all other requests. Every server accepts a message of 4 MiB. */
export const REQUEST_BYTES_MAX = (4 << 20) - 1024;
/**
 * With this many messages unanswered, further operations wait and share the next message. gRPC
 * itself accepts any number of messages at once.
 */
export const MESSAGES_MAX = 4;

export function tooLarge(bytes: number, bytesMax: number): PandoError {
  const text = `a request of ${bytes} bytes is over the limit of ${bytesMax}`;
  return invalid(text, "TOO_LARGE");
}

/**
 * The unanswered operations of a session, in order of their request ids.
 *
 *     add ──► waiting ──take──► unanswered ──answered──► done
 *                ▲                  │
 *                └──────rewind──────┘  after the Pipeline broke: all are resent, in order
 */
export class Backlog {
  readonly #waiting = new Queue<Operation>();
  readonly #unanswered = new Queue<Operation>();
  /** The last request id of each message that is not completely answered. */
  readonly #messageEnds = new Queue<bigint>();
  /** Refused for now, and resent after the next rewind. */
  #kept: Operation[] = [];
  #lastRequestId = 0n;

  /** Fails the operation if it cannot be encoded, or no message can hold it. */
  add(operation: Operation): void {
    try {
      operation.number(this.#lastRequestId + 1n);
    } catch (thrown) {
      operation.fail(unencodable(thrown));
      return;
    }
    if (operation.encoded.length > OPERATION_BYTES_MAX) {
      operation.fail(tooLarge(operation.encoded.length, OPERATION_BYTES_MAX));
      return;
    }
    this.#lastRequestId++;
    this.#waiting.push(operation);
  }

  /**
   * Returns the operations of the next message, all with the same consistency. Returns none if
   * nothing waits or too much is unanswered.
   */
  take(): Operation[] {
    const taken: Operation[] = [];
    let bytes = 0;
    while (this.#unanswered.length < UNANSWERED_MAX && this.#messageEnds.length < MESSAGES_MAX) {
      const operation = this.#waiting.first;
      if (operation === undefined) {
        break;
      }
      // An operation that has timed out is skipped.
      if (!operation.done) {
        bytes += operation.encoded.length;
        const first = taken[0] ?? operation;
        const fits = bytes <= MESSAGE_BYTES_MAX && operation.linearizable === first.linearizable;
        if (operation !== first && !fits) {
          break;
        }
        operation.sent = true;
        this.#unanswered.push(operation);
        taken.push(operation);
      }
      this.#waiting.shift();
    }
    const last = taken.at(-1);
    if (last !== undefined) {
      this.#messageEnds.push(last.requestId);
    }
    return taken;
  }

  /** The request id below which every operation is answered. */
  get firstOutstanding(): bigint {
    const first = this.#unanswered.first ?? this.#waiting.first;
    return first?.requestId ?? this.#lastRequestId + 1n;
  }

  /** Makes room for more messages, even if the answers up to this id still wait for events. */
  arrived(requestId: bigint): void {
    while (this.#messageEnds.first !== undefined && this.#messageEnds.first <= requestId) {
      this.#messageEnds.shift();
    }
  }

  /** Removes and returns the operation that an answer is for. Answers arrive in order. */
  answered(requestId: bigint): Operation {
    const operation = this.#unanswered.shift();
    if (operation?.requestId !== requestId) {
      throw new Error(`answer ${requestId} came where ${operation?.requestId} was due`);
    }
    return operation;
  }

  /** Keeps an operation that the server refused for now, to resend it after a rewind. */
  keep(operation: Operation): void {
    this.#kept.push(operation);
  }

  /** Queues all unanswered operations again, in order, before those not yet sent. */
  rewind(): void {
    for (const operation of this.clear()) {
      this.#waiting.push(operation);
    }
  }

  /** Removes and returns all operations that have not timed out, in order. */
  clear(): Operation[] {
    const all = [...this.#kept, ...this.#unanswered.clear(), ...this.#waiting.clear()];
    this.#kept = [];
    this.#messageEnds.clear();
    return all
      .filter((operation) => !operation.done)
      .sort((a, b) => Number(a.requestId - b.requestId));
  }
}
