/** Failing calls, the end of a session, and garbage collection. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout } from "node:timers/promises";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { Backlog } from "../src/backlog.js";
import {
  InvalidError,
  node,
  SessionClosedError,
  SessionLostError,
  TimedOutError,
} from "../src/index.js";
import { LockServiceService } from "../src/v1.js";
import { eventually, failure, lock, until, World } from "./world.js";

const world = new World();

test("a lock call that times out leaves the queue", async () => {
  const [holder, waiter] = [await world.connect(), await world.connect()];
  await lock(holder, world.root);
  await failure(TimedOutError, lock(waiter, world.root, 2000));
  // The client's clock may end the call before the server has deleted the place.
  const queue = () => holder.call(LockServiceService.describe, { name: world.root });
  await eventually("nobody waits", async () => (await queue()).waiting.length === 0);
  assert.equal((await queue()).holder?.sessionId, holder.id);
});

test("a too large request fails without affecting others", async () => {
  const session = await world.connect();
  for (const size of [4 << 20, 6 << 20]) {
    const large = failure(InvalidError, session.set(world.root, Buffer.alloc(size)));
    await session.set(world.root, "small", { timeoutMs: 2000 });
    const refused = await large;
    assert.equal(refused.reason, "TOO_LARGE");
    assert.equal(refused.maybeApplied, false);
  }
  assert.equal(session.state, "CONNECTED");
});

test("a path with half a surrogate pair is refused", async () => {
  const session = await world.connect();
  const refused = await failure(InvalidError, session.create(`${world.root}/\ud83c`));
  assert.equal(refused.reason, "INVALID_PATH");
});

test("an internal error ends the session", async (t) => {
  const front = await world.ensemble.front(1);
  const session = await world.connect(front);
  const events = session.events();
  t.mock.method(Backlog.prototype, "rewind", () => {
    throw new RangeError("broken");
  });
  await world.ensemble.fault("cut", front);
  await until("LOST", events, 5000);
  const lost = await failure(SessionLostError, session.get("/"));
  assert.match(lost.message, /RangeError: broken/);
});

test("closing a session ends its waiting calls", async () => {
  const [holder, session] = [await world.connect(), await world.connect()];
  await lock(holder, world.root);
  const waiting = failure(SessionClosedError, lock(session, world.root));
  const describe = () => holder.call(LockServiceService.describe, { name: world.root });
  while ((await describe()).waiting.length === 0);
  await session.close();
  await waiting;
});

async function isCollected(dropped: WeakRef<object>): Promise<boolean> {
  setFlagsFromString("--expose-gc");
  const collect = runInNewContext("gc") as () => void;
  for (let round = 0; round < 10 && dropped.deref() !== undefined; round++) {
    await setTimeout(10);
    collect();
  }
  return dropped.deref() === undefined;
}

test("a closed watch and a closed event feed are garbage-collected", async () => {
  const session = await world.connect();
  const closed = async (opened: { close(): void } | Promise<{ close(): void }>) => {
    const feed = await opened;
    feed.close();
    return new WeakRef(feed);
  };
  assert.ok(await isCollected(await closed(session.watch(node(world.root)))), "the watch");
  assert.ok(await isCollected(await closed(session.events())), "the events");
});

test("a call may have no timeout", async () => {
  const session = await world.connect();
  const timeoutMs = Number.POSITIVE_INFINITY;
  await session.set(world.root, "x", { timeoutMs });
  assert.equal((await session.walk(world.root, { timeoutMs })).entries.length, 1);
});
