/** Certificates and passwords that change while a program runs. */

import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, renameSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { setTimeout } from "node:timers/promises";
import { CredentialSources } from "../src/credentials.js";
import { readIdentitiesFile, readTlsFiles } from "../src/files.js";
import {
  type Options,
  PermissionDeniedError,
  type RegisterOptions,
  type Tls,
  type TlsFiles,
  UnauthenticatedError,
  UnavailableError,
} from "../src/index.js";
import { eventually, failure, Lines, PATIENCE_MS, PATIENT, takes, until, World } from "./world.js";

const world = new World();
const folder = mkdtempSync(join(tmpdir(), "pando-credentials-"));
after(() => rmSync(folder, { recursive: true }));
const EXPIRED = /the client certificate has expired on \d{4}-\d\d-\d\d/;

let filesCount = 0;

function newFile(contents: string | Buffer): string {
  const path = join(folder, `file-${++filesCount}`);
  writeFileSync(path, contents);
  return path;
}

function textsOf({ ca, certificate, key }: Required<Omit<TlsFiles, "serverName">>): Tls {
  return { ca: readFileSync(ca), certificate: readFileSync(certificate), key: readFileSync(key) };
}

const never = () => new Promise<never>(() => {});

test("certificate_renewed", async () => {
  const { ensemble } = world;
  const { endpoint, files } = await ensemble.renewable();
  await ensemble.renew(endpoint, 5);
  const expiry = setTimeout(6000);
  const sessions = [
    await world.connect(endpoint, { ...PATIENT, tlsFiles: files }),
    await world.connect(endpoint, { ...PATIENT, tlsCallback: async () => textsOf(files) }),
  ];
  await ensemble.renew(endpoint, 3600);
  await expiry;
  await ensemble.fault("restart", endpoint);
  for (const session of sessions) {
    await until("RECONNECTED", session.events(), PATIENCE_MS);
    assert.ok(await session.exists("/"));
  }
});

test("a lineage outlasts an expired and a half-written certificate", async () => {
  const { ensemble } = world;
  const { endpoint, files } = await ensemble.renewable();
  const logger = new Lines();
  const brief = { sessionTimeoutMs: 4000, connectTimeoutMs: 2000 };
  const session = await world.connect(endpoint, { ...brief, tlsFiles: files, logger });
  const registration = await session.register("/web/a");
  const oldKey = readFileSync(files.key);
  await ensemble.renew(endpoint, -1);
  await ensemble.fault("restart", endpoint);
  await eventually("LOST", () => logger.matching(/is LOST/).length > 0);
  assert.match(`${logger.matching(/is LOST/)}`, EXPIRED);
  writeFileSync(files.key, oldKey);
  await eventually("a warning", () => logger.matching(/client\.key.*not the key/).length > 0);
  await ensemble.renew(endpoint, 3600);
  await eventually("the node", () => registration.registered);
});

test("password_renewed", async () => {
  const { ensemble, root } = world;
  const link = join(folder, "identities");
  // Kubernetes renews a secret by swapping a symbolic link.
  const publish = (password: string) => {
    symlinkSync(newFile(`digest:shop:${password}\n`), `${link}.new`);
    renameSync(`${link}.new`, link);
  };
  let askedCount = 0;
  const identitiesCallback = () => {
    askedCount++;
    return [readFileSync(link, "utf8").trim()];
  };
  const shop = `${root}/shop`;
  await ensemble.namespace("enclose", shop);
  await ensemble.access("grant", shop, "shop:one");
  publish("one");
  const byFile = await world.connect(undefined, { ...PATIENT, identitiesFile: link });
  const byCallback = await world.connect(undefined, { ...PATIENT, identitiesCallback });
  await byFile.sync();
  const cache = await byFile.cache(shop);
  await byFile.create(`${root}/lock`); // A queue that lock() creates admits only that password.
  const held = await byFile.lock(`${root}/lock`);
  const waiting = byCallback.lock(`${root}/lock`);
  await ensemble.access("grant", shop, "shop:two");
  publish("two");
  await setTimeout(1500);
  assert.equal(askedCount, 1);

  await ensemble.access("revoke", shop, "shop:one");
  await failure(PermissionDeniedError, byCallback.set(shop, "denied"));
  await eventually("a write", () => byCallback.set(shop, "new").catch(() => false));
  await eventually("the cache", () => `${cache.get(shop)?.data}` === "new" && !cache.stale);
  assert.deepEqual([byFile.state, byCallback.state, held.held], ["CONNECTED", "CONNECTED", true]);
  await held.release();
  assert.ok((await waiting).held);
});

/** Registers in a namespace that admits two passwords. The new one is slow to arrive. */
async function registerWithOldPassword(options: RegisterOptions = {}) {
  const shop = `${world.root}/shop`;
  await world.ensemble.namespace("enclose", shop);
  await world.ensemble.access("grant", shop, "ann:old");
  await world.ensemble.access("grant", shop, "ann:new");
  let password = Promise.resolve("old");
  const identitiesCallback = async () => [`digest:ann:${await password}`];
  const session = await world.connect(undefined, { ...PATIENT, identitiesCallback });
  const other = await world.connect(undefined, { ...PATIENT, identities: ["digest:ann:new"] });
  await session.sync();
  const registration = await session.register(`${shop}/ann`, "old", options);
  await other.sync();
  /** Returns once the registration has been denied. It is denied again while the callback waits. */
  const changePassword = async () => {
    const denied = eventually("a denial", () => registration.error !== undefined);
    password = denied.then(() => setTimeout(2500, "new"));
    await world.ensemble.access("revoke", shop, "ann:old");
    await denied;
  };
  return { shop, changePassword, registration, other };
}

test("a registration keeps its node while a slow callback renews the password", async () => {
  const { changePassword, registration, other } = await registerWithOldPassword();
  const created = async () => (await other.get(registration.path)).stat?.createRevision;
  const before = await created();
  await changePassword();
  await eventually("access", () => registration.registered);
  await other.sync();
  assert.equal(await created(), before);
});

test("data that is set while the password is renewed reaches the node", async () => {
  const { changePassword, registration, other } = await registerWithOldPassword();
  await changePassword();
  await registration.setData("new");
  const data = async () => `${(await other.get(registration.path)).data}`;
  await eventually("the data", async () => (await data()) === "new");
});

test("a registration whose password is not renewed removes its node", async () => {
  const { shop, registration, other } = await registerWithOldPassword();
  for (let i = 0; i < 2; i++) {
    await world.ensemble.access("revoke", shop, "ann:old");
    await eventually("no node", async () => !(await other.exists(registration.path)));
    await world.ensemble.access("grant", shop, "ann:old");
    await eventually("the node", () => registration.registered);
    await other.sync();
  }
});

test("a registration replaces a node whose ACL names the old password", async () => {
  const options = { acl: ["auth::cdrwa"] };
  const { changePassword, registration, other } = await registerWithOldPassword(options);
  await changePassword();
  await eventually("a read", () => other.get(registration.path).catch(() => false));
  await eventually("the node", () => registration.registered);
  await registration.setData("new");
});

test("denials ask for the identities at most once a second", async () => {
  await world.ensemble.namespace("enclose", world.root);
  const times: number[] = [];
  const identitiesCallback = () => {
    times.push(performance.now());
    return ["digest:ann:secret"];
  };
  const session = await world.connect(undefined, { ...PATIENT, identitiesCallback });
  await eventually("three renewals", async () => {
    await failure(PermissionDeniedError, session.set(world.root, "x"));
    return times.length > 3;
  });
  const [, first = 0, , third = 0] = times;
  assert.ok(third - first > 1900, `${times}`);
});

test("a callback that hangs after a denial delays no heartbeat", async () => {
  await world.ensemble.namespace("enclose", `${world.root}/closed`);
  let askedCount = 0;
  const identitiesCallback = () => (++askedCount === 1 ? ["digest:ann:secret"] : never());
  const session = await world.connect(undefined, { sessionTimeoutMs: 3000, identitiesCallback });
  const lock = await session.lock(`${world.root}/lock`);
  await failure(PermissionDeniedError, session.set(`${world.root}/closed`, "x"));
  await setTimeout(3500);
  assert.deepEqual([askedCount, lock.held, session.state], [2, true, "CONNECTED"]);
});

test("a session outlasts identities that are refused at a reconnect", async () => {
  const front = await world.ensemble.front(1);
  const identitiesFile = newFile("digest:ann:secret");
  const session = await world.connect(front, { ...PATIENT, identitiesFile });
  writeFileSync(identitiesFile, "digest:ann");
  await failure(UnauthenticatedError, world.connect(front, { identitiesFile }));
  await world.ensemble.fault("cut", front);
  await setTimeout(1000);
  assert.equal(session.state, "SUSPENDED");
  writeFileSync(identitiesFile, "digest:ann:secret");
  await until("RECONNECTED", session.events(), PATIENCE_MS);
});

test("a session keeps its link while new identities are refused", async () => {
  const { ensemble, root } = world;
  const shop = `${root}/shop`;
  await ensemble.namespace("enclose", shop);
  await ensemble.access("grant", shop, "ann:two");
  const [identitiesFile, logger] = [newFile("digest:ann:one"), new Lines()];
  const session = await world.connect(undefined, { ...PATIENT, identitiesFile, logger });
  writeFileSync(identitiesFile, "digest:ann");
  await failure(PermissionDeniedError, session.set(shop, "x"));
  await eventually("a warning", () => logger.matching(/^warn/).length > 0);
  assert.equal(session.state, "CONNECTED");
  assert.match(`${logger.matching(/^warn/)}`, /refuses the new identities/);
  await session.set(root, "x");

  writeFileSync(identitiesFile, "digest:ann:two");
  await eventually("a write", () => session.set(shop, "x").catch(() => false));
  assert.equal(session.state, "CONNECTED");
});

test("an attempt takes the answer for which an earlier one has stopped waiting", async () => {
  // Each call answers only once two more have begun, which is always after its own attempt.
  const answers: (() => void)[] = [];
  const identitiesCallback = () =>
    new Promise<string[]>((resolve) => {
      answers.push(() => resolve(["digest:ann:secret"]));
      answers.at(-3)?.();
    });
  const options = { attemptTimeoutMs: 200, connectTimeoutMs: PATIENCE_MS, identitiesCallback };
  await world.connect(undefined, options);
});

test("late answers of both callbacks are kept for the next connection, and no other", async () => {
  const tls: ((answer: Tls) => void)[] = [];
  const identities: ((answer: string[]) => void)[] = [];
  const options = {
    tlsCallback: () => new Promise<Tls>((resolve) => tls.push(resolve)),
    identitiesCallback: () => new Promise<string[]>((resolve) => identities.push(resolve)),
  };
  const sources = new CredentialSources(options, PATIENCE_MS, () => {});
  const load = () => sources.load(new AbortController().signal, 1);
  await failure(UnavailableError, load());
  identities[0]?.(["digest:ann:one"]);
  await failure(UnavailableError, load());
  tls[0]?.({});
  assert.deepEqual((await load()).identities, ["digest:ann:one"]);
  await failure(UnavailableError, load());
});

test("credentials_refused", async () => {
  const { endpoint, files } = await world.ensemble.renewable();
  const oldKey = newFile(readFileSync(files.key));
  await world.ensemble.renew(endpoint, -1);
  const attempts: [Options, RegExp][] = [
    [{ tlsFiles: files }, EXPIRED],
    [{ tls: textsOf(files) }, EXPIRED],
    [{ tlsCallback: () => Promise.reject(new Error("sealed")) }, /tlsCallback failed: sealed/],
    [{ tlsCallback: () => undefined as never }, /tlsCallback failed: it must return/],
    [{ identitiesCallback: never }, /identitiesCallback did not finish within 200 ms/],
  ];
  for (const [options, says] of attempts) {
    const brief = { ...options, attemptTimeoutMs: 200, connectTimeoutMs: 500 };
    assert.match((await failure(UnavailableError, world.connect(endpoint, brief))).message, says);
  }

  const [missing, empty] = [join(folder, "missing"), newFile("")];
  const half = newFile(readFileSync(files.ca).subarray(0, 200));
  const malformed = newFile("# a comment\nhunter2\n");
  const unusable: [Options, string][] = [
    ...[missing, empty, half, folder].flatMap((path): [Options, string][] => [
      [{ tlsFiles: { ...files, ca: path } }, path],
      [{ tlsFiles: { ...files, certificate: path } }, path],
      [{ tlsFiles: { ...files, key: path } }, path],
      [{ identitiesFile: path }, path],
    ]),
    [{ tlsFiles: { ...files, key: oldKey } }, oldKey],
    [{ tlsFiles: { certificate: files.certificate } }, "both the certificate and the key"],
    [{ identitiesFile: malformed }, `${malformed}: line 2`],
    [{ identities: [], identitiesFile: empty }, "exclude each other"],
    [{ tls: (() => ({})) as never }, "tlsCallback"],
  ];
  for (const [options, says] of unusable) {
    const refused = () => failure(RangeError, world.connect(endpoint, options));
    const { message } = await takes(0, 1000, refused);
    assert.ok(message.includes(says) && !message.includes("hunter2"), message);
  }
});

test("a file of identities reads the same however it was saved", async () => {
  const text = "# Zoë's\n\n  digest:zoë:a #b \t\nsasl:bob:c";
  for (const form of [text, `${text}\n`, `\ufeff${text}`, text.replaceAll("\n", "\r\n")]) {
    assert.deepEqual(await readIdentitiesFile(newFile(form)), ["digest:zoë:a #b", "sasl:bob:c"]);
  }
});

test("a file must be UTF-8", async () => {
  const marked = Buffer.from("\ufeffdigest:ann:a", "utf16le");
  const wide = [marked, marked.subarray(2)].flatMap((one) => [one, Buffer.from(one).swap16()]);
  for (const form of [...wide, Buffer.from("# Zoë's\ndigest:ann:a", "latin1")]) {
    const path = newFile(form);
    const refusal = { message: new RegExp(`^${path}: it must be UTF-8`) };
    await assert.rejects(readIdentitiesFile(path), refusal);
    await assert.rejects(readTlsFiles({ ca: path }), refusal);
  }
});
