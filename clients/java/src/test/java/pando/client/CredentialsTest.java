package pando.client;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static pando.client.World.PATIENCE;
import static pando.client.World.eventually;
import static pando.client.World.fails;
import static pando.client.World.ms;
import static pando.client.World.options;
import static pando.client.World.pass;
import static pando.client.World.result;
import static pando.client.World.until;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** Certificates and passwords that change while a program runs. */
@Timeout(180)
class CredentialsTest {
  private static final String EXPIRED = "the client certificate has expired on 20";

  @RegisterExtension final World world = new World();
  @RegisterExtension final Warnings warnings = new Warnings();
  @TempDir Path folder;

  private static Options.Builder at(Ensemble.Renewable server, Tls tls) {
    return options(List.of(server.endpoint())).tls(tls);
  }

  private Options.Builder anywhere() {
    return options(world.ensemble.endpoints());
  }

  /** Returns a new namespace that these users may write to. */
  private String namespace(String... users) {
    String path = world.root + "/shop";
    world.ensemble.fault("enclose", path);
    List.of(users).forEach(user -> world.ensemble.fault("grant", path + " " + user));
    return path;
  }

  /** Points a symbolic link to a new file, as Kubernetes does. */
  private Path swap(String text) throws IOException {
    Path target = Files.writeString(Files.createTempFile(folder, "version", ""), text);
    Path link = Files.createSymbolicLink(folder.resolve("new"), target);
    return Files.move(link, folder.resolve("identities"), ATOMIC_MOVE);
  }

  private static boolean mayRead(Session session, String path) {
    try {
      return session.linearizable().exists(path);
    } catch (PandoException.PermissionDenied denied) {
      return false;
    }
  }

  private String refusal(Class<? extends PandoException> kind, Options.Builder options, String says)
      throws Throwable {
    // A failure that waits for the connect timeout is Unavailable.
    // The first handshake of a JVM on a busy machine takes seconds.
    Duration wait = ms(says.equals(EXPIRED) ? 8000 : 3000);
    options.connectTimeout(kind == PandoException.Invalid.class ? PATIENCE : wait);
    String message = fails(0, 10_000, kind, () -> world.connect(options)).getMessage();
    assertTrue(message.contains(says), message);
    return message;
  }

  @Test
  void certificateRenewed() throws Exception {
    Ensemble.Renewable server = world.ensemble.renewable();
    world.ensemble.fault("renew", server.endpoint() + " 12");
    Instant expiry = server.files().current().security().certificate().getNotAfter().toInstant();
    var sessions =
        List.of(server.files(), Tls.fromCallback(server::texts)).stream()
            .map(tls -> world.connect(at(server, tls).sessionTimeout(ms(30_000))))
            .toList();
    var events = sessions.stream().map(Session::events).toList();
    byte[] oldKey = Files.readAllBytes(server.key());
    world.ensemble.fault("renew", server.endpoint() + " 3600");
    byte[] newKey = Files.readAllBytes(server.key());
    Files.write(server.key(), oldKey);
    eventually(() -> Instant.now().isAfter(expiry.plusSeconds(1)));
    world.ensemble.fault("restart", server.endpoint());
    warnings.await("cannot renew", server.key() + ": it is not the key of the certificate");
    Files.write(server.key(), newKey);
    for (var feed : events) {
      until(SessionEvent.RECONNECTED, feed, PATIENCE);
    }
    sessions.forEach(Session::sync);
  }

  @Test
  void aRegistrationComesBackWithARenewedCertificate() throws Exception {
    Ensemble.Renewable server = world.ensemble.renewable();
    Session session = world.connect(at(server, server.files()).sessionTimeout(ms(4000)));
    Registration registration = session.register("/web/a", "");
    world.ensemble.fault("renew", server.endpoint() + " -1");
    world.ensemble.fault("restart", server.endpoint());
    warnings.await("is LOST", EXPIRED);
    assertFalse(registration.isRegistered());
    world.ensemble.fault("renew", server.endpoint() + " 3600");
    eventually(registration::isRegistered);
  }

  @Test
  void passwordRenewed() throws Exception {
    String shop = namespace("ann:old", "ann:new");
    Path file = swap("digest:ann:old\n");
    var password = new AtomicReference<>("digest:ann:old");
    var sessions =
        List.of(
            world.connect(anywhere().identitiesFile(file)),
            world.connect(anywhere().identitiesCallback(() -> List.of(password.get()))));
    var events = sessions.stream().map(Session::events).toList();
    sessions.forEach(session -> eventually(() -> mayRead(session, shop)));
    TreeCache cache = sessions.get(0).cache(shop);
    Registration registration = sessions.get(0).register(shop + "/ann", "");
    long created = cache.get(registration.path()).orElseThrow().createRevision();
    // With the open ACL, so that both passwords may use the lock.
    HeldLock held =
        sessions.get(0).lock(sessions.get(0).create(world.root + "/lock", "").getPath());
    var waiting = sessions.get(1).async().lock(world.root + "/lock", LockOptions.exclusive());
    eventually(() -> sessions.get(1).children(world.root + "/lock").size() == 2);

    pass(ms(1000)); // A session asks for its identities at most once a second.
    swap("digest:ann:new\n");
    password.set("digest:ann:new");
    world.ensemble.fault("revoke", shop + " ann:old");
    eventually(() -> mayRead(sessions.get(1), shop));
    sessions.get(1).create(shop + "/after", "");
    eventually(() -> cache.get(shop + "/after").isPresent());
    eventually(() -> registration.isRegistered() && !cache.isStale());
    assertEquals(created, sessions.get(0).get(registration.path()).getStat().getCreateRevision());
    assertTrue(held.isHeld());
    assertFalse(waiting.isDone());
    held.release();
    assertTrue(result(waiting).isHeld());
    for (var feed : events) {
      assertEquals(SessionEvent.CONNECTED, feed.take());
      assertEquals(0, feed.size());
    }
  }

  @Test
  void aRegistrationReplacesANodeWhoseAclNamesTheOldPassword() throws Exception {
    String shop = namespace("ann:old", "ann:new");
    Session session =
        world.connect(anywhere().identitiesFile(swap("digest:ann:old")).defaultAcl("auth::cdrwa"));
    session.sync();
    Registration registration = session.register(shop + "/ann", "");
    pass(ms(1000)); // A session asks for its identities at most once a second.
    swap("digest:ann:new");
    world.ensemble.fault("revoke", shop + " ann:old");
    Session other = world.connect(anywhere().identities("digest:ann:new"));
    eventually(() -> registration.isRegistered() && mayRead(other, registration.path()));
    registration.setData("new");
  }

  @Test
  void aRegistrationKeepsItsNodeDuringASlowRenewal() {
    String shop = namespace("ann:old", "ann:new", "bob:secret");
    var password = new AtomicReference<>(CompletableFuture.completedFuture("digest:ann:old"));
    Session session =
        world.connect(
            anywhere()
                .connectTimeout(PATIENCE)
                .identitiesCallback(() -> List.of(password.get().join())));
    Tree other = world.connect(anywhere().identities("digest:bob:secret")).linearizable();
    session.sync();
    Registration registration = session.register(shop + "/ann", "");
    long created = other.get(registration.path()).getStat().getCreateRevision();
    password.set(new CompletableFuture<>());
    world.ensemble.fault("revoke", shop + " ann:old");
    eventually(() -> registration.problem().isPresent());
    pass(ms(3000)); // The registration is denied again each second.
    password.get().complete("digest:ann:new");
    eventually(registration::isRegistered);
    assertEquals(created, other.get(registration.path()).getStat().getCreateRevision());

    // The node goes if a renewal does not help.
    world.ensemble.fault("revoke", shop + " ann:new");
    eventually(() -> !other.exists(registration.path()));
  }

  @Test
  void identitiesAreAskedForOnlyAfterADenialAndOnceASecond() {
    String shop = namespace();
    var calls = new AtomicInteger();
    Session session =
        world.connect(
            anywhere()
                .attemptTimeout(PATIENCE)
                .identitiesCallback(() -> List.of("digest:ann:" + calls.incrementAndGet())));
    pass(ms(1500));
    assertEquals(1, calls.get());
    long began = System.nanoTime();
    eventually(() -> !mayRead(session, shop) && calls.get() == 4);
    assertTrue(System.nanoTime() - began >= ms(2000).toNanos());
  }

  @Test
  void aBadRenewalOfThePasswordCostsNothing() throws Exception {
    String shop = namespace("ann:new");
    Session session = world.connect(anywhere().identitiesFile(swap("digest:ann:old")));
    HeldLock lock = session.lock(world.root + "/lock");
    Path file = swap("");
    eventually(() -> !mayRead(session, shop) && warnings.count("cannot renew", file + ": ") > 0);
    swap("nonsense:ann");
    eventually(() -> !mayRead(session, shop) && warnings.count("keeps the old ones") > 0);
    swap("digest:ann:new");
    eventually(() -> mayRead(session, shop));
    assertTrue(lock.isHeld());
    assertEquals(SessionEvent.CONNECTED, session.state());
  }

  @Test
  void aCallbackThatHangsDelaysNoHeartbeatAndIsAskedAgain() {
    String shop = namespace("ann:new");
    var calls = new AtomicInteger();
    Session session =
        world.connect(
            anywhere()
                .sessionTimeout(ms(4000))
                .connectTimeout(ms(5000))
                .attemptTimeout(PATIENCE)
                .identitiesCallback(() -> {
                  if (calls.incrementAndGet() == 2) {
                    new CountDownLatch(1).await();
                  }
                  return List.of(calls.get() == 1 ? "digest:ann:old" : "digest:ann:new");
                }));
    eventually(() -> mayRead(session, shop));
    assertEquals(SessionEvent.CONNECTED, session.state());
  }

  @Test
  void credentialsRefused() throws Throwable {
    var invalid = PandoException.Invalid.class;
    var unavailable = PandoException.Unavailable.class;
    Ensemble.Renewable server = world.ensemble.renewable();
    world.ensemble.fault("renew", server.endpoint() + " -1");
    // A busy machine may need more than one attempt's usual second to load the certificates.
    refusal(unavailable, at(server, server.files()).attemptTimeout(PATIENCE), EXPIRED);
    refusal(unavailable, at(server, server.texts()).attemptTimeout(PATIENCE), EXPIRED);

    Path missing = folder.resolve("missing");
    Path empty = Files.createFile(folder.resolve("empty"));
    for (Path file : List.of(missing, empty, folder)) {
      refusal(invalid, anywhere().identitiesFile(file), file + ": ");
      refusal(invalid, at(server, Tls.fromFiles(file)), file + ": ");
      refusal(invalid, at(server, Tls.fromFiles(null, file, server.key())), file + ": ");
      refusal(invalid, at(server, Tls.fromFiles(null, server.certificate(), file)), file + ": ");
    }
    Path file = swap("digest:bob:x\n\nsecret\n");
    assertFalse(
        refusal(invalid, anywhere().identitiesFile(file), file + ": line 3: ").contains("secret"));

    Tls sealed =
        Tls.fromCallback(() -> {
          throw new IOException("the vault is sealed");
        });
    refusal(unavailable, at(server, sealed), "the vault is sealed");
    var silent = new CountDownLatch(1);
    Options.Builder hanging =
        anywhere()
            .identitiesCallback(() -> {
              silent.await();
              return List.of();
            });
    refusal(unavailable, hanging, "did not give the identities within");
    silent.countDown();
  }

  @Test
  void identitiesFilesAsEditorsSaveThem() throws IOException {
    Path file = folder.resolve("identities");
    String text = "# mine\n\n  digest:ann:grün b#c, \t\ndigest:bob:x";
    for (byte[] saved :
        List.of(
            text.getBytes(UTF_8),
            ("\ufeff" + text.replace("\n", "\r\n") + "\r\n").getBytes(UTF_8))) {
      assertEquals(
          List.of("digest:ann:grün b#c,", "digest:bob:x"),
          CredentialFiles.identities(Files.write(file, saved)));
    }
    for (String line : List.of("\"digest:a:secret\"", "a:secret\u001b")) {
      Files.write(file, ("digest:bob:x\n" + line).getBytes(ISO_8859_1));
      String message =
          assertThrows(UnusableCredentials.class, () -> CredentialFiles.identities(file))
              .getMessage();
      assertTrue(message.contains("line 2: ") && !message.contains("secret"), message);
    }
  }

  @Test
  void filesMustBeUtf8() throws IOException {
    Path file = folder.resolve("saved");
    for (byte[] saved :
        List.of(
            "digest:a:b".getBytes(UTF_16),
            "digest:a:b".getBytes(UTF_16LE),
            "# grün\ndigest:a:b".getBytes(ISO_8859_1))) {
      Files.write(file, saved);
      for (Executable read :
          List.<Executable>of(
              () -> CredentialFiles.identities(file),
              () -> PemText.read("ca", file),
              () -> new Profile(file))) {
        String message = assertThrows(UnusableCredentials.class, read).getMessage();
        assertTrue(message.contains(file + ": the file must be UTF-8"), message);
      }
    }
  }
}
