package pando.client;

import com.google.gson.Gson;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/** Starts tests/conformance/ensemble.py, and sends it commands. */
final class Ensemble implements AutoCloseable {
  private record Answer(
      String error,
      List<String> endpoints,
      String endpoint,
      int id,
      List<Integer> counts,
      Profiles profiles) {}

  /** The table of tests/conformance/profiles.py. */
  record Profiles(
      List<ProfileCase> usable,
      List<ProfileCase> unusable,
      List<String> secrets,
      List<String> distrusting,
      String renewable) {}

  record ProfileCase(String path, String node, List<String> says) {}

  /** A server that requires client certificates, and PEM texts to connect with. */
  record TlsServer(String endpoint, String ca, String certificate, String key, String other_ca) {}

  /** A server that requires client certificates, and the files to connect with. */
  record Renewable(String endpoint, String ca_file, String certificate_file, String key_file) {
    Path certificate() {
      return Path.of(certificate_file);
    }

    Path key() {
      return Path.of(key_file);
    }

    Tls files() {
      return Tls.fromFiles(Path.of(ca_file), certificate(), key());
    }

    Tls texts() throws IOException {
      return Tls.trusting(Files.readAllBytes(Path.of(ca_file)))
          .showing(Files.readAllBytes(certificate()), Files.readAllBytes(key()));
    }
  }

  /** A client's PEM texts, and a word of the error if they cannot be used. */
  record KeyForm(String name, String ca, String certificate, String key, String says) {}

  record KeyForms(String endpoint, List<KeyForm> usable, List<KeyForm> unusable) {}

  /** A single server that keeps few changes: a front for it, and its own endpoint. */
  record Forgetful(String endpoint, String direct) {}

  record OpenWatches(int streams, int targets) {}

  private final Process process;
  private final PrintStream in;
  private final BufferedReader out;
  private final Set<Integer> down = new HashSet<>();
  private final List<String> endpoints;

  Ensemble() {
    try {
      process =
          new ProcessBuilder("python3", "../../tests/conformance/ensemble.py")
              .redirectError(ProcessBuilder.Redirect.INHERIT)
              .start();
    } catch (IOException notStarted) {
      throw new UncheckedIOException(notStarted);
    }
    in = new PrintStream(process.getOutputStream(), true, StandardCharsets.UTF_8);
    out = process.inputReader();
    endpoints = answer().endpoints();
  }

  @Override
  public void close() {
    in.close();
    process.onExit().join();
  }

  /** Restarts servers until all three run. */
  void heal() {
    List.copyOf(down).forEach(this::start);
  }

  List<String> endpoints() {
    return endpoints;
  }

  int leader() {
    return ask("leader").id();
  }

  int follower() {
    return leader() % 3 + 1;
  }

  void kill(int server) {
    down.add(server);
    ask("kill " + server);
  }

  /** Returns all endpoints except that of {@code server}. */
  List<String> rest(int server) {
    List<String> rest = new ArrayList<>(endpoints);
    rest.remove(server - 1);
    return rest;
  }

  /** Returns all endpoints, that of {@code server} first. */
  List<String> first(int server) {
    return before(endpoints.get(server - 1), rest(server));
  }

  static List<String> before(String endpoint, List<String> rest) {
    List<String> all = new ArrayList<>(rest);
    all.add(0, endpoint);
    return all;
  }

  String front(int server) {
    return ask("front " + server).endpoint();
  }

  /** Sends a command for a front, such as {@code mute}, {@code silence} or {@code cut}. */
  void fault(String name, String front) {
    ask(name + " " + front);
  }

  /**
   * Returns an endpoint outside the ensemble: {@code silent}, {@code nobody}, {@code stranger} or
   * {@code http}.
   */
  String other(String kind) {
    return ask(kind).endpoint();
  }

  void roll() {
    ask("roll");
  }

  void expire(Session session) {
    ask("expire " + session.id());
  }

  /** Returns how many sessions of this name each server has. */
  List<Integer> attached(String name) {
    return ask("attached " + name).counts();
  }

  TlsServer tls(String name) {
    in.println("tls " + name);
    return new Gson().fromJson(line(), TlsServer.class);
  }

  Renewable renewable() {
    in.println("renewable");
    return new Gson().fromJson(line(), Renewable.class);
  }

  Forgetful forgetful() {
    in.println("forgetful");
    return new Gson().fromJson(line(), Forgetful.class);
  }

  OpenWatches watches(int server) {
    in.println("watches " + server);
    return new Gson().fromJson(line(), OpenWatches.class);
  }

  Profiles profiles() {
    return ask("profiles").profiles();
  }

  KeyForms keys() {
    in.println("keys");
    return new Gson().fromJson(line(), KeyForms.class);
  }

  private void start(int server) {
    ask("start " + server);
    down.remove(server);
  }

  private Answer ask(String command) {
    in.println(command);
    return answer();
  }

  private Answer answer() {
    Answer answer = new Gson().fromJson(line(), Answer.class);
    if (answer.error() != null) {
      throw new AssertionError(answer.error());
    }
    return answer;
  }

  private String line() {
    try {
      return Objects.requireNonNull(out.readLine(), "the ensemble ended");
    } catch (IOException unreadable) {
      throw new UncheckedIOException(unreadable);
    }
  }
}
