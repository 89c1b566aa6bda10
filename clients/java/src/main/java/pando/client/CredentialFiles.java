package pando.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/** Reads files of credentials. All methods throw {@link UnusableCredentials}. */
final class CredentialFiles {
  // A bundle of all public CAs has a twentieth of this size.
  private static final int BYTES_MAX = 4 << 20;
  // The blanks include byte order marks, and the spaces of text that was copied from a web page.
  private static final String BLANKS = "[\\s\\u00a0\\u200b\\u202f\\u3000\\ufeff]+";
  private static final Pattern BLANKS_AROUND = Pattern.compile("^" + BLANKS + "|" + BLANKS + "\\z");
  private static final Pattern SCHEME = Pattern.compile("[A-Za-z0-9._-]+:");
  private static final Pattern CONTROL = Pattern.compile("\\p{Cntrl}");

  private CredentialFiles() {}

  /** Returns the bytes of a file, which errors call {@code name}. */
  static byte[] read(String name, Path file) {
    try (InputStream in = Files.newInputStream(file)) {
      byte[] bytes = in.readNBytes(BYTES_MAX + 1);
      if (bytes.length > BYTES_MAX) {
        throw new UnusableCredentials(name + ": it has more than " + BYTES_MAX + " bytes");
      }
      return bytes;
    } catch (NoSuchFileException missing) {
      throw new UnusableCredentials(name + ": there is no such file");
    } catch (IOException unreadable) {
      throw new UnusableCredentials(name + ": it cannot be read: " + unreadable);
    }
  }

  /** Returns the text of a file. A byte order mark stays, and counts as a blank. */
  static String decode(String name, byte[] bytes) {
    String problem = name + ": the file must be UTF-8; save it as UTF-8";
    String text;
    try {
      text = UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
    } catch (CharacterCodingException _) {
      throw new UnusableCredentials(problem);
    }
    // UTF-16 without a byte order mark is valid UTF-8, in which every other byte is null.
    if (text.indexOf(0) >= 0) {
      throw new UnusableCredentials(problem);
    }
    return text;
  }

  /** Returns the identities of a file in the format of the command line's {@code --auth-file}. */
  static List<String> identities(Path file) {
    String name = "identities file " + file;
    List<String> lines = decode(name, read(name, file)).lines().toList();
    List<String> identities = new ArrayList<>();
    for (int i = 0; i < lines.size(); i++) {
      String line = trimBlanks(lines.get(i));
      if (!line.isEmpty() && !line.startsWith("#")) {
        checkIdentity(name + ": line " + (i + 1), line);
        identities.add(line);
      }
    }
    if (identities.isEmpty()) {
      throw new UnusableCredentials(
          name + ": there is no credential in it; write one per line, like digest:user:password");
    }
    return List.copyOf(identities);
  }

  static String trimBlanks(String text) {
    return BLANKS_AROUND.matcher(text).replaceAll("");
  }

  static void checkIdentity(String where, String identity) {
    if (!SCHEME.matcher(identity).lookingAt()) {
      throw new UnusableCredentials(
          where
              + ": a credential has the form SCHEME:CREDENTIAL, without quotes,"
              + " like digest:user:password");
    }
    if (CONTROL.matcher(identity).find()) {
      throw new UnusableCredentials(
          where + ": a credential must be UTF-8 without control characters");
    }
  }
}
