/** Calls behind a proxy that lets the heartbeats through while it fails other calls. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout } from "node:timers/promises";
import { NoNodeError, node, PandoError, type Session, TimedOutError } from "../src/index.js";
import { CALL_SILENCE_MAX_MS, SilenceLimit, SilenceTimer } from "../src/silence.js";
import { LockServiceService } from "../src/v1.js";
import { eventually, failure, PATIENCE_MS, PATIENT, until, World } from "./world.js";

const world = new World();
const timeout = CALL_SILENCE_MAX_MS + 3 * PATIENCE_MS;

async function waiters(session: Session, name: string): Promise<bigint[]> {
  const { waiting } = await session.call(LockServiceService.describe, { name });
  return waiting.map((place) => place.fencingToken);
}

/** Returns the fencing token of the first waiter, once there are so many. */
async function queued(session: Session, name: string, count = 1): Promise<bigint | undefined> {
  await eventually("the waiters", async () => (await waiters(session, name)).length === count);
  return (await waiters(session, name))[0];
}

test("the limit on silence doubles up to eight times, and is reset", () => {
  const limit = new SilenceLimit();
  const factors = [1, 2, 3, 4].map(() => {
    limit.noteSilence();
    return limit.factor;
  });
  limit.noteAnswer();
  assert.deepEqual([...factors, limit.factor], [2, 4, 8, 8, 1]);
});

test("a blocked event loop is no silent server", async () => {
  const { promise, resolve } = Promise.withResolvers<number>();
  new SilenceTimer(400, new SilenceLimit(), () => resolve(performance.now())).restart();
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 600);
  const unblockedAt = performance.now();
  assert.ok((await promise) - unblockedAt >= 250);
});

for (const faults of [["unroute", "cut"], ["silence"]] as const) {
  test(`watch_without_route[${faults[0]}]`, async () => {
    const { ensemble, root } = world;
    const proxy = await ensemble.fickle("WatchMany");
    const other = await world.connect(undefined, PATIENT);
    const session = await world.connect(proxy, { ...PATIENT, sessionTimeoutMs: 20_000 });
    const [lock, kept] = [await session.lock(`${root}/lock`), await session.lock(`${root}/kept`)];
    const leadership = await session.campaign(`${root}/boss`);
    const member = await session.register(`${root}/member`);
    await session.setAcl(kept.ownershipPath, "world:anyone:cdwa");
    const [cache, watch] = [await session.cache(root), await session.watch(node(root))];
    const events = session.events();
    assert.deepEqual([cache.stale, watch.stale], [false, false]);
    for (const fault of faults) {
      await ensemble.fault(fault, proxy);
    }
    await other.transaction().delete(lock.ownershipPath).create(lock.ownershipPath).commit();
    await other.delete(leadership.ownershipPath);
    await other.delete(member.path);
    // Their replies wait for the events, and must not hold up the checks.
    const versions: unknown[] = [];
    for (let count = 0; count < 6; count++) {
      void session.set(root, "").then(({ stat }) => versions.push(stat?.version));
      await setTimeout(1);
    }
    const began = performance.now();
    await eventually("the losses", () => !lock.held && !leadership.held && !member.registered);
    assert.ok(performance.now() - began < 20_000, "before the limit on silence");
    assert.ok(lock.lost.reason instanceof NoNodeError);
    await eventually("the member is back", () => other.exists(member.path));
    assert.deepEqual([cache.stale, watch.stale, kept.held, versions], [true, true, true, []]);
    await ensemble.fault("reroute", proxy);
    await ensemble.fault("cut", proxy);
    await eventually("all follow", () => !cache.stale && !watch.stale && member.registered);
    await session.sync();
    assert.deepEqual([kept.held, events.length, versions], [true, 1, [1n, 2n, 3n, 4n, 5n, 6n]]);
  });
}

test("a lock is granted and lost without any watch", async () => {
  const { ensemble, root } = world;
  const proxy = await ensemble.fickle("WatchMany");
  await ensemble.fault("silence", proxy);
  const [session, other] = [await world.connect(proxy), await world.connect()];
  const lock = await session.lock(root, { signal: AbortSignal.timeout(PATIENCE_MS) });
  await other.delete(lock.ownershipPath);
  await eventually("the loss", () => lock.lost.reason instanceof NoNodeError);
});

test("observer_without_route", async () => {
  const { ensemble, root } = world;
  const proxy = await ensemble.fickle("Observe");
  const leaders = (await world.connect(proxy, PATIENT)).observe(root);
  assert.deepEqual([await leaders.take(PATIENCE_MS), leaders.stale], [null, false]);
  await ensemble.fault("unroute", proxy);
  await ensemble.fault("cut", proxy);
  await (await world.connect()).campaign(root, "ann");
  await eventually("it is stale", () => leaders.stale);
  await ensemble.fault("reroute", proxy);
  assert.deepEqual([`${(await leaders.take(PATIENCE_MS))?.data}`, leaders.stale], ["ann", false]);
  leaders.close();
  await eventually("it is stale at its end", () => leaders.stale);
});

test("silent_pipeline", async () => {
  const { ensemble, root } = world;
  const proxy = await ensemble.fickle("Pipeline");
  const session = await world.connect(proxy);
  const events = session.events();
  await ensemble.fault("silence", proxy);
  await ensemble.fault("reroute", proxy);
  await failure(TimedOutError, session.set(root, "given up", { timeoutMs: 100 }));
  // No caller waits any more, and still the client replaces the Pipeline.
  await until("RECONNECTED", events, PATIENCE_MS);
  assert.equal((await session.set(root, "new")).stat?.version, 1n);
});

// One test has all these calls, because each has to wait for the limit.
test("silent_calls", { timeout }, async () => {
  const { ensemble, root } = world;
  const [lock, boss] = [`${root}/lock`, `${root}/boss`];
  const proxies: string[] = [];
  const behindProxy = async (rpc: string) => {
    proxies.push(await ensemble.fickle(rpc));
    return world.connect(proxies.at(-1), PATIENT);
  };
  const other = await world.connect(undefined, PATIENT);
  const held = await other.lock(lock);
  const waiting = (await behindProxy("Lock")).lock(lock);
  const token = await queued(other, lock);
  const leaders = (await behindProxy("Observe")).observe(boss);
  const quiet = other.observe(`${root}/quiet`);
  const walker = await behindProxy("Walk");
  assert.deepEqual([await leaders.take(PATIENCE_MS), await quiet.take(PATIENCE_MS)], [null, null]);

  for (const proxy of proxies) {
    await ensemble.fault("silence", proxy);
  }
  const walking = walker.walk(root, { timeoutMs: Number.POSITIVE_INFINITY });
  await held.release();
  await other.campaign(boss, "ann");
  for (const proxy of proxies) {
    await ensemble.fault("reroute", proxy);
  }
  assert.equal((await waiting).fencingToken, token);
  assert.equal(`${(await leaders.take())?.data}`, "ann");
  assert.equal((await walking).entries[0]?.path, root);
  assert.equal(await quiet.take(1000), undefined);
});

test("waiter_keeps_position", { timeout }, async () => {
  const { ensemble, root } = world;
  const front = await ensemble.front(1);
  const [session, other] = [await world.connect(front, PATIENT), await world.connect()];
  const held = await other.lock(root);
  const earlier = session.lock(root);
  const token = await queued(other, root);
  const later = other.lock(root);
  await queued(other, root, 2);
  await ensemble.fault("cut", front);
  await ensemble.fault("silence", front);
  await setTimeout(6000); // A place without keepPlace would last only 5 s.
  await ensemble.fault("cut", front);
  await held.release();
  const first = await Promise.race([earlier, later]);
  assert.equal(first.fencingToken, token);
  await first.release();
  await later;
});

test("release_repeated", async () => {
  const { ensemble, root } = world;
  const other = await world.connect(undefined, PATIENT);
  for (const fault of ["unroute", "silence"] as const) {
    const proxy = await ensemble.fickle("Unlock");
    const session = await world.connect(proxy, { ...PATIENT, operationTimeoutMs: 3000 });
    const lock = await session.lock(root);
    await ensemble.fault(fault, proxy);
    await failure(TimedOutError, lock.release({ timeoutMs: 500 }));
    await ensemble.fault("reroute", proxy);
    await (await other.lock(root, { timeoutMs: PATIENCE_MS })).release();
  }
});

test("a cancelled wait leaves the queue after a 404", async () => {
  const { ensemble, root } = world;
  const proxy = await ensemble.fickle("Lock");
  const [session, other] = [await world.connect(proxy, PATIENT), await world.connect()];
  await other.lock(root);
  const cancel = new AbortController();
  const waiting = assert.rejects(session.lock(root, { signal: cancel.signal }));
  await queued(other, root);
  await ensemble.fault("unroute", proxy);
  cancel.abort();
  await waiting;
  await failure(TimedOutError, session.leader(root, { timeoutMs: 500 }));
  await ensemble.fault("reroute", proxy);
  await queued(other, root, 0);
});

test("only a generic call passes on a 404", async () => {
  const { ensemble, root } = world;
  const proxy = await ensemble.fickle("Lock");
  const session = await world.connect(proxy + root, PATIENT);
  await ensemble.fault("unroute", proxy);
  assert.equal((await failure(PandoError, waiters(session, "/lock"))).reason, "UNIMPLEMENTED");
  const [lock, watch] = await Promise.all([
    session.lock("/lock"),
    setTimeout(500).then(() => session.watch(node("/"))),
    setTimeout(1000).then(() => ensemble.fault("reroute", proxy)),
  ]);
  assert.ok(watch.startRevision > 0n && lock.held);
  assert.equal(session.state, "CONNECTED");
});
