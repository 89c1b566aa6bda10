/** Watches without a server, in situations that are hard to cause with one. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { CompactedError, InvalidError } from "../src/errors.js";
import type { Fields } from "../src/requests.js";
import {
  EventKind,
  Reason,
  ResponseHeader,
  WatchEvent,
  WatchManyResponse,
  WatchRequest,
  type WatchTarget,
} from "../src/v1.js";
import { children, matches, node, subtree, type Watch } from "../src/watch.js";
import { Watches } from "../src/watches.js";

function event(path: string, kind: EventKind, revision = 1n): WatchEvent {
  return WatchEvent.fromPartial({ path, kind, revision });
}

/** Plays server 1, whose revision is 10. */
class Script {
  readonly watches = new Watches(
    () => {},
    () => {},
  );

  add(target: WatchTarget, more: Partial<WatchRequest> = {}, floor = 0n): Promise<Watch> {
    return this.watches.add(WatchRequest.fromPartial({ targets: [target], ...more }), floor)
      .started;
  }

  /** Adds a watch and starts it. Ids count from 1. */
  started(target: WatchTarget, progressRevision: bigint): Promise<Watch> {
    const watch = this.add(target);
    const watchId = this.watches.request()?.add[0]?.watchId;
    this.send({ started: [{ watchId, progressRevision }], progressRevision });
    return watch;
  }

  send(fields: Fields<typeof WatchManyResponse>): void {
    const header = { serverId: 1n, revision: 10n };
    this.watches.take(WatchManyResponse.fromPartial({ header, ...fields }));
  }

  /** Breaks the stream, and returns the start revisions on the next one. */
  reconnect(): bigint[] | undefined {
    this.watches.disconnected();
    return this.watches.request()?.add.map((add) => add.startRevision);
  }

  told(serverId: bigint, revision: bigint, streamRevision: bigint): boolean {
    return this.watches.told(ResponseHeader.fromPartial({ serverId, revision, streamRevision }));
  }
}

test("watch targets match the same events as on the server", () => {
  const { CREATED, DATA_CHANGED } = EventKind;
  const cases: [WatchTarget, string, EventKind, boolean][] = [
    [node("/a"), "/a", DATA_CHANGED, true],
    [node("/a"), "/a/b", DATA_CHANGED, false],
    [children("/a"), "/a/b", CREATED, true],
    [children("/a"), "/a/b", DATA_CHANGED, false],
    [children("/a"), "/a/b/c", CREATED, false],
    [children("/"), "/a", CREATED, true],
    [children("/"), "/", CREATED, false],
    [subtree("/a"), "/a/b/c", DATA_CHANGED, true],
    [subtree("/a"), "/ab", DATA_CHANGED, false],
    [subtree("/"), "/", DATA_CHANGED, true],
    [subtree("/"), "/a", DATA_CHANGED, true],
  ];
  for (const [target, path, kind, expected] of cases) {
    assert.equal(matches(target, event(path, kind)), expected, `${target.path} ${path}`);
  }
});

test("a revision that arrives in parts is delivered whole and once", async () => {
  const script = new Script();
  const watch = await script.started(subtree("/"), 4n);
  const at = (revision: bigint) => event("/a", EventKind.CREATED, revision);
  const one = { watchIds: [1n] };
  script.send({
    events: [at(5n), at(6n)],
    matches: [one, one],
    partial: true,
    progressRevision: 4n,
  });
  assert.equal(watch.length, 1);
  assert.deepEqual(script.reconnect(), [6n]);
  const matches = [{ watchIds: [2n] }];
  script.send({ started: [{ watchId: 2n, progressRevision: 5n }], progressRevision: 5n });
  script.send({ events: [at(6n)], matches, partial: true, progressRevision: 5n });
  assert.equal(watch.length, 1);
  script.send({ events: [at(6n)], matches, progressRevision: 6n });
  assert.equal(watch.length, 3);
});

test("a watch that starts in the past leaves the others their cursors", async () => {
  const script = new Script();
  await script.started(node("/a"), 8n);
  script.send({ progressRevision: 9n });
  await script.started(node("/b"), 2n);
  script.send({ progressRevision: 5n });
  assert.deepEqual(script.reconnect(), [10n, 6n]);
});

test("compaction ends only the watch that needs discarded changes", async () => {
  const script = new Script();
  const old = await script.started(node("/a"), 4n);
  await script.started(node("/a"), 9n);
  const error = { reason: Reason.COMPACTED, metadata: { oldest_revision: "8" } };
  script.send({ ended: [{ watchId: 1n, error }], progressRevision: 9n });
  await assert.rejects(
    old.take(),
    (why) => why instanceof CompactedError && why.oldestRevision === 8n,
  );
  assert.deepEqual(script.reconnect(), [10n]);
});

test("an event has data only for the watches that asked for it", async () => {
  const script = new Script();
  const asked = await script.started(node("/a"), 4n);
  const other = await script.started({ ...children("/"), withData: false }, 4n);
  const events = [{ ...event("/a", EventKind.CREATED, 5n), data: Buffer.from("x") }];
  script.send({ events, matches: [{ watchIds: [1n, 2n] }], progressRevision: 5n });
  assert.deepEqual((await asked.take())?.data, Buffer.from("x"));
  assert.deepEqual(await other.take(), event("/a", EventKind.CREATED, 5n));
});

test("a reply waits for the events that precede it", async () => {
  const script = new Script();
  await script.started(node("/a"), 5n);
  assert.equal(script.told(1n, 20n, 5n), true);
  assert.equal(script.told(1n, 20n, 6n), false);
  assert.equal(script.watches.request(), undefined);
  assert.equal(script.told(1n, 10n, 0n), false); // the server may not have known the watch yet
  assert.equal(script.watches.request()?.reportRevision, 10n);
  assert.equal(script.told(2n, 20n, 0n), false); // from another server
  assert.equal(script.watches.request(), undefined);
  script.send({ progressRevision: 10n });
  assert.equal(script.told(1n, 10n, 0n), true);
  assert.equal(script.told(2n, 20n, 0n), false);
  assert.equal(script.watches.request()?.reportRevision, 20n);
  script.reconnect();
  assert.equal(script.told(1n, 20n, 0n), false);
});

test("an initial state is not older than what the session has seen", async () => {
  const script = new Script();
  const started = script.add(node("/a"), { sendInitial: true }, 12n);
  script.watches.request();
  script.send({ started: [{ watchId: 1n, progressRevision: 10n }], progressRevision: 10n });
  assert.deepEqual(script.watches.request()?.cancel, [1n]);
  script.send({ header: { revision: 12n }, progressRevision: 12n });
  assert.equal(script.watches.request()?.add[0]?.sendInitial, true);
  script.send({ started: [{ watchId: 2n, progressRevision: 12n }], progressRevision: 12n });
  assert.equal((await started).startRevision, 13n);
});

test("a watch that no message can hold is refused", () => {
  const script = new Script();
  const targets = new Array(1100).fill(node(`/${"a".repeat(4000)}`));
  assert.throws(() => script.add(node("/"), { targets }), InvalidError);
  assert.equal(script.watches.request(), undefined);
});
