/** The arguments that calls and transactions share. */

import { type Acl, aclEntries } from "./acl.js";
import { invalid } from "./errors.js";
import { NodeKind } from "./gen/pando/v1/common.js";
import { CreateRequest, DeleteRequest } from "./gen/pando/v1/tree.js";
import { type Schema, schemaOf } from "./validation.js";

/** Options of every call. */
export interface CallOptions {
  /** Default: operationTimeoutMs. */
  timeoutMs?: number;
  /** Cancels the call, which then throws the reason. A write that was sent may still be applied. */
  signal?: AbortSignal;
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
  /** The node is deleted when the session ends. The same as `kind: NodeKind.EPHEMERAL`. */
  ephemeral?: boolean;
};

export const CREATE: Schema = {
  ...schemaOf(CreateRequest.fromPartial({}), "data"),
  acl: "any",
  ephemeral: "boolean",
};
export const DELETE = schemaOf(DeleteRequest.fromPartial({}));

export function bytes(data: Data | undefined): Buffer | undefined {
  return data === null || data === undefined ? undefined : Buffer.from(data as string);
}

export function createRequest(
  path: string,
  data: Data | undefined,
  options: CreateOptions,
): CreateRequest {
  const acl = aclEntries(options.acl);
  const kind = options.kind ?? (options.ephemeral ? NodeKind.EPHEMERAL : undefined);
  if (options.ephemeral && kind !== NodeKind.EPHEMERAL) {
    throw invalid("a node is ephemeral or of another kind, not both", "INVALID_ARGUMENT");
  }
  return CreateRequest.fromPartial({ ...options, kind, path, data: bytes(data), acl });
}
