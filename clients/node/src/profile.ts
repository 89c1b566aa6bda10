/** Reads profiles (docs/formats/profile.md). No error repeats a value, which may be a secret. */

import { X509Certificate } from "node:crypto";
import { checkIdentity, readText } from "./files.js";
import { splitRoot } from "./root.js";
import { trimBlanks, trimmedLines } from "./text.js";
import { Security } from "./tls.js";

const BYTES_MAX = 1 << 20;
const ENDPOINT = /^(?:\[[\w.:%-]+\]|[\w.-]+):(\d+)(?:\/[^\p{Cc} ]*)?$/u;

/** What the lines of a profile say, before they are compared with each other. */
class Parts {
  readonly #names = new Set<string>();
  endpoints: string[] = [];
  readonly identities: string[] = [];
  /** TLS is the default, so that a truncated file never causes an unencrypted password. */
  hasTls = true;
  serverName: string | undefined;
  /** With a key, the first certificate is the client's own. */
  readonly certificates: string[] = [];
  readonly keys: string[] = [];

  constructor(lines: readonly string[]) {
    for (let at = 0; at < lines.length; at++) {
      const line = lines[at] as string;
      try {
        if (line.startsWith("-----BEGIN ")) {
          at = this.#readBlock(lines, at);
        } else if (line !== "" && !line.startsWith("#")) {
          this.#readSetting(line);
        }
      } catch (thrown) {
        throw new RangeError(`line ${at + 1}: ${(thrown as Error).message}`);
      }
    }
  }

  /** Returns the index of the last line of the block. */
  #readBlock(lines: readonly string[], first: number): number {
    let last = first + 1;
    while (last < lines.length && !/^-----(BEGIN|END) /.test(lines[last] as string)) {
      last++;
    }
    demand(lines[last]?.startsWith("-----END "), "the PEM block has no END line");
    demand(
      lines[first]?.endsWith("-----") && lines[last] === lines[first]?.replace("BEGIN", "END"),
      "the BEGIN or END line of the PEM block is damaged",
    );
    const block = `${lines.slice(first, last + 1).join("\n")}\n`;
    if (lines[first]?.endsWith(" CERTIFICATE-----")) {
      this.certificates.push(block);
    } else if (lines[first]?.endsWith(" PRIVATE KEY-----")) {
      this.keys.push(block);
    }
    return last;
  }

  #readSetting(line: string): void {
    const [name = "", value = ""] = /^([^=]*)=(.*)$/s.exec(line)?.slice(1).map(trimBlanks) ?? [];
    demand(name === "auth" || !this.#names.has(name), `${name} is set twice`);
    this.#names.add(name);
    if (name === "endpoints") {
      this.endpoints = value.split(",").map(trimBlanks).filter(Boolean);
      const ports = this.endpoints.map((item) => Number(ENDPOINT.exec(item)?.[1]));
      demand(
        ports.length > 0 && ports.every((port) => port > 0 && port < 65536),
        "expected endpoints like a:7400,b:7400 or a:7400,b:7400/app",
      );
    } else if (name === "auth") {
      checkIdentity(value);
      this.identities.push(value);
    } else if (name === "tls") {
      demand(value === "on" || value === "off", "tls must be on or off");
      this.hasTls = value === "on";
    } else {
      demand(
        name === "tls-server-name",
        "expected NAME = VALUE with endpoints, auth, tls or tls-server-name, or a PEM block",
      );
      demand(/^[\w.:-]+$/.test(value), "tls-server-name must be a host name, without quotes");
      this.serverName = value;
    }
  }
}

/** The contents of a profile at one time. */
export class Profile {
  readonly endpoints: readonly string[];
  readonly identities: readonly string[];
  readonly security: Security;

  readonly #path: string;
  readonly #hasTls: boolean;

  private constructor(path: string, text: string) {
    demand(Buffer.byteLength(text) <= BYTES_MAX, "it is larger than 1 MiB");
    const lines = trimmedLines(text);
    const { endpoints, identities, hasTls, serverName, certificates, keys } = new Parts(lines);
    demand(endpoints.length > 0, "the line endpoints = HOST:PORT is missing");
    demand(
      keys.length <= Math.min(certificates.length, 1),
      "it may have one private key, which needs its certificate",
    );
    demand(
      hasTls || (certificates.length === 0 && serverName === undefined),
      "tls = off contradicts its certificates or tls-server-name",
    );
    splitRoot(endpoints);
    for (const block of certificates) {
      new X509Certificate(block.replace(/\n+/g, "\n")); // Node would silently ignore a damaged CA.
    }
    const [key] = keys;
    const ca = certificates.slice(keys.length).join("");
    const tls = { ca, certificate: key && certificates.join(""), key, serverName };
    this.security = new Security(hasTls ? tls : undefined);
    this.endpoints = endpoints;
    this.identities = identities;
    this.#path = path;
    this.#hasTls = hasTls;
  }

  /** Throws a RangeError that names the file if it cannot be used. */
  static async read(path: string): Promise<Profile> {
    demand(
      typeof path === "string" && !/[\r\n]|-----BEGIN |endpoints[ \t]*=/.test(path),
      "expected the path of a profile, and not its text",
    );
    const text = await readText(path);
    try {
      return new Profile(path, text);
    } catch (cause) {
      throw new RangeError(`${path}: ${(cause as Error).message}`, { cause });
    }
  }

  /**
   * Reads the file again, and refuses a change of the setting tls. A session cannot turn TLS on or
   * off, and a password that is meant for TLS must not be sent without it.
   */
  async readAgain(): Promise<Profile> {
    const current = await Profile.read(this.#path);
    demand(
      current.#hasTls === this.#hasTls,
      `${this.#path}: the setting tls has changed, which needs a restart of the program`,
    );
    return current;
  }
}

function demand(condition: unknown, otherwise: string): void {
  if (!condition) {
    throw new RangeError(otherwise);
  }
}
