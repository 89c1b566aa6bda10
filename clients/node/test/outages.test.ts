/** What a program sees of servers that are down, slow, restored or behind a proxy. */

import assert from "node:assert/strict";
import { test } from "node:test";
import {
  LockBusyError,
  SessionLostError,
  subtree,
  TimedOutError,
  UnavailableError,
} from "../src/index.js";
import { eventually, failure, PATIENCE_MS, PATIENT, takes, until, World } from "./world.js";

const world = new World();

test("lock_busy", async () => {
  const { ensemble, root } = world;
  const front = await ensemble.front(1);
  const session = await world.connect(front, { ...PATIENT, operationTimeoutMs: 2000 });
  const waits = (path: string) =>
    [0, 200].flatMap((timeoutMs) => [
      session.lock(path, { timeoutMs }),
      session.campaign(path, "", { timeoutMs }),
    ]);
  const allFail = <E extends Error>(kind: new (...parts: never[]) => E, path: string) =>
    Promise.all(waits(path).map((wait) => failure(kind, wait)));
  await (await world.connect(undefined, PATIENT)).lock(root);
  for (const busy of await allFail(LockBusyError, root)) {
    assert.ok(busy instanceof TimedOutError);
    assert.deepEqual([busy.reason, busy.metadata.busy], ["TIMEOUT", "true"]);
  }
  const signal = AbortSignal.timeout(50);
  assert.equal(await session.lock(root, { signal }).catch((why) => why), signal.reason);

  await ensemble.fault("silence", front);
  for (const silent of await allFail(UnavailableError, `${root}/silent`)) {
    assert.ok(silent.message.includes(front), silent.message);
  }
  await ensemble.kill(1);
  await ensemble.fault("cut", front);
  for (const down of await allFail(UnavailableError, `${root}/no-server`)) {
    assert.ok(down.message.includes(`${front}: `), down.message);
  }
  await ensemble.heal();
  await session.sync({ timeoutMs: PATIENCE_MS });
  await ensemble.kill(2);
  await ensemble.kill(3);
  await allFail(UnavailableError, `${root}/no-leader`);
});

test("a wait between two sessions is an outage", async () => {
  const front = await world.ensemble.front(1);
  const session = await world.connect(front, { sessionTimeoutMs: 2000, reopen: true });
  await world.ensemble.fault("silence", front);
  await until("LOST", session.events(), PATIENCE_MS);
  await failure(UnavailableError, session.lock(world.root, { timeoutMs: 0 }));
});

test("slow_start", async () => {
  const endpoints = [await world.ensemble.sluggish(1, 0.7), await world.ensemble.sluggish(2, 0.7)];
  const session = await world.connect(endpoints, { attemptTimeoutMs: 200 });
  assert.ok(await session.exists(world.root, { linearizable: true }));
});

test("lock_lost_at_restore", async () => {
  const server = await world.ensemble.other("stranger");
  const session = await world.connect(server, { sessionTimeoutMs: 30_000 });
  const lock = await session.lock("/lock");
  await world.ensemble.fault("backup", server);
  await world.ensemble.fault("restore", server);
  await takes(0, 1000, () => eventually("the loss", () => lock.lost.aborted));
  assert.ok(lock.lost.reason instanceof SessionLostError);
  assert.deepEqual([lock.held, session.state], [false, "LOST"]);
});

test("lock_behind_nginx", async () => {
  const { ensemble, root } = world;
  const nginx = await ensemble.other("nginx");
  const options = { ...PATIENT, attemptTimeoutMs: 2000 };
  const [holder, waiter] = [
    await world.connect(nginx, options),
    await world.connect(nginx, options),
  ];
  const path = `${root}/lock`;
  const watch = await waiter.watch(subtree(`${root}/log`));
  const held = await holder.lock(path);
  let isWaiting = true;
  const waiting = waiter.lock(path).finally(() => {
    isWaiting = false;
  });
  for (const server of [1, 2, 3]) {
    await eventually("two places", async () => (await holder.children(path)).length === 2);
    await ensemble.kill(server);
    await holder.put(`${root}/log`, `${server}`);
    await ensemble.heal();
    assert.deepEqual([held.held, isWaiting], [true, true]);
  }
  await held.release();
  assert.ok((await waiting).fencingToken > held.fencingToken);
  for (const data of ["1", "2", "3"]) {
    assert.equal(`${(await watch.take(PATIENCE_MS))?.data}`, data);
  }
  assert.equal(watch.length, 0);
});
