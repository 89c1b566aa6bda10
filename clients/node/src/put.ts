import { PandoError, withoutMetadata } from "./errors.js";
import type { SetResponse } from "./gen/pando/v1/tree.js";
import type { CallOptions, Data } from "./requests.js";
import type { Transaction } from "./transaction.js";

/** Sets or creates a node. `transaction` must be empty. The result is like that of a plain Set. */
export async function put(
  transaction: Transaction,
  path: string,
  data: Data,
  options: CallOptions,
): Promise<SetResponse> {
  // A create without a path takes the path and the data of the set, so they are sent only once.
  transaction.ifExists(path).set(path, data).else().create("", "", { createParents: true });
  try {
    const { header, results } = await transaction.commit(options);
    const result = results[0]?.result;
    const isWrite = result?.$case === "set" || result?.$case === "create";
    return { header, stat: isWrite ? result.value.stat : undefined };
  } catch (thrown) {
    const isOfOperation = thrown instanceof PandoError && "failed_operation" in thrown.metadata;
    throw isOfOperation ? withoutMetadata(thrown, "branch", "failed_operation") : thrown;
  }
}
