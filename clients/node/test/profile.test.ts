/** The profiles of tests/conformance/profiles.py. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { inspect } from "node:util";
import { connectWithProfile, PermissionDeniedError, UnavailableError } from "../src/index.js";
import { Profile } from "../src/profile.js";
import { failure, PATIENT, World } from "./world.js";

const world = new World();

test("profile", async (t) => {
  const open = async (path: string, more = {}) => {
    const session = await connectWithProfile(path, { ...PATIENT, ...more });
    t.after(() => session.close());
    return session;
  };
  const table = await world.ensemble.profiles("profiles");
  for (const { path, node } of table.usable) {
    const session = await open(path);
    await assert.doesNotReject(session.get(node), path);
    await session.close();
  }
  for (const { path, says } of table.unusable) {
    const error = await failure(RangeError, open(path));
    const unsaid = says.filter((part) => !error.message.includes(part));
    const shown = table.secrets.filter((secret) => inspect(error).includes(secret));
    assert.deepEqual([unsaid, shown], [[], []], error.message);
  }
  for (const path of table.distrusting) {
    await failure(UnavailableError, open(path, { connectTimeoutMs: 500 }));
  }

  const other = await open(table.renewable, { identities: ["digest:bob:b"] });
  await failure(PermissionDeniedError, other.get("/private"));
  await other.close();
  const [session, first] = [await open(table.renewable), await Profile.read(table.renewable)];
  await world.ensemble.profiles("reissue");
  await session.get("/renewed");
  await session.close();
  await world.ensemble.profiles("downgrade");
  await assert.rejects(first.readAgain(), /tls has changed/);
});
