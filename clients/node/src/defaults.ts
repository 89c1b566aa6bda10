/** Gives the requests of Session.call() the default values of the fields that they lack. */

import * as v1 from "./v1.js";

/** A message in which any field may be missing, at any depth. */
export type Sparse<T> = T extends Uint8Array
  ? T
  : T extends readonly (infer Item)[]
    ? readonly Sparse<Item>[]
    : T extends object
      ? { [Field in keyof T]?: Sparse<T[Field]> }
      : T;

interface RequestType {
  fromPartial(fields: object): object;
}

interface Service {
  fullName: string;
  methods: Record<string, { name: string; requestType: RequestType }>;
}

/** By the path of their rpc. */
const REQUEST_TYPES = new Map<string, RequestType>(
  Object.entries(v1)
    .filter(([name]) => name.endsWith("ServiceDefinition"))
    .map(([, service]) => service as Service)
    .flatMap(({ fullName, methods }) =>
      Object.values(methods).map((rpc) => [`/${fullName}/${rpc.name}`, rpc.requestType] as const),
    ),
);

/** The request of an rpc that is not Pando's stays as it is. */
export function withDefaults<Q>(path: string, fields: object): Q {
  return (REQUEST_TYPES.get(path)?.fromPartial(fields) ?? fields) as Q;
}
