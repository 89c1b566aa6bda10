/** Finds out when a session can move to a server that it prefers, such as one that has restarted. */

import type { Address } from "./addresses.js";
import type { Credentials } from "./credentials.js";
import type { Endpoints } from "./endpoints.js";
import type { PandoError } from "./errors.js";
import { SyncRequest, TreeServiceService } from "./gen/pando/v1/tree.js";
import type { Lease } from "./lease.js";
import type { Settings } from "./options.js";
import { Connection, type Method, Stream } from "./stream.js";
import { abortable, pause } from "./timers.js";

/**
 * The next connection of a session that leaves a working one. It has its credentials already,
 * because a wait for them between the two connections would delay the heartbeats.
 */
export interface Move {
  readonly address: Address;
  readonly credentials: Credentials;
}

/** Returns once an address that ranks before the current one serves. */
export async function findPreferred(
  endpoints: Endpoints,
  settings: Settings,
  lease: Lease,
  signal: AbortSignal,
): Promise<Move> {
  for (;;) {
    await pause(lease.timeoutMs * (1 + Math.random()), signal);
    for (const address of await endpoints.preferred(signal)) {
      // A failure has been logged, and the next probe asks again.
      const credentials = await settings.credentials.load(signal).catch(() => undefined);
      const move = credentials && { address, credentials };
      const isServing = move && (await serves(move, settings, lease.header().clusterId, signal));
      signal.throwIfAborted();
      if (isServing) {
        return move;
      }
    }
  }
}

/** Sync succeeds only on a server that has a leader and has caught up with it. */
async function serves(
  move: Move,
  settings: Settings,
  clusterId: bigint,
  signal: AbortSignal,
): Promise<boolean> {
  const request = SyncRequest.fromPartial({ header: { clusterId } });
  const { sync } = TreeServiceService;
  const error = await probe(move, settings, sync, request, settings.attemptTimeoutMs, signal);
  return error === undefined;
}

/** Makes one call on a connection of its own, without the session. Returns its error, if any. */
export function probe<Q, A>(
  { address, credentials }: Move,
  settings: Settings,
  method: Method<Q, A>,
  request: Q,
  timeoutMs: number,
  signal: AbortSignal,
): Promise<PandoError | undefined> {
  const connection = new Connection(address, settings, credentials, () => undefined);
  const deadline = new Date(Date.now() + timeoutMs);
  let stream: Stream<Q, A> | undefined;
  const answer = new Promise<PandoError | undefined>((resolve) => {
    stream = new Stream(connection, method, () => {}, resolve, deadline);
    stream.send(request);
    stream.finish();
  });
  return abortable(answer, signal).finally(() => {
    stream?.cancel();
    connection.close();
  });
}
