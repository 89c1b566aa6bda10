/** A request of Session.call() needs only the fields that matter. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { withDefaults } from "../src/defaults.js";
import type { Method } from "../src/stream.js";
import * as v1 from "../src/v1.js";
import { World } from "./world.js";

const world = new World();

test("the request of every rpc can be encoded without any of its fields", () => {
  const rpcs = Object.entries(v1)
    .filter(([name]) => name.endsWith("ServiceService"))
    .flatMap(([, service]) => Object.values(service) as Method<unknown, unknown>[]);
  assert.ok(rpcs.length > 0);
  for (const rpc of rpcs) {
    assert.equal(rpc.requestSerialize(withDefaults(rpc.path, {})).length, 0, rpc.path);
  }
});

test("a call needs only the fields that matter, at any depth", async () => {
  const session = await world.connect();
  const { listChanges } = v1.HistoryServiceService;
  const { entries } = await session.call(listChanges, { path: world.root });
  assert.ok(entries.length > 0);
  const { createNamespace, listNamespaces } = v1.NamespaceServiceService;
  const path = `${world.root}/space`;
  await session.call(createNamespace, { path, limits: { maxWatches: 7n } });
  const { namespaces } = await session.call(listNamespaces, { path });
  assert.equal(namespaces[0]?.limits?.maxWatches, 7n);
});
