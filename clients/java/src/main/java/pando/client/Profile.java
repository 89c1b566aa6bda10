package pando.client;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The contents of a profile (docs/formats/profile.md) at one time. They do not change after the
 * constructor. Errors are {@link UnusableCredentials}, and repeat no value, which may be a secret.
 */
final class Profile {
  private static final int BYTES_MAX = 1 << 20;
  private static final Pattern ENDPOINT =
      Pattern.compile("(?:\\[[\\w.:%-]+\\]|[\\w.-]+):(\\d{1,5})(?:/[^\\p{Cntrl} ]*)?");
  private static final Pattern SERVER_NAME = Pattern.compile("[\\w.:-]+");
  // Matches the text of a profile that was passed in place of its path. An error about a missing
  // file would otherwise print its secrets.
  private static final Pattern TEXT = Pattern.compile("[\\r\\n]|-----BEGIN |endpoints[ \\t]*=");

  final List<String> endpoints = new ArrayList<>();
  final List<String> identities = new ArrayList<>();

  private final Path file;
  private final String name; // what errors call the file
  private final Set<String> settings = new HashSet<>();
  private final List<String> certificates = new ArrayList<>(); // with a key, the first is its own
  private final List<String> keys = new ArrayList<>();
  // TLS is the default, so that a truncated file never causes a password to be sent unencrypted.
  private boolean hasTls = true;
  private String serverName;

  Profile(Path file) {
    this.file = file;
    name = "profile " + file;
    demand(
        !TEXT.matcher(name).find(), "profile", "expected the path of a profile, but got its text");
    readLines(CredentialFiles.read(name, file));
    demand(!endpoints.isEmpty(), name, "the line endpoints = HOST:PORT is missing");
    demand(
        keys.size() <= Math.min(certificates.size(), 1),
        name,
        "it may have one private key, which needs its certificate");
    demand(
        hasTls || (certificates.isEmpty() && serverName == null),
        name,
        "tls = off contradicts its certificates or tls-server-name");
    try {
      RootedEndpoints.split(endpoints);
    } catch (IllegalArgumentException wrong) {
      throw new UnusableCredentials(name + ": " + wrong.getMessage());
    }
  }

  /**
   * Reads the file again, and refuses a change of the setting tls. A session cannot turn TLS on or
   * off, and a password that is meant for TLS must not be sent without it.
   */
  Profile readAgain() {
    Profile current = new Profile(file);
    demand(
        current.hasTls == hasTls,
        name,
        "the setting tls has changed, which needs a restart of the program");
    return current;
  }

  /** Returns null for plaintext. The contents of the PEM blocks are not checked. */
  Tls tls() {
    PemText ca = text(certificates.subList(keys.size(), certificates.size()));
    PemText chain = keys.isEmpty() ? null : text(certificates);
    return hasTls ? new Tls(null, ca, chain, text(keys), serverName) : null;
  }

  private PemText text(List<String> blocks) {
    return blocks.isEmpty() ? null : PemText.partOf(name, String.join("", blocks));
  }

  private void readLines(byte[] bytes) {
    demand(bytes.length <= BYTES_MAX, name, "it is larger than 1 MiB");
    String text = CredentialFiles.decode(name, bytes);
    List<String> lines = text.lines().map(CredentialFiles::trimBlanks).toList();
    for (int at = 0; at < lines.size(); at++) {
      String line = lines.get(at);
      String where = name + ": line " + (at + 1);
      if (line.startsWith("-----BEGIN ")) {
        at += readBlock(where, lines.subList(at, lines.size()));
      } else if (!line.isEmpty() && !line.startsWith("#")) {
        readSetting(where, line);
      }
    }
  }

  /** Reads the block with which the lines begin, and returns the index of its last line. */
  private int readBlock(String where, List<String> lines) {
    int last = 0;
    while (!lines.get(last).startsWith("-----END ")) {
      last++;
      boolean goesOn = last < lines.size() && !lines.get(last).startsWith("-----BEGIN ");
      demand(goesOn, where, "the PEM block has no END line");
    }
    String first = lines.get(0);
    demand(
        first.endsWith("-----") && lines.get(last).equals(first.replaceFirst("BEGIN", "END")),
        where,
        "the BEGIN or END line of the PEM block is damaged");
    String block = String.join("\n", lines.subList(0, last + 1)) + "\n";
    if (first.endsWith(" CERTIFICATE-----")) {
      certificates.add(block);
    } else if (first.endsWith(" PRIVATE KEY-----")) {
      keys.add(block);
    }
    return last;
  }

  private void readSetting(String where, String line) {
    int equals = line.indexOf('=');
    String setting = CredentialFiles.trimBlanks(line.substring(0, Math.max(equals, 0)));
    String value = CredentialFiles.trimBlanks(line.substring(equals + 1));
    demand(settings.add(setting) || setting.equals("auth"), where, setting + " is set twice");
    switch (setting) {
      case "endpoints" -> {
        for (String item : value.split(",", -1)) {
          endpoints.add(CredentialFiles.trimBlanks(item));
        }
        endpoints.removeIf(String::isEmpty);
        demand(
            !endpoints.isEmpty() && endpoints.stream().allMatch(Profile::isEndpoint),
            where,
            "expected endpoints like a:7400,b:7400 or a:7400,b:7400/app");
      }
      case "auth" -> {
        CredentialFiles.checkIdentity(where, value);
        identities.add(value);
      }
      case "tls" -> {
        hasTls = value.equals("on");
        demand(hasTls || value.equals("off"), where, "tls must be on or off");
      }
      case "tls-server-name" -> {
        serverName = value;
        demand(
            SERVER_NAME.matcher(value).matches(),
            where,
            "tls-server-name must be a host name, without quotes");
      }
      default ->
          throw new UnusableCredentials(
              where
                  + ": expected NAME = VALUE with endpoints, auth, tls or tls-server-name,"
                  + " or a PEM block");
    }
  }

  private static boolean isEndpoint(String item) {
    Matcher found = ENDPOINT.matcher(item);
    int port = found.matches() ? Integer.parseInt(found.group(1)) : 0;
    return port > 0 && port < 65536;
  }

  private static void demand(boolean condition, String where, String otherwise) {
    if (!condition) {
      throw new UnusableCredentials(where + ": " + otherwise);
    }
  }
}
