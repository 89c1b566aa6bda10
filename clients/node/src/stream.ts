import {
  Client,
  type ClientDuplexStream,
  Metadata,
  type StatusObject,
  status,
} from "@grpc/grpc-js";
import type { Address } from "./addresses.js";
import type { Credentials } from "./credentials.js";
import { asPandoError, callFailure, type PandoError } from "./errors.js";
import { SessionServiceService } from "./gen/pando/v1/session.js";
import type { Settings } from "./options.js";
import { SocketKeeper } from "./sockets.js";

/** An rpc: an entry of a generated service definition. */
export interface Method<Q, A> {
  path: string;
  requestSerialize(request: Q): Buffer;
  responseDeserialize(bytes: Buffer): A;
}

export const REOPEN_PAUSE_MS = 20;

/**
 * Whether a KeepAlive or WatchMany stream is opened again on the same link. Behind a proxy, it can
 * reach another server than the Pipeline, which has not heard of the session yet, or ends the stream
 * when it hears of the attachment. If the session has really moved, the Pipeline ends, too.
 */
export function shouldReopen(error: PandoError | undefined): boolean {
  return error?.reason === "BEHIND" || error?.reason === "SESSION_MOVED";
}

/** A connection to one endpoint. Adds the credentials, the root and the session's token to its calls. */
export class Connection {
  readonly credentials: Credentials;

  readonly #client: Client;
  readonly #sockets: SocketKeeper;
  readonly #settings: Settings;
  readonly #token: () => Buffer | undefined;

  constructor(
    { target, endpoint }: Address,
    settings: Settings,
    credentials: Credentials,
    token: () => Buffer | undefined,
  ) {
    const { security } = credentials;
    this.credentials = credentials;
    this.#sockets = new SocketKeeper(security.credentials);
    const named = target !== endpoint && {
      "grpc.default_authority": endpoint,
      "grpc.ssl_target_name_override": endpoint.split(":")[0],
    };
    this.#client = new Client(target, this.#sockets, {
      ...named,
      ...settings.channel,
      ...security.channel,
    });
    this.#settings = settings;
    this.#token = token;
  }

  call<Q, A>(method: Method<Q, A>, deadline?: Date): ClientDuplexStream<Q, A> {
    const metadata = new Metadata();
    const { root, name } = this.#settings;
    for (const identity of this.credentials.identities) {
      // gRPC's text metadata is printable ASCII, and does not end with a blank.
      if (/^[ -~]*[!-~]$/.test(identity)) {
        metadata.add("pando-auth", identity);
      } else {
        metadata.add("pando-auth-bin", Buffer.from(identity));
      }
    }
    if (root !== "") {
      metadata.set("pando-root-bin", Buffer.from(root));
    }
    if (name !== "" && method.path === SessionServiceService.open.path) {
      metadata.set("pando-client-name-bin", Buffer.from(name));
    }
    const token = this.#token();
    if (token !== undefined) {
      metadata.set("pando-session-token-bin", token);
      // This lets the servers refuse an attempt of Lock that arrives after its release.
      metadata.set("pando-claim-ids", "ascending");
    }
    return this.#client.makeBidiStreamRequest(
      method.path,
      (request: Q) => method.requestSerialize(request),
      (bytes: Buffer) => method.responseDeserialize(bytes),
      metadata,
      deadline && { deadline },
    );
  }

  /** REQUIRES: all calls have ended or are cancelled. */
  close(): void {
    setImmediate(() => this.#client.close()); // This follows the resets of Stream.cancel().
    this.#sockets.release();
  }
}

/**
 * One call of any kind. Calls `message` for each response, and then `ended`, with an error if the
 * call failed. After cancel(), calls neither.
 */
export class Stream<Q, A> {
  readonly #call: ClientDuplexStream<Q, A>;
  #over = false;

  constructor(
    connection: Connection,
    method: Method<Q, A>,
    message: (received: A) => void,
    ended: (error?: PandoError) => void,
    deadline?: Date,
  ) {
    this.#call = connection.call(method, deadline);
    this.#call.on("data", (received: A) => {
      if (this.#over) {
        return;
      }
      try {
        message(received);
      } catch (thrown) {
        this.cancel();
        ended(asPandoError(thrown));
      }
    });
    this.#call.on("error", () => {}); // the status has the details
    this.#call.on("status", (how: StatusObject) => {
      if (!this.#over) {
        this.#over = true;
        ended(how.code === status.OK ? undefined : callFailure(how));
      }
    });
  }

  send(request: Q): void {
    if (!this.#over) {
      this.#call.write(request);
    }
  }

  /** Ends the requests. */
  finish(): void {
    if (!this.#over) {
      this.#call.end();
    }
  }

  cancel(): void {
    if (!this.#over) {
      this.#over = true;
      // This often runs inside Node's HTTP/2 callback for another stream, which a proxy has reset.
      // A reset from there has sent Node into an endless loop that takes all memory.
      setImmediate(() => this.#call.cancel());
    }
  }
}
