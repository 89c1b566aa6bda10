/** Reads certificates and identities from files. Errors are RangeErrors that name the file. */

import { X509Certificate } from "node:crypto";
import { readFile, stat } from "node:fs/promises";
import type { TlsFiles } from "./options.js";
import { cleanPem } from "./pem.js";
import { decode, trimmedLines } from "./text.js";
import { Security } from "./tls.js";

// The command line has the same limits.
const PEM_BYTES_MAX = 4 << 20;
const IDENTITIES_BYTES_MAX = 64 << 10;

export async function readTlsFiles(files: TlsFiles): Promise<Security> {
  const ca = await readPem("ca", files.ca, "CERTIFICATE");
  const certificate = await readPem("certificate", files.certificate, "CERTIFICATE");
  const key = await readPem("key", files.key, "PRIVATE KEY");
  try {
    return new Security({ ca, certificate, key, serverName: files.serverName });
  } catch (cause) {
    const why = (cause as Error).message;
    throw new RangeError(`cannot use ${files.certificate} with ${files.key}: ${why}`, { cause });
  }
}

/** Reads the format of `pando --auth-file`. No error quotes a line, which may be a password. */
export async function readIdentitiesFile(path: string): Promise<string[]> {
  const lines = trimmedLines(await readText(path, IDENTITIES_BYTES_MAX));
  const identities: string[] = [];
  for (const [index, line] of lines.entries()) {
    if (line === "" || line.startsWith("#")) {
      continue;
    }
    checkIdentity(line, `${path}: line ${index + 1}: `);
    identities.push(line);
  }
  if (identities.length === 0) {
    const advice = "write one per line, like digest:user:password";
    throw new RangeError(`${path}: there is no credential in it; ${advice}`);
  }
  return identities;
}

/** Throws a RangeError, which begins with `where`, unless the text is SCHEME:CREDENTIAL. */
export function checkIdentity(text: string, where = ""): void {
  if (!/^[\w.-]+:/.test(text)) {
    const form = "SCHEME:CREDENTIAL, without quotes, like digest:user:password";
    throw new RangeError(`${where}a credential has the form ${form}`);
  }
  if (/\p{Cc}/u.test(text)) {
    throw new RangeError(`${where}a credential must not have control characters`);
  }
}

async function readPem(
  name: string,
  path: string | undefined,
  label: "CERTIFICATE" | "PRIVATE KEY",
): Promise<Buffer | undefined> {
  if (path === undefined) {
    return undefined;
  }
  const text = await readText(path);
  try {
    const pem = cleanPem(name, text, label);
    if (label === "CERTIFICATE") {
      new X509Certificate(pem); // Node would silently ignore a CA that is half written.
    }
    return pem;
  } catch (cause) {
    throw new RangeError(`tls ${name}: ${path} does not have a whole PEM ${label}`, { cause });
  }
}

export async function readText(path: string, bytesMax = PEM_BYTES_MAX): Promise<string> {
  return decode(path, await readBytes(path, bytesMax));
}

async function readBytes(path: string, bytesMax: number): Promise<Buffer> {
  try {
    const found = await stat(path);
    if (!found.isFile()) {
      throw new Error("it is not a regular file, which can be read again for each connection");
    }
    if (found.size > bytesMax) {
      throw new Error(`it has more than ${bytesMax} bytes`);
    }
    return await readFile(path);
  } catch (cause) {
    throw new RangeError(`cannot read ${path}: ${(cause as Error).message}`, { cause });
  }
}
