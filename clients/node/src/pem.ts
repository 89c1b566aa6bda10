import { createPrivateKey, X509Certificate } from "node:crypto";
import { decode, trimmedLines } from "./text.js";

/**
 * Returns a PEM text without byte order marks, indentation and blank lines, and with LF as the line
 * end. Throws a RangeError, with `name`, if it has no block with `label`.
 */
export function cleanPem(name: string, text: string | Buffer, label: string): Buffer {
  const pem = trimmedLines(decode(`tls ${name}`, Buffer.from(text as string)))
    .filter((line) => line !== "")
    .join("\n");
  if (!new RegExp(`^-----BEGIN [A-Z0-9 ]*${label}-----$`, "m").test(pem)) {
    throw new RangeError(`tls ${name}: there is no PEM ${label} in it; pass the file's contents`);
  }
  return Buffer.from(`${pem}\n`);
}

/** Throws a RangeError unless `key` can be used with `certificate`. Both are from cleanPem. */
export function checkPair(certificate: Buffer, key: Buffer): void {
  if (/^(-----BEGIN ENCRYPTED |Proc-Type: 4,ENCRYPTED)/m.test(key.toString())) {
    throw new RangeError("tls key: it is encrypted; decrypt it with `openssl pkey`");
  }
  let matches: boolean;
  try {
    matches = new X509Certificate(certificate).checkPrivateKey(createPrivateKey(key));
  } catch (cause) {
    throw new RangeError(`tls: the certificate or the key is damaged: ${cause}`, { cause });
  }
  if (!matches) {
    throw new RangeError("tls key: it is not the key of the certificate");
  }
}
