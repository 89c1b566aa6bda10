/**
 * Keeps a second `await using` from running without its resource. That declaration looks up the
 * function that disposes of the resource before its block runs, which is the only chance to stop it.
 * Other code looks the function up too, so only a call of it counts as a use.
 */
export class SingleUse {
  #isUsed = false;

  /** Returns a function that calls `dispose`. Throws if such a function has been called. */
  disposer(what: string, dispose: () => Promise<void>): () => Promise<void> {
    if (this.#isUsed) {
      throw new TypeError(
        `${what} has been disposed of: ask the session for a new one in each "await using"`,
      );
    }
    return () => {
      this.#isUsed = true;
      return dispose();
    };
  }
}
