/** The scenarios of locks and elections. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout } from "node:timers/promises";
import {
  CompareFailedError,
  InvalidError,
  NoNodeError,
  type Session,
  SessionLostError,
  TimedOutError,
} from "../src/index.js";
import { LockServiceService } from "../src/v1.js";
import { eventually, failure, PATIENCE_MS, PATIENT, World } from "./world.js";

const world = new World();
// The session opens on its first endpoint even if that is slow.
const ON_FIRST = { attemptTimeoutMs: PATIENCE_MS };

async function places(session: Session, count: number): Promise<void> {
  await eventually(`${count} places`, async () => (await world.names(session)).length === count);
}

function describe(session: Session) {
  return session.call(LockServiceService.describe, { name: world.root }, { linearizable: true });
}

test("lock_excludes", async () => {
  const one = await world.connect(undefined, PATIENT);
  const other = await world.connect(undefined, PATIENT);
  const tokens: bigint[] = [];
  let inside = 0;
  const work = async (session: Session) => {
    for (let round = 0; round < 5; round++) {
      await using lock = await session.lock(world.root);
      assert.equal(++inside, 1);
      assert.ok(lock.held && lock.fencingToken > (tokens.at(-1) ?? 0n));
      tokens.push(lock.fencingToken);
      const written = await session.transaction().if(lock.guard).set(world.root, "x").commit();
      assert.ok(written.comparedTrue);
      inside--;
    }
  };
  await Promise.all([one, one, other].map(work));
  const lock = await one.lock(world.root, { timeoutMs: 0 });
  await lock.release();
  await lock.release();
  await failure(CompareFailedError, one.transaction().if(lock.guard).commit());
  assert.ok(!lock.held && !lock.lost.aborted);
});

test("lock_shared", async () => {
  const session = await world.connect();
  const read = () => session.lock(world.root, { shared: true });
  const readers = [await read(), await read()];
  const writing = session.lock(world.root);
  await places(session, 3);
  const reading = read();
  await places(session, 4);
  assert.equal((await describe(session)).waitingCount, 2n);
  await Promise.all(readers.map((reader) => reader.release()));
  const writer = await writing;
  assert.equal((await describe(session)).waitingCount, 1n);
  await writer.release();
  assert.ok((await reading).held);
});

test("lock_permits", async () => {
  const session = await world.connect();
  const enter = (permits: number, timeoutMs?: number) =>
    session.lock(world.root, { permits, timeoutMs });
  const first = await enter(2);
  await enter(2);
  await failure(TimedOutError, enter(2, 0));
  for (const wrong of [3, 0, 1.5, 1001]) {
    await failure(InvalidError, enter(wrong));
  }
  const next = enter(2);
  await places(session, 3);
  await first.release();
  assert.ok((await next).held);
});

test("lock_waits", async () => {
  const server = await world.ensemble.follower();
  const holder = await world.connect(world.ensemble.rest(server));
  const waiter = await world.connect(world.ensemble.first(server), {
    ...ON_FIRST,
    operationTimeoutMs: 100,
  });
  const held = await holder.lock(world.root);
  await failure(TimedOutError, waiter.lock(world.root, { timeoutMs: 200 }));
  await places(holder, 1);
  const waiting = waiter.lock(world.root);
  await places(holder, 2);
  await setTimeout(200); // outlasts the operation timeout
  await world.ensemble.kill(server);
  await eventually("RECONNECTED", () => waiter.state === "RECONNECTED");
  // A waiter whose place is deleted takes a new one.
  const place = async () => (await describe(holder)).waiting[0]?.ownershipPath;
  await eventually("its place", place);
  await holder.delete((await place()) as string);
  await places(holder, 2);
  await held.release();
  assert.ok((await waiting).fencingToken > held.fencingToken);
});

test("lock_attempt_arrives_late", async () => {
  const front = await world.ensemble.strand(1, world.root);
  const session = await world.connect(front);
  await (await session.lock(world.root)).release();
  await world.ensemble.fault("deliver", front);
  assert.ok((await session.lock(world.root, { timeoutMs: 0 })).held);
});

test("lock_cancelled", async () => {
  const [holder, waiter] = [await world.connect(), await world.connect()];
  const held = await holder.lock(world.root);
  const cancel = new AbortController();
  const waiting = waiter.lock(world.root, { signal: cancel.signal });
  await places(holder, 2);
  cancel.abort(new RangeError("no more"));
  await failure(RangeError, waiting);
  await places(holder, 1);
  await held.release();
  assert.ok((await holder.lock(world.root, { timeoutMs: 0 })).held);
});

test("lock_lost", async () => {
  const front = await world.ensemble.front(1);
  const session = await world.connect(front, { sessionTimeoutMs: 4000 });
  const other = await world.connect();
  const deleted = await session.lock(world.root);
  await other.delete(deleted.ownershipPath);
  await eventually("the loss", () => deleted.lost.aborted);
  assert.ok(deleted.lost.reason instanceof NoNodeError && !deleted.held);
  await deleted.release();

  const cutOff = await session.lock(world.root);
  await world.ensemble.fault("silence", front);
  await other.lock(world.root);
  assert.ok(cutOff.lost.reason instanceof SessionLostError && !cutOff.held);
  await cutOff.release();
});

test("nothing is held after the event loop was blocked beyond the lease", async () => {
  const session = await world.connect(undefined, { sessionTimeoutMs: 4000 });
  const lock = await session.lock(`${world.root}/lock`);
  const registration = await session.register(`${world.root}/a`);
  assert.deepEqual([lock.held, registration.registered], [true, true]);
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, session.timeoutMs + 1);
  assert.deepEqual([lock.held, registration.registered], [false, false]);
  await eventually("the loss", () => lock.lost.reason instanceof SessionLostError);
});

test("election", async () => {
  const server = await world.ensemble.follower();
  const connect = () => world.connect(world.ensemble.first(server), ON_FIRST);
  const [ann, bob, observer] = [await connect(), await connect(), await connect()];
  const leaders = observer.observe(world.root);
  const next = async () => (await leaders.take(PATIENCE_MS))?.data.toString();
  assert.equal(await leaders.take(PATIENCE_MS), null);
  assert.equal(await ann.leader(world.root), null);
  const first = await ann.campaign(world.root, "ann");
  assert.equal(await next(), "ann");
  const campaigning = bob.campaign(world.root, "bob");
  await places(ann, 2);
  await first.proclaim("ann again");
  assert.equal(await next(), "ann again");
  await world.ensemble.kill(server);
  await eventually("RECONNECTED", () => bob.state === "RECONNECTED");
  await places(ann, 2);
  await first.resign();
  const second = await campaigning;
  assert.equal(await next(), "bob");
  assert.equal((await bob.leader(world.root))?.fencingToken, second.fencingToken);
  await failure(NoNodeError, first.proclaim("too late"));
  await second.resign();
  assert.equal(await leaders.take(PATIENCE_MS), null);
  await failure(InvalidError, observer.observe("no-slash").take(PATIENCE_MS));
  await observer.close();
  assert.equal(await leaders.take(), undefined);
});

test("looking up the disposer is no use of a hold, but a second block is refused", async () => {
  const session = await world.connect(undefined, PATIENT);
  for (const make of [
    () => session.lock(world.root),
    () => session.campaign(world.root),
    () => session.register(`${world.root}/member`),
  ]) {
    const hold = await make();
    {
      // A dependency injection container first checks whether the object has a disposer.
      assert.equal(typeof hold[Symbol.asyncDispose], "function");
      await using _ = hold;
    }
    assert.deepEqual(await session.children(world.root), []);
    await assert.rejects(async () => {
      await using _ = hold;
    }, /has been disposed of/);
  }
});

test("a lock that is released or lost can still be disposed of", async () => {
  const session = await world.connect(undefined, PATIENT);
  const released = await session.lock(world.root);
  await released.release();
  await released[Symbol.asyncDispose]();
  const lost = await session.lock(world.root);
  await session.delete(lost.ownershipPath);
  await eventually("the loss", async () => lost.lost.aborted);
  await lost[Symbol.asyncDispose]();
});

test("a wait for the own session is logged", async () => {
  const warnings: string[] = [];
  const logger = { info() {}, warn: (line: string) => warnings.push(line), error() {} };
  const session = await world.connect(undefined, { ...PATIENT, logger });
  const [own, foreign] = [`${world.root}/own`, `${world.root}/foreign`];
  await (await session.lock(foreign)).release();
  const other = await (await world.connect(undefined, PATIENT)).lock(foreign);
  // This wait begins first, so a warning of it would also come first.
  const first = session.lock(foreign);
  const held = await session.lock(own);
  const second = session.lock(own);
  const count = (text: string) => warnings.filter((line) => line.includes(text)).length;
  await eventually("the warning", () => count(`waits for ${own}, which the same session`) > 0);
  assert.equal(count(foreign), 0);
  await Promise.all([other.release(), held.release(), first, second]);
});
