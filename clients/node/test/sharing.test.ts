/** The scenarios of roots, session names and namespaces. */

import assert from "node:assert/strict";
import { test } from "node:test";
import {
  connect,
  NoNodeError,
  NoSpaceError,
  node,
  PermissionDeniedError,
  subtree,
  TimedOutError,
} from "../src/index.js";
import { Settings } from "../src/options.js";
import { InspectionServiceService } from "../src/v1.js";
import { eventually, failure, Lines, PATIENCE_MS, PATIENT, takes, until, World } from "./world.js";

const world = new World();
const linearizable = { linearizable: true };

test("root", async () => {
  const plain = await world.connect(undefined, PATIENT);
  const front = await world.ensemble.front(1);
  const top = (await plain.create(`${world.root}/grün`)).path;
  const session = await world.connect(`${front},${front}${top}`, PATIENT);
  const watch = await session.watch(subtree("/"));
  assert.equal((await session.create("/a")).path, "/a");
  assert.ok(await plain.exists(`${top}/a`, linearizable));
  assert.equal((await watch.take(PATIENCE_MS))?.path, "/a");
  await world.ensemble.fault("cut", front);
  const job = (await session.create("/job-", null, { sequential: true })).path;
  assert.match(job, /^\/job-\d+$/);
  assert.equal((await watch.take(PATIENCE_MS))?.path, job);
  const { result } =
    (await session.transaction().delete(job).create("/b").commit()).results[1] ?? {};
  assert.equal(result?.$case === "create" && result.value.path, "/b");
  assert.ok(await plain.exists(`${top}/b`, linearizable));
  assert.deepEqual((await session.cache("/")).children("/"), ["a", "b"]);
  assert.equal((await failure(NoNodeError, session.get("/missing"))).path, "/missing");
  await using lock = await session.lock("/lock");
  assert.match(lock.ownershipPath, /^\/lock\//);
  assert.ok((await session.transaction().if(lock.guard).commit()).comparedTrue);
  await failure(TimedOutError, plain.lock(`${top}/lock`, { timeoutMs: 0 }));
});

test("root_refused", async () => {
  assert.deepEqual(new Settings("dns:///a:1", {}).endpoints, ["dns:///a:1"]);
  for (const [list, says] of [
    ["a:1/x,b:2/y", /different roots/],
    ["a:1/x,b:2", /different roots/],
    ["a:1/x/", /not a valid path/],
    ["a:1/x/../y", /not a valid path/],
    [`a:1/${"x".repeat(4096)}`, /not a valid path/],
    ["a/x", /HOST:PORT/],
  ] as const) {
    await assert.rejects(connect(list), says);
  }
  const good = world.ensemble.endpoint(1);
  await (await world.connect(good + world.root)).create("/a");
  assert.deepEqual(await world.names(await world.connect(`${good}/`)), ["a"]);
});

test("session_name", async () => {
  const session = await world.connect(undefined, { name: "Zürich 1" });
  const shown = await session.call(InspectionServiceService.getSession, { sessionId: session.id });
  assert.equal(shown.session?.name, "Zürich 1");
});

test("shut_out", async () => {
  const front = await world.ensemble.front(1);
  const [closed, full] = [`${world.root}/closed`, `${world.root}/full`];
  const session = await world.connect(front, PATIENT);
  const registration = await session.register(`${closed}/member`);
  const lock = await session.lock(`${closed}/lock`);
  const cache = await session.cache(closed);
  const watch = await session.watch(node(closed));
  await world.ensemble.namespace("enclose", closed);
  await failure(PermissionDeniedError, watch.take(PATIENCE_MS));
  await eventually("the loss of the lock", () => lock.lost.reason instanceof PermissionDeniedError);
  await eventually("the denial", () => cache.error instanceof PermissionDeniedError);
  assert.ok(cache.stale);
  await eventually("the refusal", () => registration.error instanceof PermissionDeniedError);
  await world.ensemble.namespace("ration", full);
  await session.sync();
  await session.watch(node(full));
  await failure(NoSpaceError, session.cache(full));
  await world.ensemble.fault("calm", front);
  assert.ok(await session.exists(world.root));
});

test("access_revoked", async () => {
  const { ensemble, root } = world;
  await ensemble.namespace("enclose", root);
  await ensemble.access("grant", root, "shop:one");
  await ensemble.access("grant", root, "shop:two");
  const [front, logger] = [await ensemble.front(1), new Lines()];
  const as = (password: string) => ({ ...PATIENT, identities: [`digest:shop:${password}`] });
  const other = await world.connect(ensemble.endpoint(1) + root, as("two"));
  await other.sync();
  const session = await world.connect(front + root, { ...as("one"), logger, reopen: true });
  const events = session.events();
  const registration = await session.register("/web/old");
  const [cache, discovery] = [await session.cache("/"), await session.discover("/web")];
  const [leading, queued] = [session.leaderships("/boss", "old"), session.leaderships("/second")];
  const term = (await leading.next()).value ?? assert.fail("not elected");
  const observer = session.observe("/boss");
  const observed = async () => `${(await observer.take(PATIENCE_MS))?.data}`;
  assert.equal(await observed(), "old");
  const second = await other.campaign("/second");
  const rival = other.campaign("/boss", "new", { timeoutMs: PATIENCE_MS });
  const queuedTerm = queued.next();
  for (const name of ["/boss", "/second"]) {
    await eventually("the queue", async () => (await other.children(name)).length === 2);
  }

  await ensemble.access("revoke", root, "shop:one");
  const successor = await takes(0, 5000, () => rival);
  assert.ok(term.lost.reason instanceof PermissionDeniedError);
  const nextTerm = leading.next();
  const objects = [registration, cache, discovery, observer, leading, queued];
  await eventually("denials", () =>
    objects.every((it) => it.error instanceof PermissionDeniedError),
  );
  await eventually("no node", async () => !(await other.exists("/web/old")));
  assert.deepEqual([registration.registered, cache.stale, discovery.stale], [false, true, true]);
  await failure(PermissionDeniedError, session.cache("/"));
  await failure(PermissionDeniedError, session.register("/web/late"));
  await failure(PermissionDeniedError, session.observe("/late").take(PATIENCE_MS));
  await failure(PermissionDeniedError, session.leaderships("/boss").next());
  await ensemble.fault("calm", front);
  await ensemble.expire(session.id);
  await until("LOST", events, PATIENCE_MS);
  await failure(PermissionDeniedError, session.get("/"));
  await ensemble.fault("calm", front);
  assert.equal(logger.matching(/^warn .* is denied/).length, objects.length);

  await ensemble.access("grant", root, "shop:one");
  await until("CONNECTED", events, PATIENCE_MS);
  await eventually("no denial", () => objects.every((it) => it.error === undefined));
  await eventually("the member", () => discovery.members().has("old") && !cache.stale);
  assert.ok(registration.registered);
  assert.equal(await observed(), "new");
  await Promise.all([successor.resign(), second.resign()]);
  assert.ok((await nextTerm).value?.held && (await queuedTerm).value?.held);
  assert.deepEqual(logger.matching(/^error (?!the observer of \/late)/), []);
});

test("closing a registration removes a node that its session may not read", async () => {
  const session = await world.connect(undefined, PATIENT);
  const registration = await session.register(`${world.root}/a`, "", { acl: "world:anyone:w" });
  await registration.close();
  assert.deepEqual(await world.names(session), []);
});
