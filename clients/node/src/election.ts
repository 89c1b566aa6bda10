import { Claim, claim, type Grant, type WaitOptions } from "./claim.js";
import type { Core } from "./core.js";
import {
  LockBusyError,
  noNode,
  type PandoError,
  SessionClosedError,
  TimedOutError,
} from "./errors.js";
import { ElectionServiceService } from "./gen/pando/v1/election.js";
import { LockRequest } from "./gen/pando/v1/lock.js";
import { bytes, type CallOptions, type Data } from "./requests.js";
import type { Standing } from "./standing.js";
import type { Successors } from "./successors.js";
import { onAbort } from "./timers.js";
import { Transaction } from "./transaction.js";

const RPCS = { enter: ElectionServiceService.campaign, leave: ElectionServiceService.resign };

/** The leadership of an election. */
export class Leadership extends Claim {
  readonly #core: Core;

  /** @internal */
  constructor(grant: Grant) {
    super(grant);
    this.#core = grant.core;
  }

  /** Replaces the data that others see of the leader. Throws NoNodeError if it leads no more. */
  async proclaim(data: Data, options: CallOptions = {}): Promise<void> {
    const path = this.ownershipPath;
    const set = new Transaction(this.#core).if(this.guard).set(path, data);
    if (!(await set.send(options)).comparedTrue) {
      throw noNode(`the leadership has ended: ${path} was deleted`, path);
    }
  }

  /** The same as release(). */
  resign(options: CallOptions = {}): Promise<void> {
    return this.release(options);
  }
}

export async function campaign(
  core: Core,
  name: string,
  data: Data | undefined,
  options: WaitOptions,
): Promise<Leadership> {
  const request = LockRequest.fromPartial({ name, data: bytes(data) });
  return new Leadership(await claim(core, RPCS, request, options));
}

/** The terms of a candidate that stays in an election. See Session.leaderships(). */
export interface Leaderships extends AsyncGenerator<Leadership, void> {
  /** The denial, while the candidate is shut out. It queues again when access is back. */
  readonly error: PandoError | undefined;
}

export function leaderships(
  successors: Successors,
  name: string,
  data: Data | undefined,
  signal: AbortSignal | undefined,
): Leaderships {
  const standing = successors.standing(`the candidate in ${name}`);
  const generator = terms(successors, standing, name, data, signal);
  return Object.defineProperty(generator, "error", { get: () => standing.error }) as Leaderships;
}

async function* terms(
  successors: Successors,
  standing: Standing,
  name: string,
  data: Data | undefined,
  signal: AbortSignal | undefined,
): AsyncGenerator<Leadership, void> {
  const life = successors.join();
  // The wait has its own controller, because aborting `life` may close the successor while the
  // candidate still leads.
  const waiting = new AbortController();
  const stop = (reason: unknown) => waiting.abort(reason);
  const forget = onAbort(signal, stop);
  onAbort(life.signal, stop);
  const enter = async (core: Core) => {
    const { signal } = waiting;
    // The first campaign does not wait, nor does the one after a denial. Its immediate answer shows
    // that the candidate has access, which a waiting campaign would not.
    if (!standing.isOpen || standing.error !== undefined) {
      const won = await campaign(core, name, data, { signal, timeoutMs: 0 }).catch(ignoreBusy);
      standing.markWorking();
      if (won !== undefined) {
        return won;
      }
    }
    return campaign(core, name, data, { signal });
  };
  try {
    for (;;) {
      const leadership = await successors.run(waiting.signal, enter, standing, true);
      try {
        yield leadership;
      } finally {
        // After a timeout, the release goes on in the background.
        await leadership
          .resign()
          .catch((why) => why instanceof TimedOutError || Promise.reject(why));
      }
    }
  } catch (thrown) {
    if (!(thrown instanceof SessionClosedError)) {
      throw thrown;
    }
  } finally {
    forget();
    life.abort();
  }
}

function ignoreBusy(thrown: unknown): undefined {
  if (!(thrown instanceof LockBusyError)) {
    throw thrown;
  }
}
