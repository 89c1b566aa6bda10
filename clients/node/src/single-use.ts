/**
 * Lets one `await using` have a resource. That declaration looks up the function that disposes of
 * it before its block runs, which is the only chance to stop a block that would run without it.
 */
export class SingleUse {
  #isTaken = false;

  /** Throws if the resource `hasEnded`, or has been given to another block. */
  take(what: string, hasEnded: boolean): void {
    if (hasEnded || this.#isTaken) {
      const state = hasEnded ? "has ended" : "belongs to another block";
      throw new TypeError(`${what} ${state}: ask the session for a new one in each "await using"`);
    }
    this.#isTaken = true;
  }
}
