/** The scenarios of registrations, caches, transactions and ACLs. */

import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { test } from "node:test";
import {
  BadVersionError,
  connect,
  InvalidError,
  NodeExistsError,
  PermissionDeniedError,
  type Session,
  type TreeCache,
} from "../src/index.js";
import { eventually, failure, PATIENCE_MS, PATIENT, World } from "./world.js";

const world = new World();
const linearizable = true;

test("registration", async () => {
  const front = await world.ensemble.front(1);
  const session = await world.connect(front, { ...PATIENT, sessionTimeoutMs: 4000 });
  const other = await world.connect(undefined, PATIENT);
  const path = `${world.root}/web/a`;
  const stat = async () => (await other.get(path, { linearizable }).catch(() => undefined))?.stat;
  const web = await other.discover(`${world.root}/web`);
  const seen: string[] = [];
  web.listen(({ kind, name, data }) => seen.push(`${kind} ${name} ${data}`));
  const registration = await session.register(path, "1");
  const leaders = session.observe(`${world.root}/boss`);
  assert.equal(await leaders.take(PATIENCE_MS), null);
  await failure(NodeExistsError, other.register(path));

  await other.delete(path);
  await eventually("the node after its deletion", stat);
  await world.lose(session, front);
  assert.equal(registration.registered, false);
  await registration.setData("2");
  assert.equal((await stat())?.ephemeralOwner, session.id);
  await world.ensemble.fault("cut", front);
  await eventually("the node after the loss", () => registration.registered);
  await world.ensemble.fault("abandon", front);
  await eventually("the member", () => web.members().get("a")?.toString() === "2");
  await other.campaign(`${world.root}/boss`, "other");
  assert.equal((await leaders.take(PATIENCE_MS))?.data.toString(), "other");

  await other.transaction().delete(path).create(path, "taken").commit();
  await eventually("giving way", () => !registration.registered);
  await registration.setData("3");
  await other.delete(path);
  await eventually("the node after the other's", () => registration.registered);
  await registration.setData("4");
  await registration.close();
  assert.equal(await stat(), undefined);
  await eventually("the last change", () => seen.length >= 11);
  const lives = ["1", "1", "2", "taken"].flatMap((data) => [
    `created a ${data}`,
    `deleted a ${data}`,
  ]);
  assert.deepEqual(seen, [...lives, "created a 3", "changed a 4", "deleted a 4"]);

  const again = await session.register(path);
  await other.transaction().delete(path).create(path, null, { acl: "world:anyone:a" }).commit();
  await eventually("the refusal", () => again.error instanceof NodeExistsError);
  await other.delete(path); // without an event, because of its ACL
  await eventually("the node after a hidden one", () => again.registered);
  await session.close();
  await eventually("the end of the successor", async () => !(await other.exists(path)));
});

test("a new registration takes over the node of a lost session", async () => {
  const front = await world.ensemble.front(1);
  const session = await world.connect(front, { ...PATIENT, sessionTimeoutMs: 4000 });
  const path = `${world.root}/a`;
  const old = await session.register(path, "old");
  await world.lose(session, front);
  await old.close();
  await world.ensemble.fault("cut", front);
  assert.ok((await session.register(path, "new")).registered);
  await world.ensemble.fault("abandon", front);
  const other = await world.connect();
  assert.equal(`${(await other.get(path, { linearizable })).data}`, "new");
});

test("a cache shows the session's own write, and a listener only later ones", async () => {
  // The events come from a follower, so a reply often waits for them.
  const session = await world.connect(await world.ensemble.other("balancer apart"), PATIENT);
  const cache = await session.cache(world.root);
  const seen: string[] = [];
  for (let i = 0; i < 100; i++) {
    await session.set(world.root, `${i}`);
    assert.equal(`${cache.get(world.root)?.data}`, `${i}`);
  }
  await session.set(world.root, "before");
  cache.listen(({ node }) => seen.push(`${node?.data}`));
  await session.set(world.root, "after");
  await eventually("the change", () => seen.includes("after"));
  assert.deepEqual(seen, ["after"]);
});

async function mustEqual(cache: TreeCache, session: Session): Promise<void> {
  const { entries } = await session.walk(cache.path, { linearizable });
  const tree = entries.map(({ path, data, stat }) => `${path} ${data} ${stat?.modifyRevision}`);
  const copy = () =>
    [...cache.snapshot().nodes.values()].map(
      ({ path, data, stat }) => `${path} ${data} ${stat.modifyRevision}`,
    );
  await eventually(`${tree}`, () => `${copy().sort()}` === `${tree.sort()}`);
}

test("tree_cache", async (t) => {
  const writer = await world.connect(undefined, PATIENT);
  const reader = await world.connect(undefined, PATIENT);
  const [a, b] = [`${world.root}/a`, `${world.root}/b`];
  await writer.transaction().create(b, "0").create(a, "0").commit();
  await reader.sync();
  using cache = await reader.cache(world.root);
  assert.deepEqual(cache.children(world.root), ["a", "b"]);
  const before = cache.snapshot();
  const warned = t.mock.method(process, "emitWarning", () => {});
  const seen: string[] = [];
  let halves = 0;
  cache.listen(() => assert.fail("a broken listener"));
  cache.listen(() => new Promise(() => {}));
  cache.listen(({ kind, old, node }) => {
    halves += Number(`${cache.get(a)?.data}` !== `${cache.get(b)?.data}`);
    seen.push(`${kind} ${old?.data} ${node?.data}`);
  });
  const both = (_: unknown, i: number) =>
    writer
      .transaction()
      .set(a, `${i + 1}`)
      .set(b, `${i + 1}`)
      .commit();
  await Promise.all(Array.from({ length: 100 }, both));
  await writer.create(`${a}/deep`, "x");
  await writer.setAcl(`${a}/deep`, "world:anyone:rd");
  await mustEqual(cache, writer);
  const { header } = await writer.delete(`${a}/deep`);
  await eventually("the deletion", () => cache.revision === header?.revision);
  assert.equal(halves, 0);
  assert.deepEqual(seen.slice(199), [
    "changed 99 100",
    "created undefined x",
    "changed x x",
    "deleted x undefined",
  ]);
  assert.equal(warned.mock.callCount(), seen.length);
  assert.equal(`${before.nodes.get(a)?.data}`, "0");

  await writer.setAcl(b, "world:anyone:a");
  await reader.sync();
  await failure(PermissionDeniedError, reader.cache(b));
  await failure(InvalidError, reader.cache("no-slash"));
  await reader.close();
  assert.equal(await cache.ended, undefined);
});

test("tree_cache_recovers", async () => {
  const { endpoint: front, direct } = await world.ensemble.forgetful();
  const writer = await world.connect(direct);
  for (const [root, sessionTimeoutMs] of [
    ["/compacted", 60_000],
    ["/lost", 4000],
  ] as const) {
    for (const name of ["same", "set", "gone", "again"]) {
      await writer.create(`${root}/${name}`, "old", { createParents: true });
    }
    await using session = await connect(front, { sessionTimeoutMs });
    const cache = await session.cache(root);
    const seen: string[] = [];
    cache.listen(({ kind, path }) => seen.push(`${kind} ${path.slice(root.length)}`));
    await world.ensemble.fault("silence", front);
    await writer.set(`${root}/set`, "between");
    await writer.set(`${root}/set`, "new");
    await writer.delete(`${root}/gone`);
    await writer.transaction().delete(`${root}/again`).create(`${root}/again`, "old").commit();
    if (root === "/lost") {
      await eventually("LOST", () => session.state === "LOST");
    } else {
      await world.ensemble.fault("compact", front);
    }
    await world.ensemble.fault("cut", front);
    await mustEqual(cache, writer);
    assert.deepEqual(seen, ["deleted /again", "deleted /gone", "created /again", "changed /set"]);
    await writer.create(`${root}/later`);
    await mustEqual(cache, writer);
  }
});

test("transaction_builder", async () => {
  const session = await world.connect();
  const path = `${world.root}/a`;
  const once = () =>
    session.transaction().ifAbsent(path).create(path, "ä").else().get(path).commit();
  assert.equal((await once()).comparedTrue, true);
  const { comparedTrue, results } = await once();
  const result = results[0]?.result;
  assert.ok(!comparedTrue && result?.$case === "get" && `${result.value.data}` === "ä");
  const failing = session.transaction().ifExists(path).ifVersion(path, 0n).ifData(path, "ä");
  failing.delete(path).check(world.root, { expectedVersion: 7n });
  const { metadata } = await failure(BadVersionError, failing.commit());
  assert.deepEqual([metadata.branch, metadata.failed_operation], ["then", "1"]);
  assert.ok(await session.exists(path));
});

test("default_acl", async () => {
  const credential = "zoë:pässwörd 🔑";
  const id = `zoë:${createHash("sha1").update(credential).digest("base64")}`;
  const session = await world.connect(undefined, {
    identities: [`digest:${credential}`],
    defaultAcl: `digest:${id}:cdrwa`,
  });
  const anybody = await world.connect();
  await session.create(`${world.root}/node`);
  await session.transaction().ifAbsent("/").else().create(`${world.root}/built`).commit();
  await session.register(`${world.root}/registered`);
  for (const name of ["node", "built", "registered"]) {
    const { acl } = await session.getAcl(`${world.root}/${name}`);
    assert.deepEqual(acl, [{ permissions: 31, identity: { scheme: "digest", id } }]);
    await failure(PermissionDeniedError, anybody.get(`${world.root}/${name}`, { linearizable }));
  }
  await session.create(`${world.root}/open`, null, { acl: ["world:anyone:r", "ip:::1:w"] });
  await anybody.get(`${world.root}/open`, { linearizable });
  for (const acl of [
    "",
    "world:anyone",
    "world:anyone:",
    "world:anyone:x",
    "digest:ann:secret:r",
  ]) {
    const refused = await failure(InvalidError, session.create(`${world.root}/x`, null, { acl }));
    assert.doesNotMatch(refused.message, /secret/);
  }
});

test("put", async () => {
  const session = await world.connect(undefined, { defaultAcl: "world:anyone:cdrw" });
  const path = `${world.root}/a/b`;
  const { stat, header } = await session.put(path, "1");
  assert.deepEqual(
    [stat?.version, stat?.ephemeralOwner, stat?.createRevision],
    [0n, 0n, header?.revision],
  );
  assert.equal((await session.getAcl(path)).acl[0]?.permissions, 0b01111);
  assert.equal((await session.put(path, "2")).stat?.version, 1n);
  assert.equal(`${(await session.get(path)).data}`, "2");

  const racing = [session, await world.connect()].map((one) => one.put(`${world.root}/c`, "x"));
  assert.deepEqual((await Promise.all(racing)).map((put) => put.stat?.version).sort(), [0n, 1n]);

  const fixed = (await session.create(`${world.root}/fixed`, "", { acl: "world:anyone:r" })).path;
  const denied = (call: Promise<unknown>) => failure(PermissionDeniedError, call);
  assert.deepEqual(await denied(session.put(fixed, "x")), await denied(session.set(fixed, "x")));
  const child = `${fixed}/child`;
  assert.deepEqual(await denied(session.put(child, "x")), await denied(session.create(child)));
  await failure(InvalidError, session.put("no-slash", "x"));
});
