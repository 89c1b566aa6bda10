import type { Core } from "./core.js";
import { noNode, PermissionDeniedError } from "./errors.js";
import { CompareSubject } from "./gen/pando/v1/tree.js";
import { pause } from "./timers.js";
import { equals } from "./transaction.js";

// Pause between two checks of a node whose watch is stale.
const CHECK_PAUSE_MS = 500;

/** An ephemeral node of the session, and the state of its watch. */
export interface OwnNode {
  path: string;
  createRevision: bigint;
  isWatchStale(): boolean;
  /** Called after each check that has found the node. */
  found?(): void;
}

/**
 * Stands in for the watch of a node: whenever that is stale, it checks the node on the Pipeline.
 * Throws NoNodeError once the node is gone, or the reason of the signal.
 */
export async function awaitAbsence(core: Core, own: OwnNode, signal: AbortSignal): Promise<never> {
  const isSame = equals(own.path, CompareSubject.CREATE_REVISION, own.createRevision);
  for (;;) {
    while (!own.isWatchStale()) {
      await core.interruption(signal);
    }
    await pause(CHECK_PAUSE_MS, signal);
    if (!own.isWatchStale()) {
      continue;
    }
    // A session may always compare its own node. The watch reports all other lasting errors.
    const exists = await core
      .check(isSame, signal)
      .catch((thrown) => (thrown instanceof PermissionDeniedError ? false : undefined));
    if (exists === false) {
      throw noNode(`${own.path} was deleted`, own.path);
    }
    if (exists) {
      own.found?.();
    }
  }
}
