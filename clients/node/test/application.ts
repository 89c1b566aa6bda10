import assert from "node:assert/strict";
import { test } from "node:test";
import { TestServer } from "../src/testing.js";

test("the scheduler leads again after a lost session", async (t) => {
  const server = await TestServer.start(t);
  const session = await server.connect({ reopen: true });
  let terms = 0;
  for await (const term of session.leaderships("/scheduler")) {
    if (++terms === 2) break;
    await server.expire(session); // or breakConnections(), stop(), start()
    assert.ok(!term.held);
  }
  assert.equal(terms, 2);
});
