package pando.client;

/** Certificates, a key or identities cannot be used. The message names them, but no secret. */
final class UnusableCredentials extends IllegalArgumentException {
  UnusableCredentials(String message) {
    super(message);
  }
}
