/**
 * Generates the stubs from ../../protos and compiles the package. npm runs this before it packs the
 * folder or installs from it.
 */

import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

const PROTOS = "../../protos";
const STUB_OPTIONS = [
  "outputServices=grpc-js",
  "outputServices=generic-definitions", // They name the type of each rpc's request.
  "outputClientImpl=false", // The session makes the calls.
  "forceLong=bigint",
  "oneof=unions-value",
  "removeEnumPrefix=true",
  "useExactTypes=false",
  "env=node",
  "esModuleInterop=true",
  "importSuffix=.js",
  "outputJsonMethods=false",
  "exportCommonSymbols=false",
];

function run(command, ...words) {
  // The output goes to stderr, so that `npm pack` prints nothing but the name of the package.
  const { error, status } = spawnSync(command, words, { stdio: ["ignore", 2, 2] });
  if (error?.code === "ENOENT") {
    throw new Error(`${command} is not installed, and the build needs it`);
  }
  if (status !== 0) {
    throw new Error(`${command} failed`);
  }
}

function installTools() {
  const changed = (path) => fs.statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0;
  const stale = changed("node_modules/.package-lock.json") < changed("package-lock.json");
  if (stale || !fs.existsSync("node_modules/.bin/tsc")) {
    // The flags override those of the npm that runs this script.
    const flags = ["--prefix=.", "--include=dev", "--no-global", "--no-dry-run"];
    run("npm", "ci", "--ignore-scripts", "--loglevel=error", ...flags);
  }
}

function generateStubs() {
  fs.rmSync("src/gen", { recursive: true, force: true });
  fs.mkdirSync("src/gen");
  run(
    "protoc",
    `-I${PROTOS}`,
    "--plugin=node_modules/.bin/protoc-gen-ts_proto",
    "--ts_proto_out=src/gen",
    `--ts_proto_opt=${STUB_OPTIONS.join(",")}`,
    ...fs.globSync(join(PROTOS, "pando/v1/*.proto")),
    join(PROTOS, "pando/internal/v1/error.proto"),
  );
}

process.chdir(fileURLToPath(new URL(".", import.meta.url)));
try {
  if (!fs.existsSync(PROTOS)) {
    throw new Error(`${PROTOS} is missing: build the package in a checkout of Pando`);
  }
  installTools();
  generateStubs();
  fs.rmSync("dist", { recursive: true, force: true });
  run("node_modules/.bin/tsc");
} catch (error) {
  console.error(`pando-client: ${error.message}`);
  process.exitCode = 1;
}
