package pando.client;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static pando.client.World.PATIENCE;
import static pando.client.World.eventually;
import static pando.client.World.ms;
import static pando.client.World.options;
import static pando.client.World.pass;
import static pando.client.World.result;
import static pando.client.World.until;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import pando.v1.LockResponse;
import pando.v1.WalkRequest;

/**
 * Calls behind a proxy that loses its route, or leaves some calls hanging while heartbeats pass.
 */
class ProxyTest {
  @RegisterExtension final World world = new World();

  /** Can make the newest WatchMany receive nothing more. */
  private static final class Deafener implements ClientInterceptor {
    volatile AtomicBoolean newestIsDeaf;

    @Override
    public <Q, A> ClientCall<Q, A> interceptCall(
        MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
      var deaf = new AtomicBoolean();
      if (method.getFullMethodName().endsWith("/WatchMany")) {
        newestIsDeaf = deaf;
      }
      return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
        @Override
        public void start(Listener<A> listener, Metadata headers) {
          super.start(
              new SimpleForwardingClientCallListener<>(listener) {
                @Override
                public void onMessage(A message) {
                  if (!deaf.get()) {
                    super.onMessage(message);
                  }
                }
              },
              headers);
        }
      };
    }
  }

  private String fickle(String rpc) {
    return world.ensemble.other("fickle " + rpc);
  }

  private void faults(String name, String... proxies) {
    List.of(proxies).forEach(proxy -> world.ensemble.fault(name, proxy));
  }

  /** Starts to wait for the lock at the root, and returns once it is in the queue. */
  private CompletableFuture<HeldLock> enqueue(Session session) {
    int places = world.names(session).size();
    var waiting = session.async().lock(world.root, LockOptions.exclusive());
    eventually(() -> world.names(session).size() == places + 1);
    return waiting;
  }

  private static String next(LeaderWatch leaders) throws InterruptedException {
    return leaders.poll(PATIENCE).orElseThrow().getData().toStringUtf8();
  }

  @Test
  void silentPipeline() {
    String proxy = fickle("Pipeline");
    Tree hasty = world.connect(proxy).within(ms(1000));
    faults("mute", proxy);
    faults("reroute", proxy);
    // Each caller gives up long before the limit on silence is reached.
    eventually(() -> hasty.async().sync().handle((synced, thrown) -> thrown == null).join());

    proxy = fickle("Pipeline");
    Tree patient = world.connect(proxy).within(PATIENCE);
    faults("mute", proxy);
    faults("reroute", proxy);
    assertEquals(1, patient.set(world.root, "").getStat().getVersion());
  }

  @Test
  void silentCalls() throws InterruptedException {
    String[] proxies = {fickle("Lock"), fickle("Observe"), fickle("Walk")};
    String election = world.root + "-election";
    Session other = world.connect();
    Leadership ann = other.campaign(election, "ann");
    LeaderWatch steady = other.observe(election);
    LeaderWatch leaders = world.connect(proxies[1]).observe(election);
    assertEquals("ann", next(steady));
    assertEquals("ann", next(leaders));
    HeldLock held = other.lock(world.root);
    var first = enqueue(world.connect(proxies[0]));
    var later = enqueue(other);
    AsyncTree walker = world.connect(proxies[2]).within(PATIENCE).async();

    faults("silence", proxies);
    var walked = walker.walk(WalkRequest.newBuilder().setPath(world.root).build());
    held.release();
    ann.proclaim("ann again");
    assertEquals("ann again", next(steady));
    pass(ms(1000)); // The walk has usually begun by then.
    faults("reroute", proxies);
    result(walked);
    assertEquals("ann again", next(leaders));
    HeldLock lock = result(first);
    assertFalse(later.isDone());
    lock.release();
    result(later);
    // The stream that was healthy has been opened anew, too, and has not repeated its leader.
    ann.proclaim("ann at last");
    assertEquals("ann at last", next(steady));
  }

  @Test
  void silentWatchStream() throws InterruptedException {
    String proxy = world.ensemble.other("balancer fragile");
    var deafener = new Deafener();
    Session session =
        world.connect(options(List.of(proxy)).sessionTimeout(PATIENCE).interceptors(deafener));
    Session other = world.connect();
    var events = session.events();
    Watch watch = session.watch(Watch.node(world.root));
    faults("silence", proxy);
    for (int version = 1; version <= 3; version++) {
      if (version == 3) {
        deafener.newestIsDeaf.set(true);
      }
      other.set(world.root, "");
      // That is less than the limit of 30 s would be if it stayed doubled.
      assertEquals(version, watch.poll(Duration.ofSeconds(58)).getStat().getVersion());
    }
    assertEquals(1, events.size()); // It has never reconnected.
  }

  @Test
  void waiterKeepsPosition() throws InterruptedException {
    String front = world.ensemble.front(1);
    Session session = world.connect(options(List.of(front)).sessionTimeout(PATIENCE));
    Session other = world.connect();
    HeldLock held = other.lock(world.root);
    var first = enqueue(session);
    var later = enqueue(other);
    Watch places = other.watch(Watch.children(world.root));
    var events = session.events();
    faults("cut", front);
    until(SessionEvent.RECONNECTED, events, PATIENCE);
    pass(ms(1000)); // A server that gives the place up has usually done so by then.
    held.release();
    assertEquals(held.ownershipPath(), places.poll(PATIENCE).getPath());
    result(first).release();
    result(later);
  }

  /** Each object must notice long before the limit of the stream's silence, which is 30 s. */
  @Test
  void watchWithoutRoute() {
    for (boolean isSilent : List.of(false, true)) {
      String proxy = fickle("WatchMany");
      String top = world.root + "/" + isSilent;
      Session other = world.connect();
      Session session = world.connect(options(List.of(proxy)).sessionTimeout(ms(20_000)));
      HeldLock kept = session.lock(top + "/kept");
      HeldLock deleted = session.lock(top + "/deleted");
      HeldLock hidden = session.lock(top + "/hidden");
      Leadership replaced = session.campaign(top + "/replaced", "");
      Registration registration = session.register(top + "/ann", "");
      Watch watch = session.watch(Watch.node(top));
      session.setAcl(kept.ownershipPath(), "world:anyone:w");
      session.setAcl(hidden.ownershipPath(), "world:anyone:w");
      TreeCache cache = session.cache(top);
      eventually(() -> !cache.isStale() && !watch.isStale());

      if (isSilent) {
        faults("silence", proxy);
      } else {
        faults("unroute", proxy);
        faults("cut", proxy);
      }
      // The answers to these calls wait for events. The checks of the places must pass them.
      for (int i = 0; i < 10; i++) {
        session.async().put(top, new byte[0]);
      }
      other
          .transaction()
          .delete(deleted.ownershipPath())
          .delete(hidden.ownershipPath())
          .delete(registration.path())
          .delete(replaced.ownershipPath())
          .create(replaced.ownershipPath(), "")
          .commit();
      for (HeldLock lock : List.of(deleted, hidden, replaced)) {
        assertInstanceOf(PandoException.NoNode.class, lock.lost().orTimeout(20, SECONDS).join());
      }
      eventually(() -> !registration.isRegistered() && cache.isStale() && watch.isStale());
      eventually(() -> other.exists(registration.path()));

      faults("reroute", proxy);
      faults("cut", proxy);
      eventually(() -> registration.isRegistered() && !cache.isStale() && !watch.isStale());
      assertTrue(kept.isHeld());
    }
  }

  @Test
  void anIdleHolderNoticesASilentWatch() {
    String proxy = fickle("WatchMany");
    HeldLock lock = world.connect(proxy).lock(world.root);
    faults("silence", proxy);
    world.connect().delete(lock.ownershipPath());
    assertInstanceOf(PandoException.NoNode.class, lock.lost().orTimeout(20, SECONDS).join());
  }

  @Test
  void observerWithoutRoute() throws InterruptedException {
    String proxy = fickle("Observe");
    Leadership ann = world.connect().campaign(world.root, "ann");
    LeaderWatch leaders = world.connect(proxy).observe(world.root);
    assertEquals("ann", next(leaders));
    assertFalse(leaders.isStale());
    faults("unroute", proxy);
    faults("cut", proxy);
    ann.proclaim("ann again");
    eventually(leaders::isStale);
    faults("reroute", proxy);
    assertEquals("ann again", next(leaders));
    eventually(() -> !leaders.isStale());
  }

  @Test
  void releaseRepeated() {
    String proxy = fickle("Unlock");
    String election = world.root + "-election";
    Session other = world.connect();
    Session session = world.connect(options(List.of(proxy)).operationTimeout(ms(3000)));
    HeldLock lock = session.lock(world.root);
    Leadership leadership = session.campaign(election, "");
    var waiting = session.async().lock(world.root, LockOptions.exclusive());
    eventually(() -> world.names(other).size() == 2);
    faults("unroute", proxy);
    waiting.cancel(false);
    leadership.releaseAsync();
    assertThrows(PandoException.TimedOut.class, lock::release);
    assertThrows(PandoException.TimedOut.class, () -> session.within(ms(300)).leader(election));
    var unknown =
        assertThrows(
            PandoException.class, () -> World.unlock(session, LockResponse.getDefaultInstance()));
    assertEquals("UNIMPLEMENTED", unknown.reason()); // The generic call passes it on.
    faults("reroute", proxy);
    other.campaign(election, "", PATIENCE);
    eventually(() -> world.names(other).isEmpty());
    lock.release();

    proxy = fickle("Unlock");
    HeldLock unheard =
        world.connect(options(List.of(proxy)).operationTimeout(ms(1000))).lock(world.root);
    faults("silence", proxy);
    assertThrows(PandoException.TimedOut.class, unheard::release);
    faults("reroute", proxy);
    assertTrue(other.lock(world.root, LockOptions.exclusive().timeout(PATIENCE)).isHeld());
  }

  @Test
  void theFirstWatchOutlastsALostRoute() throws InterruptedException {
    String proxy = fickle("Unlock");
    Session session = world.connect(options(List.of(proxy)).sessionTimeout(PATIENCE));
    var events = session.events();
    faults("unroute", proxy);
    var cache = session.within(PATIENCE).async().cache(world.root);
    until(SessionEvent.SUSPENDED, events, PATIENCE);
    faults("reroute", proxy);
    assertTrue(result(cache).get(world.root).isPresent());
  }
}
