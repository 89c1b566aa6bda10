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
import static pando.client.World.until;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.function.Executable;

/** The scenarios of locks and elections. */
class LockTest {
  @RegisterExtension final World world = new World();
  @RegisterExtension final Warnings warnings = new Warnings();

  /** Starts to wait for the lock at the root, and returns once it is in the queue. */
  private CompletableFuture<HeldLock> enqueue(Session session, LockOptions options) {
    int places = world.names(session).size();
    var waiting = session.async().lock(world.root, options);
    awaitPlaces(session, places + 1);
    return waiting;
  }

  private void awaitPlaces(Session session, int count) {
    eventually(() -> world.names(session).size() == count);
  }

  private static boolean guarded(Session session, HeldLock lock) {
    try {
      return session.transaction().when(lock.guard()).commit().getComparedTrue();
    } catch (PandoException.CompareFailed released) {
      return false;
    }
  }

  private static String next(LeaderWatch leaders) throws InterruptedException {
    return leaders.poll(PATIENCE).map(leader -> leader.getData().toStringUtf8()).orElse("none");
  }

  @Test
  void waitForTheOwnSessionIsLogged() {
    Session session = world.connect();
    String own = world.root + "/own";
    String foreign = world.root + "/foreign";
    session.lock(foreign).release();
    world.connect().lock(foreign);
    // This wait begins first, so a warning of it would also come first.
    session.async().lock(foreign, LockOptions.exclusive());
    HeldLock held = session.lock(own);
    var waiting = session.async().lock(own, LockOptions.exclusive());
    warnings.await("waits for " + own + ", which the same session holds");
    assertEquals(1, warnings.count("which the same session holds"));
    held.release();
    assertTrue(result(waiting).isHeld());
  }

  @Test
  void secondBlockOfOneLockIsReported() {
    HeldLock lock = world.connect().lock(world.root);
    for (int block = 0; block < 2; block++) {
      try (lock) {
        assertEquals(block == 0, lock.isHeld());
      }
    }
    warnings.await(world.root, "was closed again");
  }

  @Test
  void aPlaceDeletedRightAfterItsGrantQueuesAgain() {
    Session holder = world.connect();
    HeldLock held = holder.lock(world.root);
    Session waiter = world.connect();
    var waiting = enqueue(waiter, LockOptions.exclusive());
    World.whileStopped(
        waiter.lock(world.root + "-other"),
        () -> {
          held.release();
          World.pass(ms(200)); // for the server to send the grant
          holder.delete(world.root + "/" + world.names(holder).get(0));
        });
    assertTrue(guarded(holder, result(waiting)));
  }

  @Test
  void nothingIsHeldAfterAPause() {
    Session session = world.connect(options(world.ensemble.endpoints()).sessionTimeout(ms(4000)));
    HeldLock lock = session.lock(world.root + "/lock");
    Registration registration = session.register(world.root + "/ann", "");
    assertTrue(lock.isHeld() && registration.isRegistered());
    World.whileStopped(
        lock,
        () -> {
          World.pass(session.timeout());
          assertEquals(List.of(false, false), List.of(lock.isHeld(), registration.isRegistered()));
        });
    assertInstanceOf(PandoException.SessionLost.class, result(lock.lost()));
  }

  @Test
  void lockExcludes() {
    Session one = world.connect();
    Session two = world.connect();
    var inside = new AtomicInteger();
    var token = new AtomicLong();
    List<CompletableFuture<Void>> holders = new ArrayList<>();
    for (Session session : List.of(one, one, two, two)) {
      Runnable holder =
          () -> {
            for (int round = 0; round < 10; round++) {
              try (HeldLock lock = session.lock(world.root)) {
                assertEquals(1, inside.incrementAndGet());
                assertTrue(token.getAndSet(lock.fencingToken()) < lock.fencingToken());
                session.sync();
                inside.decrementAndGet();
              }
            }
          };
      holders.add(CompletableFuture.runAsync(holder, Callbacks.THREADS));
    }
    holders.forEach(World::result);
    HeldLock lock = one.lock(world.root);
    var lost = lock.lost();
    assertTrue(lock.isHeld() && guarded(two, lock));
    lock.release();
    lock.release();
    assertFalse(lock.isHeld() || guarded(two, lock) || lost.isDone());
  }

  @Test
  void lockShared() {
    Session session = world.connect();
    HeldLock first = session.lock(world.root, LockOptions.shared());
    HeldLock second = session.lock(world.root, LockOptions.shared().timeout(Duration.ZERO));
    var writer = enqueue(session, LockOptions.exclusive());
    var later = enqueue(session, LockOptions.shared());
    first.release();
    assertFalse(writer.isDone() || later.isDone());
    second.release();
    HeldLock written = result(writer);
    assertFalse(later.isDone());
    written.release();
    assertTrue(result(later).fencingToken() > written.fencingToken());
  }

  @Test
  void lockPermits() {
    Session session = world.connect();
    session.lock(world.root, LockOptions.permits(2));
    HeldLock second = session.lock(world.root, LockOptions.permits(2));
    var third = enqueue(session, LockOptions.permits(2));
    for (var wrong :
        List.of(
            LockOptions.permits(3),
            LockOptions.permits(0),
            LockOptions.permits(2).data(new byte[5 << 20]))) {
      assertThrows(PandoException.Invalid.class, () -> session.lock(world.root, wrong));
    }
    assertFalse(third.isDone());
    second.release();
    assertTrue(result(third).isHeld());
  }

  /** Returns options for a session that opens on this server even if that is slow. */
  private Options.Builder on(int server) {
    return options(world.ensemble.first(server)).attemptTimeout(ms(20_000));
  }

  @Test
  void lockWaits() throws InterruptedException {
    int server = world.ensemble.follower();
    Session holder = world.connect(world.ensemble.rest(server));
    Session session = world.connect(on(server).operationTimeout(ms(100)));
    HeldLock held = holder.lock(world.root);
    var waiting = session.async().lock(world.root, LockOptions.exclusive());
    awaitPlaces(holder, 2);
    for (Duration timeout : List.of(Duration.ZERO, ms(500))) {
      assertThrows(
          PandoException.TimedOut.class,
          () -> holder.lock(world.root, LockOptions.exclusive().timeout(timeout)));
    }
    awaitPlaces(holder, 2);
    var events = session.events();
    world.ensemble.kill(server);
    until(SessionEvent.RECONNECTED, events, PATIENCE);
    assertFalse(waiting.isDone());
    held.release();
    assertTrue(guarded(holder, result(waiting)));
  }

  @Test
  void lockBusy() {
    String front = world.ensemble.front(1);
    Session session =
        world.connect(
            options(List.of(front)).sessionTimeout(ms(30_000)).operationTimeout(ms(3000)));
    world.connect().lock(world.root);
    List<Executable> waits = new ArrayList<>();
    for (Duration timeout : List.of(Duration.ZERO, ms(300))) {
      waits.add(() -> session.lock(world.root, LockOptions.exclusive().timeout(timeout)));
      waits.add(() -> session.campaign(world.root, "", timeout));
    }
    for (Executable wait : waits) {
      PandoException.TimedOut busy = assertThrows(PandoException.LockBusy.class, wait);
      assertEquals(List.of("TIMEOUT", "true"), List.of(busy.reason(), busy.metadata().get("busy")));
    }
    world.ensemble.fault("silence", front);
    waits.forEach(wait -> assertThrows(PandoException.Unavailable.class, wait));
    eventually(() -> session.state() == SessionEvent.SUSPENDED);
    var outage = assertThrows(PandoException.Unavailable.class, waits.get(2));
    assertTrue(outage.getMessage().contains(front + ": "), outage::toString);
  }

  @Test
  void lockLostAtRestore() throws Throwable {
    String server = world.ensemble.other("stranger");
    Session session = world.connect(options(List.of(server)).sessionTimeout(ms(30_000)));
    HeldLock lock = session.lock("/lock");
    world.ensemble.fault("backup", server);
    world.ensemble.fault("restore", server);
    World.takes(0, 1000, () -> result(lock.lost()));
    assertFalse(lock.isHeld());
    assertEquals(SessionEvent.LOST, session.state());
  }

  @Test
  void lockBehindNginx() throws InterruptedException {
    var behind = options(List.of(world.ensemble.other("nginx"))).sessionTimeout(ms(30_000));
    Session holder = world.connect(behind);
    Session waiter = world.connect(behind);
    HeldLock held = holder.lock(world.root);
    var waiting = enqueue(waiter, LockOptions.exclusive());
    Watch watch = waiter.watch(Watch.node(world.root));
    for (int server = 1; server <= 3; server++) {
      world.ensemble.kill(server);
      holder.within(PATIENCE).set(world.root, "without " + server);
      world.ensemble.heal();
    }
    for (int server = 1; server <= 3; server++) {
      assertEquals("without " + server, watch.poll(PATIENCE).getData().toStringUtf8());
    }
    assertTrue(held.isHeld() && guarded(holder, held));
    assertFalse(waiting.isDone());
    held.release();
    assertTrue(guarded(waiter, result(waiting)));
  }

  @Test
  void lockAttemptArrivesLate() {
    String front = world.ensemble.other("strand 1 " + world.root);
    Session session = world.connect(front);
    session.lock(world.root).release();
    world.ensemble.fault("deliver", front);
    assertTrue(session.lock(world.root, LockOptions.exclusive().timeout(Duration.ZERO)).isHeld());
  }

  @Test
  void lockCancelled() {
    Session holder = world.connect();
    Session session = world.connect();
    HeldLock held = holder.lock(world.root);
    enqueue(session, LockOptions.exclusive()).cancel(false);
    awaitPlaces(holder, 1);
    Thread.currentThread().interrupt();
    assertThrows(PandoException.Interrupted.class, () -> session.lock(world.root));
    assertTrue(Thread.interrupted());
    held.release();
    // Cancelled at about the time at which the free lock is granted.
    for (int delay = 0; delay < 20; delay++) {
      var waiting = session.async().lock(world.root, LockOptions.exclusive());
      LockSupport.parkNanos(delay * 300_000L);
      if (!waiting.cancel(false)) {
        result(waiting).release();
      }
    }
    assertTrue(holder.lock(world.root, LockOptions.exclusive().timeout(PATIENCE)).isHeld());
  }

  @Test
  void lockLost() {
    Session other = world.connect();
    World.Fragile fragile = world.fragile();
    HeldLock lock = fragile.session().lock(world.root);
    // A waiter whose place is deleted takes a new one.
    var waiting = enqueue(fragile.session(), LockOptions.exclusive());
    world.names(other).stream()
        .map(name -> world.root + "/" + name)
        .filter(place -> !place.equals(lock.ownershipPath()))
        .forEach(other::delete);
    var mayBlock = lock.lost().thenApply(why -> fragile.session().exists(why.path()));
    other.delete(lock.ownershipPath());
    assertInstanceOf(PandoException.NoNode.class, result(lock.lost()));
    assertFalse(lock.isHeld() || result(mayBlock));
    lock.release();

    HeldLock next = result(waiting);
    fragile.lose();
    assertFalse(next.isHeld());
    assertInstanceOf(PandoException.SessionLost.class, result(next.lost()));
    next.release();

    HeldLock last = other.lock(world.root + "-other");
    other.close();
    result(last.lost());
  }

  @Test
  void election() throws InterruptedException {
    int server = world.ensemble.follower();
    Session session = world.connect(world.ensemble.rest(server));
    Session observer = world.connect(on(server));
    LeaderWatch leaders = observer.observe(world.root);
    assertEquals("none", next(leaders));
    assertEquals(Optional.empty(), session.leader(world.root));
    Leadership ann = session.campaign(world.root, "ann");
    assertEquals("ann", next(leaders));
    assertThrows(
        PandoException.TimedOut.class, () -> session.campaign(world.root, "", Duration.ZERO));
    awaitPlaces(session, 1);
    var bob = session.async().campaign(world.root, new byte[] {'b', 'o', 'b'});
    awaitPlaces(session, 2);
    var events = observer.events();
    world.ensemble.kill(server);
    until(SessionEvent.RECONNECTED, events, PATIENCE);
    ann.proclaim("ann again");
    assertEquals("ann again", next(leaders));
    assertEquals(ann.fencingToken(), session.leader(world.root).orElseThrow().getFencingToken());
    ann.resign();
    assertEquals("bob", next(leaders));
    assertThrows(PandoException.NoNode.class, () -> ann.proclaim("late"));
    result(bob).resign();
    assertEquals("none", next(leaders));
    assertThrows(PandoException.Invalid.class, () -> observer.observe("no-slash"));
    observer.close();
    assertFalse(leaders.iterator().hasNext());
  }

  @Test
  void anObserverOutlivesItsSession() throws InterruptedException {
    World.Fragile fragile = world.fragile();
    Leadership leader = world.connect().campaign(world.root, "ann");
    fragile.session().sync();
    LeaderWatch leaders = fragile.session().observe(world.root);
    assertEquals("ann", next(leaders));
    fragile.lose();
    fragile.mend();
    leader.proclaim("ann again");
    assertEquals("ann again", next(leaders));
  }

  @Test
  void lockLeavesNoNode() {
    Session session = world.connect(world.ensemble.other("stranger"));
    session.lock("/orders/1").release();
    eventually(() -> !session.exists("/orders/1"));
  }

  @Test
  void foreignLeader() throws InterruptedException {
    world.ensemble.fault("latch", world.root);
    Session session = world.connect();
    session.sync();
    assertEquals("curator", session.leader(world.root).orElseThrow().getData().toStringUtf8());
    assertEquals("curator", next(session.observe(world.root)));
  }
}
