/**
 * Generates the stubs from ../../protos and compiles the package. npm runs this before it packs the
 * folder or installs from it.
 */

import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

const PROTOS = "../../protos";
const OPTIONS = [
  "outputServices=grpc-js",
  "outputClientImpl=false", // only definitions: the session makes the calls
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
// The fields that requests of release 0.1.0 have gained. ts-proto requires every field unless it is
// `optional`, and programs that were written without these must keep compiling and running.
const ADDED_FIELDS = {
  "election.proto": { CampaignRequest: ["claim_id"], ResignRequest: ["name", "claim_id"] },
  "lock.proto": {
    LockRequest: ["mode", "permits", "claim_id"],
    UnlockRequest: ["name", "claim_id"],
  },
};

function run(command, ...words) {
  // What npm pack prints is the name of the package alone.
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

function makeOptional(file, messages) {
  let text = fs.readFileSync(file, "utf8");
  for (const [message, fields] of Object.entries(messages)) {
    for (const field of fields) {
      const declaration = new RegExp(`(^message ${message} {.*?^  )(\\w+ ${field} =)`, "ms");
      text = text.replace(declaration, "$1optional $2");
    }
  }
  fs.writeFileSync(file, text);
}

function generate(protos) {
  fs.cpSync(PROTOS, protos, { recursive: true });
  const v1 = join(protos, "pando/v1");
  for (const [file, messages] of Object.entries(ADDED_FIELDS)) {
    makeOptional(join(v1, file), messages);
  }
  fs.rmSync("src/gen", { recursive: true, force: true });
  fs.mkdirSync("src/gen");
  run(
    "protoc",
    `-I${protos}`,
    "--plugin=node_modules/.bin/protoc-gen-ts_proto",
    "--ts_proto_out=src/gen",
    `--ts_proto_opt=${OPTIONS.join(",")}`,
    ...fs.readdirSync(v1).map((file) => join(v1, file)),
    join(protos, "pando/internal/v1/error.proto"),
  );
}

process.chdir(fileURLToPath(new URL(".", import.meta.url)));
const scratch = fs.mkdtempSync(join(tmpdir(), "pando-protos-"));
try {
  if (!fs.existsSync(PROTOS)) {
    throw new Error(`${PROTOS} is missing: build the package in a checkout of Pando`);
  }
  installTools();
  generate(scratch);
  fs.rmSync("dist", { recursive: true, force: true });
  run("node_modules/.bin/tsc");
} catch (error) {
  console.error(`pando-client: ${error.message}`);
  process.exitCode = 1;
} finally {
  fs.rmSync(scratch, { recursive: true });
}
