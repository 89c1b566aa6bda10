package pando.client;

import java.nio.file.Path;

/** A PEM text, and what errors call it. */
final class PemText {
  final String contents;

  private final String name;
  private final boolean isFromFile;

  private PemText(String name, String contents, boolean isFromFile) {
    this.name = name;
    this.contents = contents;
    this.isFromFile = isFromFile;
  }

  /** Copies a text that the program has given. The role is "ca", "certificate" or "key". */
  static PemText of(String role, byte[] bytes) {
    String name = "tls " + role;
    return new PemText(name, CredentialFiles.decode(name, bytes), false);
  }

  /** Reads a file. Throws {@link UnusableCredentials} if that fails. */
  static PemText read(String role, Path file) {
    String name = "tls " + role + " file " + file;
    return new PemText(name, CredentialFiles.decode(name, CredentialFiles.read(name, file)), true);
  }

  /** Takes some blocks of the file that errors call {@code name}. */
  static PemText partOf(String name, String blocks) {
    return new PemText(name, blocks, true);
  }

  UnusableCredentials unusable(String problem) {
    return new UnusableCredentials(name + ": " + problem);
  }

  UnusableCredentials unusable(String problem, Throwable cause) {
    UnusableCredentials error = unusable(problem);
    error.initCause(cause);
    return error;
  }

  /** Returns the error for a text without a block of this label. */
  UnusableCredentials lacks(String label) {
    return unusable(
        "there is no PEM " + label + " in it" + (isFromFile ? "" : "; pass the file's contents"));
  }
}
