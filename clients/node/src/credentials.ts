import { isDeepStrictEqual } from "node:util";
import { LateAnswerError, lateAnswer, unavailable } from "./errors.js";
import { readIdentitiesFile, readTlsFiles } from "./files.js";
import type { Log } from "./log.js";
import type { Options } from "./options.js";
import { abortable, after, pause } from "./timers.js";
import { Security } from "./tls.js";
import { checkOptions, type Schema } from "./validation.js";

// The least time between two requests for the identities that denials cause.
const RENEWAL_PAUSE_MS = 1000;
const TLS_FILES: Schema = {
  ca: "string",
  certificate: "string",
  key: "string",
  serverName: "string",
};

/** What one connection presents to its server. */
export interface Credentials {
  readonly security: Security;
  readonly identities: readonly string[];
}

/** Where the certificates or the identities come from. */
interface Source<T> {
  readonly kind: "fixed" | "file" | "callback";
  /** The subject of its errors. */
  readonly name: string;
  get(): Promise<T>;
}

/** Gets the credentials for each connection of a session and of its successors. */
export class CredentialSources {
  readonly #tls: Source<Security>;
  readonly #identities: Source<readonly string[]>;
  readonly #patienceMs: number;
  readonly #log: Log;
  /** The failure that was logged last. It is not logged again until a success. */
  #logged: string | undefined;
  #renewedAt = Number.NEGATIVE_INFINITY;

  /** `patienceMs` limits the wait for a source outside of an attempt to connect. */
  constructor(options: Options, patienceMs: number, log: Log) {
    this.#tls = tlsSource(options);
    this.#identities = identitiesSource(options);
    this.#patienceMs = patienceMs;
    this.#log = log;
  }

  /** Whether a later connection may present other credentials. */
  get mayChange(): boolean {
    return this.#tls.kind !== "fixed" || this.#identities.kind !== "fixed";
  }

  /** Throws a RangeError that names a file which cannot be used. */
  async checkFiles(): Promise<void> {
    for (const source of [this.#tls, this.#identities]) {
      if (source.kind === "file") {
        await within<unknown>(source, this.#patienceMs, new AbortController().signal);
      }
    }
  }

  /** Asks both sources. Logs and throws UnavailableError if one fails or takes too long. */
  async load(signal: AbortSignal, timeoutMs: number = this.#patienceMs): Promise<Credentials> {
    const [security, identities] = await Promise.all([
      this.#ask(this.#tls, timeoutMs, signal),
      this.#ask(this.#identities, timeoutMs, signal),
    ]);
    this.#logged = undefined;
    return { security, identities };
  }

  /**
   * Asks for the identities after a denial of `denied`, until the source answers. Returns the
   * credentials for a new connection, or undefined if the identities are the same.
   */
  async renew(denied: Credentials, signal: AbortSignal): Promise<Credentials | undefined> {
    while (this.#identities.kind !== "fixed") {
      const waitMs = this.#renewedAt + RENEWAL_PAUSE_MS - performance.now();
      await pause(Math.max(waitMs, 0), signal);
      this.#renewedAt = performance.now();
      try {
        const identities = await this.#ask(this.#identities, this.#patienceMs, signal);
        const security = isDeepStrictEqual(identities, denied.identities)
          ? undefined
          : await this.#ask(this.#tls, this.#patienceMs, signal);
        this.#logged = undefined;
        return security && { security, identities };
      } catch {
        signal.throwIfAborted(); // Any other failure has been logged.
      }
    }
    return undefined;
  }

  async #ask<T>(source: Source<T>, timeoutMs: number, signal: AbortSignal): Promise<T> {
    try {
      return await within(source, timeoutMs, signal);
    } catch (thrown) {
      signal.throwIfAborted();
      const cause = thrown instanceof Error ? thrown.message : String(thrown);
      const why =
        thrown instanceof LateAnswerError ? thrown : unavailable(`${source.name} failed: ${cause}`);
      if (why.message !== this.#logged) {
        this.#logged = why.message;
        this.#log("warn", `cannot get the credentials for a connection: ${why.message}`);
      }
      throw why;
    }
  }
}

/** Returns the source's answer. One that comes too late is ignored. */
async function within<T>(source: Source<T>, timeoutMs: number, signal: AbortSignal): Promise<T> {
  let timer: NodeJS.Timeout | undefined;
  const answer = new Promise<T>((resolve, reject) => {
    timer = after(timeoutMs, () =>
      reject(lateAnswer(`${source.name} did not finish within ${timeoutMs} ms`)),
    );
    source.get().then(resolve, reject);
  });
  return abortable(answer, signal).finally(() => clearTimeout(timer));
}

function tlsSource(options: Options): Source<Security> {
  checkAtMostOne(options, "tls", "tlsFiles", "tlsCallback");
  const { tls, tlsFiles, tlsCallback } = options;
  if (tlsFiles != null) {
    checkOptions(tlsFiles, TLS_FILES);
    const files = { ...tlsFiles };
    if ((files.certificate === undefined) !== (files.key === undefined)) {
      throw new RangeError("tlsFiles: give both the certificate and the key, or neither");
    }
    return { kind: "file", name: "reading the tlsFiles", get: () => readTlsFiles(files) };
  }
  if (tlsCallback != null) {
    const get = async () => {
      const answer = await tlsCallback();
      // A forgotten `return` must not turn the encryption off.
      if (typeof answer !== "object" || answer === null) {
        throw new Error("it must return an object with PEM texts");
      }
      return new Security(answer);
    };
    return { kind: "callback", name: "the tlsCallback", get };
  }
  if (typeof tls === "function") {
    throw new RangeError("the option tls takes PEM texts: give a function as tlsCallback");
  }
  const security = new Security(tls);
  return { kind: "fixed", name: "the option tls", get: async () => security };
}

function identitiesSource(options: Options): Source<readonly string[]> {
  checkAtMostOne(options, "identities", "identitiesFile", "identitiesCallback");
  const { identitiesFile, identitiesCallback } = options;
  if (identitiesFile != null) {
    const get = () => readIdentitiesFile(identitiesFile);
    return { kind: "file", name: "reading the identitiesFile", get };
  }
  if (identitiesCallback != null) {
    const get = async () => {
      const answer = await identitiesCallback();
      if (!Array.isArray(answer) || answer.some((one) => typeof one !== "string")) {
        throw new Error('it must return a list of texts, like ["digest:user:password"]');
      }
      return [...answer];
    };
    return { kind: "callback", name: "the identitiesCallback", get };
  }
  const identities = [...(options.identities ?? [])];
  return { kind: "fixed", name: "the option identities", get: async () => identities };
}

function checkAtMostOne(options: Options, ...names: (keyof Options)[]): void {
  const given = names.filter((name) => options[name] != null);
  if (given.length > 1) {
    throw new RangeError(`the options ${given.join(" and ")} exclude each other`);
  }
}
