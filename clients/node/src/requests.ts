/** The arguments that calls and transactions share. */

import { type Acl, aclEntries } from "./acl.js";
import { CreateRequest } from "./gen/pando/v1/tree.js";

/** Options of every call. */
export interface CallOptions {
  /** Default: operationTimeoutMs. */
  timeoutMs?: number;
}

/** Options of reads. */
export interface ReadOptions extends CallOptions {
  /** Whether the read must see every write committed before the call. */
  linearizable?: boolean;
}

/** Any of a message's fields. */
export type Fields<M> = M extends { fromPartial(fields: infer F): unknown }
  ? NonNullable<F>
  : never;
export type Without<T, K extends string> = Omit<T, K | "header">;

/** A node's data. A string is stored as UTF-8. Null and empty data are different. */
export type Data = Uint8Array | string | null;

/** The other fields of a CreateRequest. */
export type CreateOptions = Without<Fields<typeof CreateRequest>, "path" | "data" | "acl"> & {
  /** Default: the session's defaultAcl. */
  acl?: Acl;
};

export function bytes(data: Data | undefined): Buffer | undefined {
  return data === null || data === undefined ? undefined : Buffer.from(data as string);
}

export function createRequest(
  path: string,
  data: Data | undefined,
  options: CreateOptions,
): CreateRequest {
  const acl = aclEntries(options.acl);
  return CreateRequest.fromPartial({ ...options, path, data: bytes(data), acl });
}
