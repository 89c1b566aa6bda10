/** Drives the Node package with the commands of ../README.md. */

import { createInterface } from "node:readline";
import {
  type Claim,
  connect,
  PandoError,
  type Session,
  subtree,
  type TreeCache,
} from "pando-client";

/** The sessions, locks and caches, by the id of the command that made them. */
const objects = new Map<string, unknown>();

function say(words: unknown[]): void {
  console.log(words.join(" ").replaceAll("\n", " "));
}

async function run(words: string[]): Promise<unknown[]> {
  const [call = "", command, target = "", path = "", argument = ""] = words;
  const session = objects.get(target) as Session;
  switch (command) {
    case "connect":
      objects.set(call, await connect(target));
      return [];
    case "put":
      await session.put(path, call);
      return [];
    case "get":
      return [(await session.get(path)).data];
    case "take": {
      const { results } = await session.transaction().get(path).delete(path).commit();
      const first = results[0]?.result;
      return [first?.$case === "get" ? first.value.data : undefined];
    }
    case "list":
      return (await session.children(path)).map((entry) => entry.name);
    case "leader":
      return [(await session.leader(path))?.fencingToken];
    case "lock":
    case "campaign": {
      const wait = argument ? { timeoutMs: Number(argument) } : {};
      const held = await (command === "lock"
        ? session.lock(path, { data: call, ...wait })
        : session.campaign(path, call, wait));
      objects.set(call, held);
      return [held.fencingToken];
    }
    case "guarded": {
      const { guard } = objects.get(argument) as Claim;
      await session.transaction().if(guard).set(path, call).commit();
      return [];
    }
    case "held":
      return [(objects.get(target) as Claim).held];
    case "release":
      await (objects.get(target) as Claim).release();
      return [];
    case "cache":
      objects.set(call, await session.cache(path));
      return [];
    case "snapshot": {
      const cache = objects.get(target) as TreeCache;
      const { revision, nodes } = cache.snapshot();
      return [cache.stale, revision, ...nodes.values().map((n) => `${n.path}=${n.data ?? ""}`)];
    }
    case "watch": {
      const watch = await session.watch(subtree(path), { startRevision: BigInt(argument) });
      for await (const event of watch) {
        say([call, "event", event.revision, `${event.path}=${event.data ?? ""}`]);
      }
      return [];
    }
    case "observe":
      for await (const leader of session.observe(path)) {
        say([call, "event", leader?.fencingToken]);
      }
      return [];
    default:
      throw new Error(`there is no command ${command}`);
  }
}

for await (const line of createInterface({ input: process.stdin })) {
  const words = line.split(" ");
  run(words).then(
    (results) => say([words[0], "ok", ...results]),
    (error) =>
      error instanceof PandoError
        ? say([words[0], "error", error.reason, error.maybeApplied, error.message])
        : say([words[0], "error", "EXCEPTION", true, error]),
  );
}
process.exit();
