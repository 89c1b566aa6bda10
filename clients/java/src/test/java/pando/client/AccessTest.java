package pando.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static pando.client.World.PATIENCE;
import static pando.client.World.eventually;
import static pando.client.World.ms;
import static pando.client.World.options;
import static pando.client.World.result;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Clients that are shut out of a namespace, and let in again. */
@Timeout(180)
class AccessTest {
  private static final Class<PandoException.PermissionDenied> DENIED =
      PandoException.PermissionDenied.class;

  @RegisterExtension final World world = new World();
  @RegisterExtension final Warnings warnings = new Warnings();
  private String shop;

  @BeforeEach
  void makeNamespace() {
    shop = world.root + "/shop";
    world.ensemble.fault("enclose", shop);
    access("grant", "ann");
    access("grant", "bob");
  }

  private void access(String command, String user) {
    world.ensemble.fault(command, shop + " " + user + ":secret");
  }

  private Session connect(String user, List<String> endpoints) {
    Session session = world.connect(options(endpoints).identities("digest:" + user + ":secret"));
    session.sync();
    return session;
  }

  private static void awaitDenial(Supplier<Optional<PandoException>> problem) {
    eventually(() -> problem.get().filter(PandoException::isDenial).isPresent());
  }

  private static CompletableFuture<Leadership> nextTerm(Leaderships terms) {
    return CompletableFuture.supplyAsync(terms.iterator()::next, Callbacks.THREADS);
  }

  @Test
  void accessRevoked() throws Exception {
    String front = world.ensemble.front(1);
    Session ann = connect("ann", List.of(front));
    Session bob = connect("bob", world.ensemble.endpoints());
    String election = shop + "/boss";
    Leaderships terms = ann.leaderships(election, "ann");
    Leadership term = terms.iterator().next();
    Registration registration = ann.register(shop + "/web/ann", "");
    Discovery discovery = ann.discover(shop + "/web");
    LeaderWatch leaders = ann.observe(election);
    assertEquals("ann", leaders.take().orElseThrow().getData().toStringUtf8());
    var rival = bob.async().campaign(election, new byte[] {'b', 'o', 'b'});
    List<Supplier<Optional<PandoException>>> problems =
        List.of(terms::problem, registration::problem, discovery::problem, leaders::problem);

    access("revoke", "ann");
    assertInstanceOf(DENIED, result(term.lost()));
    Leadership bobs = result(rival);
    var again = nextTerm(terms);
    problems.forEach(AccessTest::awaitDenial);
    eventually(() -> !bob.exists(registration.path()));
    assertTrue(discovery.isStale());
    assertFalse(registration.isRegistered());
    assertThrows(DENIED, () -> ann.register(shop + "/web/other", ""));
    assertThrows(DENIED, () -> ann.discover(shop));
    assertThrows(DENIED, () -> ann.observe(election));
    assertThrows(DENIED, () -> ann.leaderships(election, "").iterator().next());
    world.ensemble.fault("calm", front);
    bob.register(shop + "/web/bob", "");
    world.ensemble.expire(ann);
    world.ensemble.fault("calm", front);
    assertEquals(SessionEvent.LOST, ann.state());

    access("grant", "ann");
    eventually(() -> problems.stream().allMatch(problem -> problem.get().isEmpty()));
    eventually(() -> discovery.members().keySet().equals(Set.of("ann", "bob")));
    assertTrue(registration.isRegistered() && !discovery.isStale());
    assertEquals("bob", leaders.poll(PATIENCE).orElseThrow().getData().toStringUtf8());
    bobs.resign();
    assertTrue(result(again).isHeld());
    for (String object : List.of("candidate", "registration", "cache", "observer")) {
      assertEquals(1, warnings.count("the " + object + " of " + shop, "is denied"), object);
    }
  }

  @Test
  void aCandidateThatHasNeverLedWaitsForAccess() {
    Session bob = connect("bob", world.ensemble.endpoints());
    Leadership bobs = bob.campaign(shop + "/boss", "bob");
    Leaderships terms = connect("ann", world.ensemble.endpoints()).leaderships(shop + "/boss", "");
    Watch queue = bob.watch(Watch.children(shop + "/boss"));
    var term = nextTerm(terms);
    // The campaign that tries once joins the queue and leaves it, and then the next one joins.
    eventually(() -> queue.size() == 3);
    access("revoke", "ann");
    awaitDenial(terms::problem);
    bobs.resign();
    access("grant", "ann");
    assertTrue(result(term).isHeld());
  }

  @Test
  void objectsOutliveASuccessorThatIsRefused() {
    var identity = new AtomicReference<>("digest:ann:secret");
    Session ann =
        world.connect(
            options(world.ensemble.endpoints()).identitiesCallback(() -> List.of(identity.get())));
    ann.sync();
    Registration registration = ann.register(shop + "/ann", "");
    TreeCache cache = ann.cache(shop);
    identity.set("nonsense");
    world.ensemble.expire(ann);
    awaitDenial(registration::problem);
    awaitDenial(cache::problem);
    World.pass(ms(2500));
    assertEquals(1, warnings.count("no new session can be opened"));
    identity.set("digest:ann:secret");
    eventually(() -> registration.isRegistered() && !cache.isStale());
  }

  @Test
  void aRegistrationWhosePasswordIsNotRenewedRemovesItsNode() {
    Session bob = connect("bob", world.ensemble.endpoints());
    Session ann =
        world.connect(
            options(world.ensemble.endpoints())
                .identitiesCallback(() -> List.of("digest:ann:secret")));
    ann.sync();
    String path = ann.register(shop + "/ann", "").path();
    assertTrue(bob.linearizable().exists(path));
    access("revoke", "ann");
    eventually(() -> !bob.exists(path));
  }

  @Test
  void closingARegistrationRemovesANodeThatItMayNotRead() {
    Session session = world.connect();
    Registration registration = session.register(world.root + "/ann", "");
    session.setAcl(registration.path(), "world:anyone:w");
    registration.close();
    assertEquals(List.of("shop"), world.names(session));
  }
}
