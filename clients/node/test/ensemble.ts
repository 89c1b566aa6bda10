/** Starts tests/conformance/ensemble.py, and sends it commands. */

import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";

interface Answer {
  error?: string;
  endpoints: string[];
  endpoint: string;
  id: number;
  direct: string;
  counts: number[];
  streams: number;
  targets: number;
  ca_file: string;
  certificate_file: string;
  key_file: string;
  profiles: Profiles;
}

/** The table of tests/conformance/profiles.py. */
interface Profiles {
  usable: { path: string; node: string }[];
  unusable: { path: string; says: string[] }[];
  secrets: string[];
  distrusting: string[];
  renewable: string;
}

/** A client's PEM texts, and a word of the error if they cannot be used. */
type KeyForm = Record<"name" | "ca" | "certificate" | "key" | "says", string>;

/** A server that requires client certificates, and PEM texts to connect with. */
export interface TlsServer {
  endpoint: string;
  ca: string;
  certificate: string;
  key: string;
  other_ca: string;
}

export class Ensemble {
  endpoints: string[] = [];

  readonly #process: ChildProcess;
  readonly #lines: AsyncIterator<string>;
  readonly #down = new Set<number>();

  private constructor() {
    const driver = new URL("../../../../tests/conformance/ensemble.py", import.meta.url).pathname;
    this.#process = spawn("python3", [driver], { stdio: ["pipe", "pipe", "inherit"] });
    const lines = createInterface({ input: this.#process.stdout as NodeJS.ReadableStream });
    this.#lines = lines[Symbol.asyncIterator]();
  }

  static async start(): Promise<Ensemble> {
    const ensemble = new Ensemble();
    ensemble.endpoints = (await ensemble.#answer()).endpoints;
    return ensemble;
  }

  async close(): Promise<void> {
    this.#process.stdin?.end();
    await once(this.#process, "exit");
  }

  /** Restarts servers until all three run. */
  async heal(): Promise<void> {
    for (const server of this.#down) {
      await this.#ask(`start ${server}`);
    }
    this.#down.clear();
  }

  async leader(): Promise<number> {
    return (await this.#ask("leader")).id;
  }

  async follower(): Promise<number> {
    return ((await this.leader()) % 3) + 1;
  }

  async kill(server: number): Promise<void> {
    this.#down.add(server);
    await this.#ask(`kill ${server}`);
  }

  endpoint(server: number): string {
    return this.endpoints[server - 1] as string;
  }

  /** Returns all endpoints except that of `server`. */
  rest(server: number): string[] {
    return this.endpoints.filter((endpoint) => endpoint !== this.endpoint(server));
  }

  /** Returns all endpoints, that of `server` first. */
  first(server: number): string[] {
    return [this.endpoint(server), ...this.rest(server)];
  }

  async front(server: number): Promise<string> {
    return (await this.#ask(`front ${server}`)).endpoint;
  }

  /** Returns a proxy for the faults "unroute" and "reroute". "silence" stops only this rpc. */
  async fickle(rpc: string): Promise<string> {
    return (await this.#ask(`fickle ${rpc}`)).endpoint;
  }

  /** Returns a front that keeps back the first request with this path, until `deliver`. */
  async strand(server: number, path: string): Promise<string> {
    return (await this.#ask(`strand ${server} ${path}`)).endpoint;
  }

  async fault(
    name:
      | "mute"
      | "silence"
      | "cut"
      | "sustain"
      | "abandon"
      | "compact"
      | "calm"
      | "deliver"
      | "backup"
      | "restore"
      | "replace"
      | "restart"
      | "unroute"
      | "reroute"
      | "latch",
    front: string,
  ): Promise<void> {
    await this.#ask(`${name} ${front}`);
  }

  async roll(): Promise<void> {
    await this.#ask("roll");
  }

  async expire(sessionId: bigint): Promise<void> {
    await this.#ask(`expire ${sessionId}`);
  }

  /** Returns how many sessions of this name each server has. */
  async attached(name: string): Promise<number[]> {
    return (await this.#ask(`attached ${name}`)).counts;
  }

  /** Makes a node a namespace: without members, or open to all but with room for one watch. */
  async namespace(how: "enclose" | "ration", path: string): Promise<void> {
    await this.#ask(`${how} ${path}`);
  }

  /** Lets the credential digest:USER:PASSWORD write in a namespace, or takes that back. */
  async access(how: "grant" | "revoke", path: string, userAndPassword: string): Promise<void> {
    await this.#ask(`${how} ${path} ${userAndPassword}`);
  }

  /** Returns a proxy for the server that holds up each new connection. */
  async sluggish(server: number, seconds: number): Promise<string> {
    return (await this.#ask(`sluggish ${server} ${seconds}`)).endpoint;
  }

  /** Returns a server that requires client certificates, and the files to connect with. */
  async renewable(): Promise<{
    endpoint: string;
    files: Record<"ca" | "certificate" | "key", string>;
  }> {
    const { endpoint, ca_file, certificate_file, key_file } = await this.#ask("renewable");
    return { endpoint, files: { ca: ca_file, certificate: certificate_file, key: key_file } };
  }

  /** Writes a new key and certificate to those files. With negative seconds, it has expired. */
  async renew(endpoint: string, seconds: number): Promise<void> {
    await this.#ask(`renew ${endpoint} ${seconds}`);
  }

  /** Only the first of these commands returns the table. */
  async profiles(command: "profiles" | "reissue" | "downgrade"): Promise<Profiles> {
    return (await this.#ask(command)).profiles;
  }

  /** Returns an endpoint outside the ensemble. */
  async other(
    kind:
      | "silent"
      | "nobody"
      | "stranger"
      | "roomy"
      | "http"
      | "nginx"
      | `balancer${"" | " apart" | " fragile"}`,
  ): Promise<string> {
    return (await this.#ask(kind)).endpoint;
  }

  /** Returns a server of another ensemble that keeps few changes: a front, and its own endpoint. */
  forgetful(): Promise<{ endpoint: string; direct: string }> {
    return this.#ask("forgetful");
  }

  /** Counts the open watch streams of a server, and their targets. */
  watches(server: number): Promise<{ streams: number; targets: number }> {
    return this.#ask(`watches ${server}`);
  }

  async tls(certificate: "server" | "expired"): Promise<TlsServer> {
    return (await this.#ask(`tls ${certificate}`)) as unknown as TlsServer;
  }

  async keys(): Promise<{ endpoint: string; usable: KeyForm[]; unusable: KeyForm[] }> {
    return (await this.#ask("keys")) as never;
  }

  #ask(command: string): Promise<Answer> {
    this.#process.stdin?.write(`${command}\n`);
    return this.#answer();
  }

  async #answer(): Promise<Answer> {
    const line = await this.#lines.next();
    const answer: Answer = line.done ? { error: "the ensemble ended" } : JSON.parse(line.value);
    if (answer.error !== undefined) {
      throw new Error(answer.error);
    }
    return answer;
  }
}
