import { X509Certificate } from "node:crypto";
import { type ChannelCredentials, type ClientOptions, credentials } from "@grpc/grpc-js";
import type { Tls } from "./options.js";
import { checkPair, cleanPem } from "./pem.js";
import { checkOptions, type Schema } from "./validation.js";

const TLS_OPTIONS: Schema = {
  ca: "any",
  certificate: "any",
  key: "any",
  serverName: "string",
};

/** How one connection is secured: checked PEM texts in the form that gRPC takes, or plaintext. */
export class Security {
  readonly credentials: ChannelCredentials;
  readonly channel: ClientOptions = {};

  readonly #certificate: X509Certificate | undefined;

  /** Throws a RangeError if the texts cannot be used. Without `tls`, there is no encryption. */
  constructor(tls: Tls | undefined) {
    if (tls === undefined) {
      this.credentials = credentials.createInsecure();
      return;
    }
    checkOptions(tls, TLS_OPTIONS);
    if (tls.serverName !== undefined) {
      this.channel["grpc.ssl_target_name_override"] = tls.serverName;
      this.channel["grpc.default_authority"] = tls.serverName;
    }
    const ca = tls.ca?.length ? cleanPem("ca", tls.ca, "CERTIFICATE") : null;
    if (!tls.certificate?.length && !tls.key?.length) {
      this.credentials = credentials.createSsl(ca);
      return;
    }
    const certificate = cleanPem("certificate", tls.certificate ?? "", "CERTIFICATE");
    const key = cleanPem("key", tls.key ?? "", "PRIVATE KEY");
    checkPair(certificate, key);
    this.credentials = credentials.createSsl(ca, key, certificate);
    this.#certificate = new X509Certificate(certificate);
  }

  /**
   * A sentence with the date, if the client's certificate is not valid by this machine's clock. A
   * server that refuses a certificate closes the connection without telling the client why.
   */
  get invalidity(): string | undefined {
    if (this.#certificate === undefined) {
      return undefined;
    }
    const from = new Date(this.#certificate.validFrom);
    const to = new Date(this.#certificate.validTo);
    if (Date.now() > to.getTime()) {
      return `the client certificate has expired on ${to.toISOString()}`;
    }
    if (Date.now() < from.getTime()) {
      return `the client certificate is not valid before ${from.toISOString()}`;
    }
    return undefined;
  }
}
