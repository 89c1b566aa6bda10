/** A request takes the fields that it is given, whichever release a program was written for. */

import assert from "node:assert/strict";
import { test } from "node:test";
import * as v1 from "../src/v1.js";
import { World } from "./world.js";

const world = new World();

test("every message can be encoded without any of its fields", () => {
  // A program cannot leave out the key or the value of a map's entry.
  const isMapEntry = (name: string) => /_\w+Entry$/.test(name);
  const messages = Object.entries(v1).filter(
    ([name, value]) => "encode" in value && !isMapEntry(name),
  );
  assert.ok(messages.length > 0);
  for (const [name, message] of messages) {
    const { encode } = message as { encode(fields: object): { finish(): Uint8Array } };
    assert.equal(encode({}).finish().length, 0, name);
  }
});

test("a call needs only the fields that matter", async () => {
  const session = await world.connect();
  const { listChanges } = v1.HistoryServiceService;
  const { entries } = await session.call(listChanges, { path: world.root });
  assert.ok(entries.length > 0);
});

test("the types fit programs from before and after a field was added", async () => {
  const request: v1.CreateNamespaceRequest = {
    header: undefined,
    path: "/of-an-earlier-release",
    limits: undefined,
  };
  const session = await world.connect();
  await session.call(v1.NamespaceServiceService.createNamespace, request);
  await session.call(v1.NamespaceServiceService.deleteNamespace, { path: request.path });
  assert.equal(v1.CreateNamespaceRequest.fromPartial(request).members.length, 0);
});
