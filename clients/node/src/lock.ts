import { Claim, claim, type WaitOptions } from "./claim.js";
import type { Core } from "./core.js";
import { invalid } from "./errors.js";
import { LockMode, LockRequest, LockServiceService } from "./gen/pando/v1/lock.js";
import { bytes, type Data } from "./requests.js";

const PERMITS_MAX = 1000;
const RPCS = { enter: LockServiceService.lock, leave: LockServiceService.unlock };

/** The options of Session.lock(). By default, a lock is exclusive. */
export interface LockOptions extends WaitOptions {
  /** Holds the lock together with other shared holders, and with no exclusive one. */
  shared?: boolean;
  /** Makes the lock a semaphore for this many holders. All must name the same number. */
  permits?: number;
  /** What others see of this holder. */
  data?: Data;
}

/** A lock that has been acquired. */
export class Lock extends Claim {}

export async function acquire(core: Core, name: string, options: LockOptions): Promise<Lock> {
  const { permits, data } = options;
  const request = LockRequest.fromPartial({
    name,
    mode: modeOf(options),
    permits,
    data: bytes(data),
  });
  return new Lock(await claim(core, RPCS, request, options));
}

function modeOf({ shared, permits }: LockOptions): LockMode {
  if (permits === undefined) {
    return shared ? LockMode.SHARED : LockMode.EXCLUSIVE;
  }
  if (shared) {
    throw invalid("a lock is either shared or has permits", "INVALID_ARGUMENT");
  }
  if (!Number.isInteger(permits) || permits < 1 || permits > PERMITS_MAX) {
    throw invalid(`permits must be from 1 to ${PERMITS_MAX}, not ${permits}`, "INVALID_ARGUMENT");
  }
  return LockMode.SEMAPHORE;
}
