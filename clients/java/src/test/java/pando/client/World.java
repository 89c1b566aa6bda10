package pando.client;

import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.function.Executable;
import pando.v1.CreateRequest;
import pando.v1.ListEntry;
import pando.v1.LockRequest;
import pando.v1.LockResponse;
import pando.v1.LockServiceGrpc;
import pando.v1.NodeKind;
import pando.v1.UnlockRequest;

/**
 * The fixture of a test: a node of its own, and sessions that are closed at its end. All tests
 * share one ensemble, with all its servers running before each.
 */
final class World implements BeforeEachCallback, AfterEachCallback {
  /** Limits waits for something that must happen. It is no measure of speed. */
  static final Duration PATIENCE = Duration.ofMinutes(1);

  // Only `scripts/bench client-bounds`, which has the machine to itself, enforces speeds.
  static final boolean BOUNDS_APPLY = System.getenv("TIME_BOUNDS") != null;

  /** A session that can be made to lose contact until it is lost. Its ephemeral nodes stay. */
  record Fragile(Session session, Ensemble ensemble, String front) {
    void lose() {
      ensemble.fault("sustain", front);
      ensemble.fault("silence", front);
      eventually(() -> session.state() == SessionEvent.LOST);
    }

    /** Lets new sessions connect. */
    void mend() {
      ensemble.fault("cut", front);
    }
  }

  private final List<String> sustained = new ArrayList<>();
  private final List<Session> sessions = new ArrayList<>();
  Ensemble ensemble;
  String root;

  @Override
  public void beforeEach(ExtensionContext context) {
    ensemble =
        context
            .getRoot()
            .getStore(Namespace.GLOBAL)
            .computeIfAbsent(Ensemble.class, key -> new Ensemble(), Ensemble.class);
    ensemble.heal();
    root =
        connect()
            .create(CreateRequest.newBuilder().setPath("/test-").setSequential(true).build())
            .getPath();
  }

  @Override
  public void afterEach(ExtensionContext context) {
    sessions.forEach(Session::close);
    sustained.forEach(front -> ensemble.fault("abandon", front));
  }

  Session connect() {
    return connect(options(ensemble.endpoints()));
  }

  Session connect(String... endpoints) {
    return connect(options(List.of(endpoints)));
  }

  Session connect(List<String> endpoints) {
    return connect(options(endpoints));
  }

  Session connect(Options.Builder options) {
    Session session = Session.connect(options.build());
    sessions.add(session);
    return session;
  }

  Fragile fragile() {
    String front = ensemble.front(1);
    sustained.add(front);
    return new Fragile(connect(options(List.of(front)).sessionTimeout(ms(4000))), ensemble, front);
  }

  /** Runs {@code body} while no task or timer of the lock's session runs, as after SIGSTOP. */
  static void whileStopped(HeldLock lock, Runnable body) {
    var stopped = new CompletableFuture<Void>();
    var resumed = new CompletableFuture<Void>();
    Runnable stop =
        () -> {
          stopped.complete(null);
          resumed.join();
        };
    lock.claim.core().loop.execute(stop);
    try {
      result(stopped);
      body.run();
    } finally {
      resumed.complete(null);
    }
  }

  static void pass(Duration time) {
    long began = System.nanoTime();
    eventually(() -> System.nanoTime() - began >= time.toNanos());
  }

  static void eventually(BooleanSupplier condition) {
    long began = System.nanoTime();
    while (!condition.getAsBoolean()) {
      assertTrue(System.nanoTime() - began < PATIENCE.toNanos(), "waited in vain");
      LockSupport.parkNanos(ms(5).toNanos());
    }
  }

  static <A> A result(CompletableFuture<A> future) {
    return future.copy().orTimeout(PATIENCE.toSeconds(), TimeUnit.SECONDS).join();
  }

  static Options.Builder options(List<String> endpoints) {
    return Options.builder(endpoints).orderedEndpoints(true);
  }

  /** Creates a node below the root, and returns its path. */
  String create(Session session, String name, NodeKind kind) {
    return session.create(root + "/" + name, new byte[0], kind).getPath();
  }

  List<String> names(Session session) {
    return session.linearizable().children(root).stream().map(ListEntry::getName).toList();
  }

  static CompletableFuture<LockResponse> lock(Tree session, String name) {
    var request = LockRequest.newBuilder().setName(name).build();
    return session.async().call(LockServiceGrpc.getLockMethod(), request);
  }

  static void unlock(Tree session, LockResponse lock) {
    var request = UnlockRequest.newBuilder().setOwnershipPath(lock.getOwnershipPath()).build();
    session.call(LockServiceGrpc.getUnlockMethod(), request);
  }

  static void until(SessionEvent event, Feed<SessionEvent> events, Duration timeout)
      throws InterruptedException {
    long end = System.nanoTime() + timeout.toNanos();
    SessionEvent next;
    do {
      next = events.poll(Duration.ofNanos(Math.max(end - System.nanoTime(), 0)));
      assertNotNull(next, () -> "no " + event + " within " + timeout);
    } while (next != event);
  }

  static Duration ms(long ms) {
    return Duration.ofMillis(ms);
  }

  static void takes(long atLeastMs, long atMostMs, Executable body) throws Throwable {
    long began = System.nanoTime();
    body.execute();
    long took = (System.nanoTime() - began) / 1_000_000;
    long limit = BOUNDS_APPLY ? atMostMs : atMostMs + PATIENCE.toMillis();
    assertTrue(atLeastMs <= took && took <= limit, () -> "took " + took + " ms");
  }

  /** Returns the exception of {@code body}, which must be of this class and in this time. */
  static <E extends PandoException> E fails(
      long atLeastMs, long atMostMs, Class<E> kind, Executable body) throws Throwable {
    List<E> failed = new ArrayList<>();
    takes(atLeastMs, atMostMs, () -> failed.add(assertThrows(kind, body)));
    return failed.get(0);
  }
}
