// Endpoints and PEM texts as people write them.
import assert from "node:assert/strict";
import { test } from "node:test";
import { Settings } from "../src/options.js";
import { failure, World } from "./world.js";

const world = new World();

test("endpoint lists", () => {
  for (const given of ["a:1, b:2,", "\ufeffa:1\r\nb:2\r\n", [" a:1", "b:2 ", ""], ["a:1,b:2"]]) {
    assert.deepEqual(new Settings(given, {}).endpoints, ["a:1", "b:2"]);
  }
  for (const wrong of ["", " , ", "a:1 b:2"]) {
    assert.throws(() => new Settings(wrong, {}), /HOST:PORT/);
  }
});

test("key forms", async () => {
  const server = await world.ensemble.keys();
  for (const tls of server.usable) {
    assert.ok(await (await world.connect(server.endpoint, { tls })).exists("/"), tls.name);
  }
  for (const tls of server.unusable) {
    const error = await failure(RangeError, world.connect(server.endpoint, { tls }));
    assert.ok(error.message.includes(tls.says), `${tls.name}: ${error}`);
  }
});

test("tls must be an object", () => {
  assert.throws(() => new Settings("127.0.0.1:1", { tls: true as never }), /must be an object/);
});
