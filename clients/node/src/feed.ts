import { Queue } from "./queue.js";

type Waiter = () => void;

/**
 * Items in order, and then an end or an error. Iterate over the feed with `for await`, or take()
 * one item at a time.
 */
export class Feed<T> implements AsyncIterable<T> {
  readonly #items = new Queue<T>();
  readonly #waiters = new Set<Waiter>();
  readonly #closed: () => void;
  #ended = false;
  #error: Error | undefined;

  /** @internal close() calls `closed`. */
  constructor(closed: () => void = () => {}) {
    this.#closed = closed;
  }

  /** How many items can be taken without waiting. */
  get length(): number {
    return this.#items.length;
  }

  /**
   * Returns the next item, or undefined after the timeout or the end of the feed. Throws the error
   * that ended the feed, if any, after the last item.
   */
  async take(timeoutMs = Number.POSITIVE_INFINITY): Promise<T | undefined> {
    const until = performance.now() + timeoutMs;
    while (this.#items.length === 0 && !this.#ended) {
      const left = until - performance.now();
      if (left <= 0) {
        return undefined;
      }
      await this.#changed(left);
    }
    if (this.#items.length === 0 && this.#error !== undefined) {
      throw this.#error;
    }
    const item = this.#items.shift();
    this.taken();
    return item;
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<T> {
    for (;;) {
      const item = await this.take();
      if (item === undefined) {
        return;
      }
      yield item;
    }
  }

  /** @internal As take(), but returns all present items, or none instead of undefined. */
  async takeAll(timeoutMs?: number): Promise<T[]> {
    const first = await this.take(timeoutMs);
    return first === undefined ? [] : [first, ...this.drain()];
  }

  /** @internal Takes all present items, without waiting. */
  drain(): T[] {
    const all = this.#items.clear();
    this.taken();
    return all;
  }

  /** @internal Waits for an item, and leaves it. Returns false, or throws, at the end of the feed. */
  async wait(): Promise<boolean> {
    while (this.#items.length === 0 && !this.#ended) {
      await this.#changed(Number.POSITIVE_INFINITY);
    }
    if (this.#items.length === 0 && this.#error !== undefined) {
      throw this.#error;
    }
    return this.#items.length > 0;
  }

  /** @internal */
  put(items: readonly T[]): void {
    if (!this.#ended) {
      for (const item of items) {
        this.#items.push(item);
      }
      this.#wake();
    }
  }

  /** @internal Ends the feed after the present items, with an error if there is one. */
  end(error?: Error): void {
    if (!this.#ended) {
      this.#ended = true;
      this.#error = error;
      this.#wake();
    }
  }

  /** Ends the feed. The present items can still be taken. */
  close(): void {
    this.end();
    this.#closed();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  /** Called after an item was taken. */
  protected taken(): void {}

  #changed(timeoutMs: number): Promise<void> {
    return new Promise((resolve) => {
      let timer: NodeJS.Timeout | undefined;
      const waiter = () => {
        clearTimeout(timer);
        this.#waiters.delete(waiter);
        resolve();
      };
      this.#waiters.add(waiter);
      if (Number.isFinite(timeoutMs)) {
        timer = setTimeout(waiter, timeoutMs);
      }
    });
  }

  #wake(): void {
    for (const waiter of this.#waiters) {
      waiter();
    }
  }
}
