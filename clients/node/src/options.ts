import type { ClientOptions, Interceptor } from "@grpc/grpc-js";
import { type Acl, aclEntries } from "./acl.js";
import { CredentialSources } from "./credentials.js";
import type { AclEntry } from "./gen/pando/v1/common.js";
import { type Log, type Logger, logTo } from "./log.js";
import type { Profile } from "./profile.js";
import { splitRoot } from "./root.js";
import { checkOptions, type Schema } from "./validation.js";

/** TLS options. Certificates and the key are PEM texts. */
export interface Tls {
  /** The CA of the servers' certificates. Default: Node's root certificates. */
  ca?: string | Buffer;
  /** The client's own certificate and key, for mutual TLS. */
  certificate?: string | Buffer;
  key?: string | Buffer;
  /** The name in the servers' certificates, if it is not the endpoint's host. */
  serverName?: string;
}

/** As Tls, with the paths of PEM files in place of the texts. */
export interface TlsFiles {
  ca?: string;
  certificate?: string;
  key?: string;
  serverName?: string;
}

/** The options of connect(). */
export interface Options {
  /**
   * The ensemble ends the session if it does not hear from the client for this long. Default: 10 s.
   */
  sessionTimeoutMs?: number;
  /** Time for connect() to open a session. Default: 10 s. */
  connectTimeoutMs?: number;
  /** The timeout of calls that do not specify one. Default: 10 s. */
  operationTimeoutMs?: number;
  /**
   * A server that does not answer a connection attempt for this long is skipped. The time doubles
   * after each round in which that happened and no server worked. Default: 1 s.
   */
  attemptTimeoutMs?: number;
  /** The id of the ensemble. Servers of other ensembles are skipped. Default: accept any. */
  clusterId?: bigint;
  /** Default: plaintext. */
  tls?: Tls;
  /** In place of `tls`: files that are read again for each connection. */
  tlsFiles?: TlsFiles;
  /** In place of `tls`: is asked for each connection. If it is slow, it must return a promise. */
  tlsCallback?: () => Tls | Promise<Tls>;
  /** Credentials, such as "digest:user:password". */
  identities?: readonly string[];
  /**
   * In place of `identities`: a file with one on each line, as for `pando --auth-file`. It is read
   * again for each connection and after a denial. The session reconnects if they have changed.
   */
  identitiesFile?: string;
  /** In place of `identities`: is asked whenever `identitiesFile` would be read. */
  identitiesCallback?: () => readonly string[] | Promise<readonly string[]>;
  /** The ACL of nodes that are created without one. Default: that of the node's parent. */
  defaultAcl?: Acl;
  /** What `pando session ls` shows for the session, such as "billing on host-7". */
  name?: string;
  /** Tries the endpoints in their order. By default, sessions spread over all servers. */
  orderedEndpoints?: boolean;
  /** Returns the addresses (IP:PORT) of a HOST:PORT. Default: the system's resolver. */
  resolver?: (endpoint: string) => readonly string[] | Promise<readonly string[]>;
  /** After LOST, the Session continues with a new session. Its locks and watches still end. */
  reopen?: boolean;
  /** gRPC's interceptors, for every call. */
  interceptors?: readonly Interceptor[];
  /** Gets the session's events. Default: standard error, if NODE_DEBUG has `pando`. */
  logger?: Logger;
}

const OPTIONS: Record<keyof Options, Schema[string]> = {
  sessionTimeoutMs: "number",
  connectTimeoutMs: "number",
  operationTimeoutMs: "number",
  attemptTimeoutMs: "number",
  clusterId: "bigint",
  tls: "any",
  tlsFiles: "object",
  tlsCallback: "function",
  identities: "object",
  identitiesFile: "string",
  identitiesCallback: "function",
  defaultAcl: "any",
  name: "string",
  orderedEndpoints: "boolean",
  resolver: "function",
  reopen: "boolean",
  interceptors: "object",
  logger: "any",
};

// The largest message of the API has 4 MiB besides a value of up to 16 MiB.
const MESSAGE_BYTES_MAX = 24 << 20;
const CHANNEL_OPTIONS: ClientOptions = {
  // A new channel must not inherit the backoff of an earlier one that failed.
  "grpc.use_local_subchannel_pool": 1,
  "grpc.enable_http_proxy": 0,
  "grpc.enable_retries": 0,
  "grpc.service_config_disable_resolution": 1,
  "grpc.max_receive_message_length": MESSAGE_BYTES_MAX,
};

/** Checked options with all defaults applied. */
export class Settings {
  /** Without the root. */
  readonly endpoints: readonly string[];
  /** Empty: the whole tree. */
  readonly root: string;
  readonly name: string;
  readonly sessionTimeoutMs: number;
  readonly connectTimeoutMs: number;
  readonly operationTimeoutMs: number;
  readonly attemptTimeoutMs: number;
  readonly clusterId: bigint;
  readonly defaultAcl: AclEntry[];
  readonly credentials: CredentialSources;
  readonly channel: ClientOptions;
  readonly orderedEndpoints: boolean;
  readonly resolver: Options["resolver"];
  readonly reopen: boolean;
  readonly log: Log;

  constructor(endpoints: string | readonly string[], options: Options, profile?: Profile) {
    checkOptions(options, OPTIONS);
    [this.endpoints, this.root] = splitRoot(splitEndpoints(endpoints));
    this.name = options.name ?? "";
    this.sessionTimeoutMs = positive(options.sessionTimeoutMs ?? 10_000);
    this.connectTimeoutMs = positive(options.connectTimeoutMs ?? 10_000);
    this.operationTimeoutMs = positive(options.operationTimeoutMs ?? 10_000);
    this.attemptTimeoutMs = positive(options.attemptTimeoutMs ?? 1_000);
    this.clusterId = options.clusterId ?? 0n;
    this.defaultAcl = aclEntries(options.defaultAcl);
    this.channel = {
      ...CHANNEL_OPTIONS,
      interceptors: [...(options.interceptors ?? [])],
    };
    this.orderedEndpoints = options.orderedEndpoints ?? false;
    this.resolver = options.resolver;
    this.reopen = options.reopen ?? false;
    this.log = logTo(options.logger);
    this.credentials = new CredentialSources(options, this.connectTimeoutMs, this.log, profile);
  }
}

export function positive(timeoutMs: number): number {
  if (!(timeoutMs > 0)) {
    throw new RangeError("a timeout must be more than 0 ms");
  }
  return Number(timeoutMs);
}

function splitEndpoints(lists: string | readonly string[]): string[] {
  const endpoints = (typeof lists === "string" ? lists : lists.join(","))
    .split(/[,\r\n]/)
    .map((item) => item.trim())
    .filter((item) => item !== "");
  if (endpoints.length === 0) {
    throw new RangeError("endpoints: at least one HOST:PORT is needed");
  }
  const wrong = endpoints.find((endpoint) => /\s/.test(endpoint));
  if (wrong !== undefined) {
    throw new RangeError(`endpoints: "${wrong}": expected HOST:PORT, separated by commas`);
  }
  return endpoints;
}
