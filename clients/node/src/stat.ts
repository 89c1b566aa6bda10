import type { Core } from "./core.js";
import { NoNodeError } from "./errors.js";
import type { Stat } from "./gen/pando/v1/common.js";
import { GetRequest } from "./gen/pando/v1/tree.js";
import { abortable, FOREVER } from "./timers.js";

/** Returns the Stat of a node, or undefined if there is none, and waits without a limit. */
export async function statOf(
  core: Core,
  path: string,
  signal?: AbortSignal,
): Promise<Stat | undefined> {
  const value = GetRequest.fromPartial({ path, withoutData: true });
  const read = core.ask({ $case: "get", value }, FOREVER);
  try {
    return (await (signal ? abortable(read, signal) : read)).stat;
  } catch (thrown) {
    if (thrown instanceof NoNodeError) {
      return undefined;
    }
    throw thrown;
  }
}
