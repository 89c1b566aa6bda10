/** What a call returns with success is what happened, and a watch follows or says that it cannot. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout } from "node:timers/promises";
import { InterceptingCall, type Interceptor, type Metadata } from "@grpc/grpc-js";
import {
  CompareFailedError,
  NodeExistsError,
  NoNodeError,
  node,
  PermissionDeniedError,
  ResponseLostError,
  TimedOutError,
} from "../src/index.js";
import { PipelineOperation } from "../src/v1.js";
import { eventually, failure, PATIENCE_MS, PATIENT, World } from "./world.js";

const world = new World();
const [OPEN, HIDDEN] = ["world:anyone:cdrwa", "world:anyone:cdwa"];
const PAGE_SIZE = 10_000;

test("response_lost", async () => {
  const front = await world.ensemble.front(1);
  const [session, other] = [await world.connect(front, PATIENT), await world.connect()];
  const job = `${world.root}/job`;
  const takeWithResend = async (data: string) => {
    await session.put(job, data);
    await other.sync();
    await world.ensemble.fault("mute", front);
    const cut = async () => {
      await eventually("the deletion", async () => !(await other.exists(job)));
      await world.ensemble.fault("cut", front);
    };
    const [taken] = await Promise.all([session.transaction().get(job).delete(job).commit(), cut()]);
    return taken.results[0]?.result;
  };
  const small = await takeWithResend("small");
  assert.equal(small?.$case === "get" && `${small.value.data}`, "small");
  const lost = await failure(ResponseLostError, takeWithResend("x".repeat(300 << 10)));
  assert.match(lost.message, /was applied/);
  assert.deepEqual([lost.maybeApplied, lost.retriable], [true, false]);
});

test("an observer outlasts the end of its link by SESSION_MOVED", async () => {
  // Repeating the first message of the Pipeline has the effect of an attempt that arrives late.
  let attachAgain: (() => void) | undefined;
  let pipelines = 0;
  const interceptor: Interceptor = (options, next) => {
    if (!options.method_definition.path.endsWith("/Pipeline") || pipelines++ > 0) {
      return new InterceptingCall(next(options));
    }
    let signed: Metadata;
    return new InterceptingCall(next(options), {
      start(metadata, listener, start) {
        signed = metadata.clone();
        start(metadata, listener);
      },
      sendMessage(message, send) {
        attachAgain ??= () => {
          const late = next(options);
          late.start(signed, {});
          late.sendMessage(message);
        };
        send(message);
      },
    });
  };
  const session = await world.connect(undefined, { ...PATIENT, interceptors: [interceptor] });
  const leaders = session.observe(world.root);
  assert.equal(await leaders.take(PATIENCE_MS), null);
  attachAgain?.();
  await eventually("a new link", () => pipelines > 1);
  await (await world.connect()).campaign(world.root, "ann");
  assert.equal((await leaders.take(PATIENCE_MS))?.data.toString(), "ann");
});

test("list_of_one_revision", async () => {
  const { endpoint, direct } = await world.ensemble.forgetful();
  const writer = await world.connect(direct, PATIENT);
  const names = Array.from({ length: PAGE_SIZE + 1 }, (_, i) => `m${`${i}`.padStart(5, "0")}`);
  await writer.create("/list");
  await Promise.all(names.map((name) => writer.create(`/list/${name}`)));
  const pages = new Set<bigint>(); // These are request ids, so a resent page counts once.
  let beforeSecondPage: () => Promise<unknown>;
  const interceptor: Interceptor = (options, next) =>
    new InterceptingCall(next(options), {
      async sendMessage(message, send) {
        const first = message.operations?.[0];
        const isList = first && PipelineOperation.decode(first.encoded).operation?.$case === "list";
        if (isList && !pages.has(first.requestId) && pages.add(first.requestId).size === 2) {
          await beforeSecondPage();
        }
        send(message);
      },
    });
  const slow = { sessionTimeoutMs: 600_000, operationTimeoutMs: 600_000 };
  const reader = await world.connect(direct, { ...PATIENT, ...slow, interceptors: [interceptor] });
  const list = async () => (await reader.children("/list")).map((entry) => entry.name);
  const rename = (from: string, to: string) =>
    writer.transaction().delete(`/list/${from}`).create(`/list/${to}`).commit();

  beforeSecondPage = () => rename("m00000", "z");
  assert.deepEqual([await list(), pages.size], [names, 2]);
  pages.clear();
  beforeSecondPage = async () => {
    await rename("z", "m00000");
    await world.ensemble.fault("compact", endpoint);
  };
  assert.deepEqual([await list(), pages.size], [names, 4]);
});

test("read_without_leader", async () => {
  const { ensemble, root } = world;
  const leader = await ensemble.leader();
  const [own, other] = [1, 2, 3].filter((server) => server !== leader) as [number, number];
  const session = await world.connect(ensemble.endpoint(own), PATIENT);
  await session.sync();
  await ensemble.kill(leader);
  await ensemble.kill(other);
  const brief = { timeoutMs: 1000 };
  await eventually("a read that fails", () =>
    session.leader(root, brief).then(
      () => false,
      (why) => why instanceof TimedOutError,
    ),
  );
  for (const read of ["walk", "get", "exists", "children"] as const) {
    await failure(TimedOutError, session[read](root, brief));
  }
  await ensemble.heal();
  assert.equal(await session.leader(root), null);
});

test("hidden_node", async () => {
  const [session, path] = [await world.connect(undefined, PATIENT), `${world.root}/db`];
  await session.create(path, "one");
  const [watch, cache] = [await session.watch(node(path)), await session.cache(world.root)];
  const seen: string[] = [];
  cache.listen(({ kind, node }) => seen.push(`${kind} ${node?.data} ${cache.error}`));

  await session.setAcl(path, HIDDEN);
  assert.ok(cache.stale || cache.get(path) === undefined);
  await failure(PermissionDeniedError, watch.take(PATIENCE_MS));
  await failure(PermissionDeniedError, session.watch(node(path)));
  await failure(PermissionDeniedError, session.cache(path));
  await eventually("the cache without the node", () => !cache.stale && seen.length > 0);
  await session.set(path, "two");
  await session.setAcl(path, OPEN);
  await eventually("the node", () => seen.length > 1);
  assert.deepEqual(seen, ["deleted undefined undefined", "created two undefined"]);

  await session.setAcl(world.root, HIDDEN);
  await eventually("the denial", () => cache.error instanceof PermissionDeniedError);
  assert.ok(cache.stale);
  await session.setAcl(world.root, OPEN);
  await eventually("access", () => cache.error === undefined && !cache.stale);
});

test("a session's own nodes may be hidden", async () => {
  const [session, other] = [await world.connect(undefined, PATIENT), await world.connect()];
  const registration = await session.register(`${world.root}/member`, "", { acl: HIDDEN });
  const lock = await session.lock(`${world.root}/lock`);
  await session.setAcl(lock.ownershipPath, HIDDEN);
  await session.sync();
  assert.deepEqual([lock.held, registration.registered], [true, true]);
  await other.delete(lock.ownershipPath);
  await eventually("the loss of the lock", () => lock.lost.reason instanceof NoNodeError);
  await other.delete(registration.path);
  await eventually("the node", async () => (await world.names(other)).includes("member"));
});

test("hidden_place", async () => {
  const { root } = world;
  const [session, other] = [await world.connect(undefined, PATIENT), await world.connect()];
  const held = await other.lock(root);
  const waiting = session.lock(root, { signal: AbortSignal.timeout(PATIENCE_MS) });
  await eventually("the waiter", async () => (await world.names(other)).length === 2);
  const places = (await world.names(other)).map((name) => `${root}/${name}`);
  const place = places.find((path) => path !== held.ownershipPath) as string;
  await other.setAcl(place, HIDDEN);
  await held.release();
  const lock = await waiting;
  assert.deepEqual([lock.held, lock.ownershipPath], [true, place]);
  await other.delete(place);
  await eventually("the loss", () => lock.lost.reason instanceof NoNodeError);
});

test("register_behind_hidden_node", async () => {
  const [session, other] = [await world.connect(undefined, PATIENT), await world.connect()];
  const path = `${world.root}/member`;
  await other.create(path, null, { ephemeral: true, acl: HIDDEN });
  await session.sync();
  await failure(NodeExistsError, session.register(path));
  const waiting = session.register(path, "", { acl: HIDDEN, wait: true, timeoutMs: PATIENCE_MS });
  await failure(TimedOutError, session.register(path, "", { wait: true, timeoutMs: 500 }));
  await other.delete(path);
  assert.ok((await waiting).registered);
  // It comes to rest, although it may not see its own node.
  const version = async () => (await session.get(world.root)).stat?.childrenVersion;
  assert.equal(await version(), await setTimeout(500).then(version));
});

test("false_guard", async () => {
  const { root } = world;
  const session = await world.connect(undefined, PATIENT);
  for (const mode of [{}, { shared: true }, { permits: 2 }]) {
    const lock = await session.lock(`${root}/lock`, mode);
    const write = () => session.transaction().if(lock.guard).set(root, "late");
    assert.equal((await write().ifVersion(root, 7n).commit()).comparedTrue, false);
    await lock.release();
    for (const each of [write(), write().ifVersion(root, 0n), write().ifVersion(root, 7n)]) {
      await failure(CompareFailedError, each.commit());
    }
    assert.equal((await write().else().get(root).commit()).comparedTrue, false);
  }
  assert.equal((await session.get(root)).stat?.version, 0n);
});
