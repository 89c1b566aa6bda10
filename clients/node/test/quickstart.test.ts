/** The examples in README.md. */

import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { promisify } from "node:util";
import { World } from "./world.js";

const world = new World();
const LINES_MAX = 20;

/** Runs test/NAME.ts, which must be the README's example with this index. Returns its output. */
async function run(name: string, index: number): Promise<string> {
  const folder = new URL("../../", import.meta.url).pathname;
  const readme = readFileSync(`${folder}README.md`, "utf8");
  const block = [...readme.matchAll(/```ts\n(.*?)```/gs)][index]?.[1] ?? "";
  const own = readFileSync(`${folder}test/${name}.ts`, "utf8");
  assert.equal(
    block,
    own
      .replace('"../src/index.js"', '"pando-client"')
      .replace("../src/testing.js", "pando-client/testing"),
  );
  assert.ok(block.trim().split("\n").length <= LINES_MAX);

  const env = {
    ...process.env,
    NODE_TEST_CONTEXT: undefined,
    PANDO_ENDPOINTS: world.ensemble.endpoints.join(","),
  };
  const program = new URL(`${name}.js`, import.meta.url).pathname;
  return (await promisify(execFile)(process.execPath, [program], { env })).stdout;
}

test("quickstart", async () => {
  const said = "somebody was faster: /color\nevent: /color green\nevent: /color blue\n";
  assert.equal(await run("quickstart", 0), said);
});

test("the README's example of the objects runs", async () => {
  assert.equal(await run("readme", 1), "leader: ann\nmembers: a\ndeleted /web/a []\n");
});

test("the README's test of an application passes", async () => {
  assert.match(await run("application", 2), /pass 1/);
});
