/** What locks, registrations and caches do when a server refuses them. */

import assert from "node:assert/strict";
import { test } from "node:test";
import {
  NoNodeError,
  NoSpaceError,
  node,
  PermissionDeniedError,
  type Session,
  SessionClosedError,
} from "../src/index.js";
import { InspectionServiceService, NamespaceServiceService } from "../src/v1.js";
import { eventually, failure, PATIENCE_MS, PATIENT, World } from "./world.js";

const world = new World();
const linearizable = true;

/** Makes namespaces, and returns a session that takes their room for watches on server 2. */
async function crowd(...paths: string[]): Promise<Session> {
  const hog = await world.connect(world.ensemble.endpoint(2), PATIENT);
  for (const path of paths) {
    await world.ensemble.namespace("ration", path);
    await hog.sync();
    await hog.watch(node(path));
  }
  return hog;
}

test("watch_refused_after_failover", async () => {
  const { ensemble, root } = world;
  const [locks, members, config] = [`${root}/locks`, `${root}/members`, `${root}/config`];
  const hog = await crowd(locks, members, config);
  const [front, crowded] = [await ensemble.front(1), await ensemble.front(2)];
  const other = await world.connect(undefined, PATIENT);
  const session = await world.connect([front, crowded], PATIENT);
  await session.sync();
  const lock = await session.lock(`${locks}/a`);
  const registration = await session.register(`${members}/ann`);
  const created = async () =>
    (await other.get(registration.path, { linearizable }).catch(() => {}))?.stat?.createRevision;
  const first = await created();
  const cache = await session.cache(config);
  const seen: string[] = [];
  cache.listen(({ kind, node }) => seen.push(`${kind} ${node?.data}`));

  await ensemble.fault("cut", front);
  await eventually("RECONNECTED", () => session.state === "RECONNECTED");
  await ensemble.fault("calm", crowded);
  assert.deepEqual([lock.held, registration.registered, await created()], [true, true, first]);
  assert.ok((await other.transaction().if(lock.guard).commit()).comparedTrue);

  await other.create(`${config}/color`, "green");
  await other.delete(lock.ownershipPath);
  await other.delete(registration.path);
  await eventually("the loss of the lock", () => lock.lost.reason instanceof NoNodeError);
  await eventually("the node after its deletion", created);
  await hog.close();
  await eventually("what the cache has missed", () => seen.length > 0);
  assert.deepEqual(seen, ["created green"]);
});

test("a refusal of the first watch fails a registration, and no lock", async () => {
  const full = `${world.root}/full`;
  const session = await crowd(full);
  await failure(NoSpaceError, session.register(`${full}/ann`));
  assert.ok(!(await session.exists(`${full}/ann`)));
  const lock = await session.lock(`${full}/lock`);
  const leadership = await session.campaign(`${full}/boss`);
  await session.delete(lock.ownershipPath);
  await eventually("the loss of the lock", () => lock.lost.reason instanceof NoNodeError);
  assert.ok(leadership.held);
  await session.close();
  await eventually("the end", () => leadership.lost.reason instanceof SessionClosedError);
});

test("a registration comes back when it may create its node again", async () => {
  const session = await world.connect(undefined, PATIENT);
  const registration = await session.register(`${world.root}/ann`);
  await session.setAcl(world.root, "world:anyone:rda");
  await session.delete(registration.path);
  await eventually("the refusal", () => registration.error instanceof PermissionDeniedError);
  await registration.setData("late");
  await session.setAcl(world.root, "world:anyone:cdrwa");
  await eventually("the node", () => registration.registered && registration.error === undefined);
  assert.equal(`${(await session.get(registration.path)).data}`, "late");
});

test("objects wait until the namespace has room for the successor", async () => {
  const { ensemble, root } = world;
  await ensemble.namespace("ration", root);
  const [front, path] = [await ensemble.front(1), `${root}/ann`];
  const other = await world.connect(undefined, PATIENT);
  const session = await world.connect(front, PATIENT);
  const limit = (maxSessions: bigint) =>
    other.call(NamespaceServiceService.updateNamespace, {
      path: root,
      limits: { maxSessions, maxWatches: 0n },
    });
  await limit(0n);
  const leadership = await other.campaign(`${root}/boss`, "bob");
  await session.sync();
  const registration = await session.register(path);
  const cache = await session.cache(path);
  const leaders = session.observe(`${root}/boss`);
  assert.equal(`${(await leaders.take(PATIENCE_MS))?.data}`, "bob");

  await limit(1n);
  await other.call(InspectionServiceService.killSession, { sessionId: session.id });
  await eventually("the refusal", () => registration.error instanceof NoSpaceError);
  await registration.setData("back");
  await leadership.proclaim("bob again");
  await ensemble.fault("calm", front);
  await limit(0n);
  await eventually("the node in the cache", () => `${cache.get(path)?.data}` === "back");
  assert.equal(`${(await leaders.take(PATIENCE_MS))?.data}`, "bob again");
});
