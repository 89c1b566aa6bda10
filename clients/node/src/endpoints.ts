import { type Address, Addresses, describe, isSame } from "./addresses.js";
import { LateAnswerError, type PandoError } from "./errors.js";
import type { Settings } from "./options.js";
import { pause } from "./timers.js";

// Pause after a round in which no endpoint worked. Doubles each time.
const PAUSE_MIN_MS = 20;
const PAUSE_MAX_MS = 500;

/** Which endpoint to try next, and why the others failed. */
export class Endpoints {
  current: Address = { target: "", endpoint: "" };
  /** Doubles after a round in which an attempt timed out and none worked. */
  attemptTimeoutMs: number;

  readonly #addresses: Addresses;
  readonly #settings: Settings;
  /** By the description of the address. */
  readonly #failures = new Map<string, PandoError>();
  #untried: Address[] = [];
  #pauseMs = 0;
  #hasTimedOut = false;

  constructor(settings: Settings, predecessor?: Endpoints) {
    this.#addresses = predecessor ? predecessor.#addresses : new Addresses(settings);
    this.#settings = settings;
    this.attemptTimeoutMs = settings.attemptTimeoutMs;
  }

  get isRoundOver(): boolean {
    return this.#untried.length === 0;
  }

  /** Sets `current` to the next address. Between rounds, it pauses and resolves the names. */
  async advance(signal: AbortSignal): Promise<void> {
    while (this.isRoundOver) {
      this.attemptTimeoutMs *= this.#hasTimedOut ? 2 : 1;
      this.#hasTimedOut = false;
      await pause(this.#pauseMs, signal);
      this.#pauseMs = Math.min(Math.max(this.#pauseMs * 2, PAUSE_MIN_MS), PAUSE_MAX_MS);
      await this.#addresses.resolve(signal);
      this.#untried = [...this.#addresses.ranked];
    }
    this.current = this.#untried.shift() as Address;
  }

  fail(why: PandoError): void {
    this.#failures.set(describe(this.current), why);
    this.#hasTimedOut ||= why instanceof LateAnswerError;
  }

  /** Resets the attempt timeout, because the session has attached to `current`. */
  succeed(): void {
    this.attemptTimeoutMs = this.#settings.attemptTimeoutMs;
    this.#hasTimedOut = false;
  }

  /** Resets the pause, and begins a round of the addresses other than `current`. */
  wasGood(): void {
    this.#failures.clear();
    this.#pauseMs = PAUSE_MIN_MS;
    this.#untried = this.#addresses.ranked.filter((one) => !isSame(one, this.current));
  }

  /** Makes an address the next one, and `current` the one to fall back on. */
  goTo(address: Address): void {
    const others = this.#untried.filter((one) => !isSame(one, address));
    const fallback = isSame(address, this.current) ? [] : [this.current];
    this.#untried = [address, ...fallback, ...others];
  }

  /** Resolves the names, and returns the addresses that rank before `current`. */
  async preferred(signal: AbortSignal): Promise<readonly Address[]> {
    await this.#addresses.resolve(signal);
    const { ranked } = this.#addresses;
    const own = ranked.findIndex((one) => isSame(one, this.current));
    return own < 0 ? ranked : ranked.slice(0, own);
  }

  /** Whether at least half say so. One stray server must not end a client in an outage. */
  get areOfAnotherCluster(): boolean {
    const count = this.#errors.filter((error) => error?.reason === "WRONG_CLUSTER").length;
    return count > 0 && 2 * count >= this.#errors.length;
  }

  /** The id of an ensemble that was restored from the one that was asked for, or 0. */
  get restoredClusterId(): bigint {
    const ids = this.#errors.map((error) => error?.metadata.restored_cluster_id);
    return BigInt(ids.find((id) => id !== undefined) ?? 0);
  }

  /** A message with the problem of each endpoint that was tried. */
  get failures(): string {
    const tried = this.#addresses.ranked
      .filter((one) => this.#failures.has(describe(one)) || isSame(one, this.current))
      .map((one) => [describe(one), this.#failures.get(describe(one))?.message]);
    return [...tried, ...this.#addresses.unresolved]
      .map(([where, why]) => `${where}: ${why ?? "has not answered yet"}`)
      .join("; ");
  }

  /** One entry for each server. A name without an address stands for one. */
  get #errors(): (PandoError | undefined)[] {
    const { ranked, unresolved } = this.#addresses;
    return [...ranked.map(describe), ...unresolved.keys()].map((one) => this.#failures.get(one));
  }
}
