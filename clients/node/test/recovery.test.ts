/** Clients come back: after a restore, on other addresses, and on a new session. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import {
  NodeExistsError,
  SessionClosedError,
  TimedOutError,
  UnavailableError,
  WrongClusterError,
} from "../src/index.js";
import { eventually, failure, PATIENCE_MS, PATIENT, until, World } from "./world.js";

const world = new World();
const BRIEF = { sessionTimeoutMs: 3000, connectTimeoutMs: 3000 };

test("restore_followed", async () => {
  const server = await world.ensemble.other("stranger");
  const session = await world.connect(server, BRIEF);
  const registration = await session.register("/web/a");
  const cache = await session.cache("/web");
  const leaders = session.observe("/boss");
  assert.equal(await leaders.take(PATIENCE_MS), null);
  await world.ensemble.fault("backup", server);
  await session.create("/web/dropped");
  await world.ensemble.fault("restore", server);
  const other = await world.connect(server, PATIENT);
  await other.create("/web/new");
  await other.campaign("/boss", "ann");
  await eventually("the new tree", () => `${cache.children("/web")}` === "a,new");
  await eventually("all is back", () => registration.registered && !cache.stale);
  assert.equal(`${(await leaders.take(PATIENCE_MS))?.data}`, "ann");
});

test("restore_refused", async () => {
  for (const fault of ["restore", "replace"] as const) {
    const server = await world.ensemble.other("stranger");
    const { header } = await (await world.connect(server)).get("/");
    const clusterId = fault === "restore" ? header?.clusterId : undefined;
    const session = await world.connect(server, { ...BRIEF, clusterId, reopen: true });
    const registration = await session.register("/web/a");
    const cache = await session.cache("/web");
    const [leaders, events] = [session.observe("/boss"), session.events()];
    await leaders.take(PATIENCE_MS);
    await world.ensemble.fault("backup", server);
    await world.ensemble.fault(fault, server);
    await until("LOST", events, PATIENCE_MS);
    await failure(WrongClusterError, session.get("/", { timeoutMs: PATIENCE_MS }));
    await failure(WrongClusterError, events.take(PATIENCE_MS));
    await failure(WrongClusterError, leaders.take(PATIENCE_MS));
    assert.ok((await cache.ended) instanceof WrongClusterError && cache.stale);
    await eventually("the error", () => registration.error instanceof WrongClusterError);
  }
});

test("name_with_addresses", async () => {
  const { ensemble } = world;
  const [first, second] = [await ensemble.front(1), await ensemble.front(2)];
  let addresses = [first, second];
  const session = await world.connect("ensemble.test:7400", { resolver: () => addresses });
  const events = session.events();
  await ensemble.fault("silence", first);
  await until("RECONNECTED", events, PATIENCE_MS);
  addresses = [ensemble.endpoint(3)];
  await ensemble.fault("silence", second);
  await until("RECONNECTED", events, PATIENCE_MS);
  await session.sync();
  await world.connect(ensemble.endpoint(1).replace("127.0.0.1", "localhost"));
});

test("a name that fails or hangs is named, and does not hide the others", async () => {
  for (const resolver of [
    () => Promise.reject(new Error("no")),
    () => new Promise<never>(() => {}),
  ]) {
    const alone = world.connect("a.test:1", { resolver, connectTimeoutMs: 300 });
    assert.match((await failure(UnavailableError, alone)).message, /a\.test:1: .*resolve/);
    await world.connect(["a.test:1", world.ensemble.endpoint(1)], { resolver });
  }
});

test("TLS verifies the name and not its address", async () => {
  const { endpoint, ca, certificate, key } = await world.ensemble.tls("server");
  const options = { tls: { ca, certificate, key }, resolver: () => [endpoint] };
  await world.connect("localhost:1", options);
  const wrong = world.connect("a.test:1", { ...options, connectTimeoutMs: 2000 });
  assert.match((await failure(UnavailableError, wrong)).message, /altnames/i);
});

test("spreading", async () => {
  const { ensemble } = world;
  const options = { ...PATIENT, sessionTimeoutMs: 8000, attemptTimeoutMs: 3000 };
  const sessions = [];
  for (let i = 0; i < 40; i++) {
    sessions.push(
      await world.connect(undefined, { ...options, name: "spread", orderedEndpoints: false }),
    );
  }
  for (let i = 0; i < 5; i++) {
    await world.connect(undefined, { ...PATIENT, name: "ordered" });
  }
  assert.deepEqual(await ensemble.attached("ordered"), [5, 0, 0]);
  const before = await ensemble.attached("spread");
  assert.ok(!before.includes(0), `${before}`);
  await ensemble.roll();
  await eventually("spread again", async () => {
    await setTimeout(300);
    return isDeepStrictEqual(await ensemble.attached("spread"), before);
  });
  await Promise.all(sessions.map((session) => session.sync()));
});

test("a move has no events, and waits for the calls that wait for a lock", async () => {
  const { ensemble, root } = world;
  let server = 1;
  let lookups = 0;
  const resolver = () => {
    lookups++;
    return [ensemble.endpoint(server)];
  };
  const session = await world.connect("ensemble.test:7400", {
    ...BRIEF,
    resolver,
    name: "mover",
    orderedEndpoints: false,
  });
  const held = await session.lock(root);
  const waiting = session.lock(root);
  server = 2;
  await eventually("a whole check", () => lookups >= 3);
  assert.deepEqual(await ensemble.attached("mover"), [1, 0, 0]);
  await held.release();
  await eventually("moved", async () => (await setTimeout(300, ensemble.attached("mover")))[1]);
  assert.ok((await waiting).held);
  assert.equal(session.state, "CONNECTED");
});

test("reopen", async () => {
  const session = await world.connect(undefined, { reopen: true });
  const [first, events, lock] = [session.id, session.events(), await session.lock(world.root)];
  const built = session.transaction().set(world.root, "later");
  await world.ensemble.expire(first);
  await until("LOST", events, PATIENCE_MS);
  assert.equal(await events.take(PATIENCE_MS), "CONNECTED");
  assert.notEqual(session.id, first);
  await built.commit();
  assert.ok(lock.lost.aborted && (await session.lock(world.root)).held);
  await session.close();
  await failure(SessionClosedError, session.get("/"));
});

test("calls between two sessions wait in order, each within its timeout", async () => {
  const { ensemble, root } = world;
  const front = await ensemble.front(1);
  const session = await world.connect(front, { ...BRIEF, reopen: true });
  await ensemble.fault("silence", front);
  await until("LOST", session.events(), PATIENCE_MS);
  const writes = ["1", "2"].map((data) => session.set(root, data, { timeoutMs: PATIENCE_MS }));
  const lock = session.lock(root);
  const late = await failure(TimedOutError, session.set(root, "3", { timeoutMs: 50 }));
  assert.ok(!late.maybeApplied);
  await ensemble.fault("cut", front);
  await Promise.all([...writes, lock]);
  assert.equal(`${(await session.get(root)).data}`, "2");
});

test("election_requeues", async () => {
  const { ensemble, root } = world;
  const [session, rival] = [await world.connect(), await world.connect(undefined, PATIENT)];
  const first = await rival.campaign(root);
  const terms = session.leaderships(root, "ann");
  const waiting = terms.next();
  await eventually("queued", async () => (await world.names(rival)).length === 2);
  await ensemble.expire(session.id);
  await first.resign();
  const term = (await waiting).value ?? assert.fail("not elected");
  const { stat } = await rival.get(term.ownershipPath, { linearizable: true });
  await ensemble.expire(stat?.ephemeralOwner ?? 0n);
  await eventually("lost", () => term.lost.aborted);
  assert.ok(((await terms.next()).value?.fencingToken ?? 0n) > term.fencingToken);
  await terms.return();
  assert.equal(await rival.leader(root, { linearizable: true }), null);

  await rival.campaign(root);
  const never = session.leaderships(root).next();
  await session.close();
  assert.ok((await never).done);
});

test("cache_stale", async () => {
  const { ensemble, root } = world;
  const front = await ensemble.front(1);
  const [session, other] = [await world.connect(front), await world.connect()];
  const [cache, quiet] = [await session.cache(root), await session.discover(`${root}/quiet`)];
  assert.deepEqual([cache.stale, quiet.stale], [false, false]);
  await ensemble.fault("silence", front);
  await other.set(root, "new");
  await eventually("stale", () => cache.stale && quiet.stale);
  await ensemble.fault("cut", front);
  await eventually("current", () => !cache.stale && !quiet.stale);
  assert.equal(`${cache.get(root)?.data}`, "new");
  cache.close();
  assert.ok(cache.stale);
});

test("register_waits", async () => {
  const path = `${world.root}/a`;
  const [old, session] = [await world.connect(), await world.connect()];
  await old.create(path, "old", { ephemeral: true });
  const waiting = session.register(path, "new", { wait: true });
  await failure(NodeExistsError, session.register(path));
  await failure(TimedOutError, session.register(path, "late", { wait: true, timeoutMs: 200 }));
  assert.equal(`${(await session.get(path)).data}`, "old");
  await old.close();
  assert.ok((await waiting).registered);
  assert.equal(`${(await session.get(path)).data}`, "new");
});

test("names that share an address are all tried", async () => {
  const nobody = await world.ensemble.other("nobody");
  const options = { resolver: () => [nobody], connectTimeoutMs: 1000 };
  const error = await failure(UnavailableError, world.connect("a.test:1,b.test:1", options));
  assert.match(error.message, /a\.test:1 .*b\.test:1 /s);
});

test("a successor keeps the addresses", async () => {
  const addresses = [world.ensemble.endpoint(1)];
  const session = await world.connect("a.test:1", { resolver: () => addresses, reopen: true });
  const first = session.id;
  addresses.pop();
  await world.ensemble.expire(first);
  await eventually("a successor is open", () => session.id !== first);
  assert.ok(await session.exists("/"));
});

test("a stray server among unresolved names is not final", async () => {
  let address = world.ensemble.endpoint(1);
  const resolver = (name: string) => (name === "a.test:1" ? [address] : []);
  const options = { ...BRIEF, resolver, reopen: true };
  const session = await world.connect("a.test:1,b.test:1,c.test:1", options);
  address = await world.ensemble.other("stranger");
  await world.ensemble.expire(session.id);
  await eventually("it is lost", () => session.state === "LOST");
  await failure(TimedOutError, session.exists("/", { timeoutMs: 3500 }));
  address = world.ensemble.endpoint(1);
  assert.ok(await session.exists("/"));
});

test("a probe does not delay SUSPENDED", async () => {
  const [own, silent] = [await world.ensemble.front(1), await world.ensemble.front(2)];
  await world.ensemble.fault("silence", silent);
  let lookups = 0;
  const resolver = () => [lookups++ === 0 ? own : silent];
  const options = { ...BRIEF, resolver, orderedEndpoints: false, attemptTimeoutMs: PATIENCE_MS };
  const events = (await world.connect("a.test:1", options)).events();
  assert.equal(await events.take(PATIENCE_MS), "CONNECTED");
  await eventually("it probes", () => lookups > 1);
  await world.ensemble.fault("cut", own);
  assert.equal(await events.take(PATIENCE_MS), "SUSPENDED");
});

test("closing during a move frees the locks", async () => {
  let server = 1;
  let isClosed = false;
  const info = async (line: string) => {
    if (line.includes("moves to")) {
      await session.close();
      isClosed = true;
    }
  };
  const session = await world.connect("a.test:1", {
    ...BRIEF,
    resolver: () => [world.ensemble.endpoint(server)],
    orderedEndpoints: false,
    logger: { ...console, info },
  });
  await session.lock("/closed-in-a-move");
  server = 2;
  await eventually("it is closed", () => isClosed);
  assert.ok((await (await world.connect()).lock("/closed-in-a-move", { timeoutMs: 0 })).held);
});
