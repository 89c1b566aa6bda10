/** The scenarios with many watches or calls, and with a proxy. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { node } from "../src/index.js";
import { eventually, PATIENT, World } from "./world.js";

const world = new World();

function times<T>(count: number, call: (i: number) => Promise<T>): Promise<T[]> {
  return Promise.all(Array.from({ length: count }, (_, i) => call(i)));
}

test("many_watches", async () => {
  const count = 10_000;
  const server = await world.ensemble.follower();
  const session = await world.connect(world.ensemble.first(server), PATIENT);
  const path = (i: number) => `${world.root}/${"x".repeat(550)}${i}`;
  const watches = await times(count, (i) => session.watch(node(path(i))));
  const has = (id: number, targets: number) => async () => {
    const open = await world.ensemble.watches(id);
    return open.streams === 1 && open.targets === targets;
  };
  await eventually("one stream", has(server, count));
  await world.ensemble.kill(server);
  watches[1]?.close();
  for (const i of [0, 1, count - 1]) {
    await session.create(path(i));
  }
  const reached = watches.flatMap((watch, i) => (watch.length > 0 ? [i] : []));
  assert.deepEqual(reached, [0, count - 1]);
  assert.equal((await watches[0]?.take())?.path, path(0));
  watches[2]?.close();
  await eventually("two fewer", has(server === 1 ? 2 : 1, count - 2));
});

test("many_calls", async () => {
  const session = await world.connect(undefined, PATIENT);
  await times(5000, (i) => session.create(`${world.root}/${i}`, `${i}`));
  const read = await times(5000, (i) => session.get(`${world.root}/${i}`));
  assert.ok(read.every(({ data }, i) => `${data}` === `${i}`));
  // More than a connection has streams.
  const walks = await times(1200, (i) => session.walk(`${world.root}/${i}`));
  assert.ok(walks.every(({ entries }, i) => `${entries[0]?.data}` === `${i}`));
  assert.equal(session.state, "CONNECTED");
});

test("balancing_proxy", async () => {
  for (const kind of ["balancer apart", "balancer"] as const) {
    const session = await world.connect(await world.ensemble.other(kind), PATIENT);
    const watch = await session.watch(node(world.root));
    for (let round = 0; round < 30; round++) {
      const { stat } = await session.set(world.root, "x");
      assert.equal((await watch.take(0))?.stat?.version, stat?.version);
    }
    for (let round = 0; round < 6; round++) {
      await using lock = await session.lock(`${world.root}/lock`);
      assert.ok(lock.held && (await session.exists(lock.ownershipPath)));
    }
    assert.equal(session.state, "CONNECTED");
  }
});

test("silent_watch_stream", async () => {
  const proxy = await world.ensemble.other("balancer fragile");
  const session = await world.connect(proxy, PATIENT);
  const events = session.events();
  const watch = await session.watch(node(world.root));
  await world.ensemble.fault("silence", proxy);
  await (await world.connect(undefined, PATIENT)).set(world.root, "missed");
  assert.equal(`${(await watch.take(60_000))?.data}`, "missed");
  assert.equal(events.length, 1); // It has never reconnected.
});
