package pando.client;

import io.grpc.CallOptions;
import io.grpc.Status;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import pando.v1.CloseRequest;
import pando.v1.OpenRequest;
import pando.v1.OpenResponse;
import pando.v1.RequestHeader;
import pando.v1.ResponseHeader;
import pando.v1.SessionServiceGrpc;

/**
 * The state of a session: connecting, attached to one server at a time, and lost.
 *
 * <pre>
 * connect ──► CONNECTED ──► SUSPENDED ──► RECONNECTED ──► …
 *                               └─ the lease expired, or a server reported the end ─► LOST
 * </pre>
 *
 * <p>It accepts calls from the start, which wait until it is open. Used by the session's thread
 * only, except methods and fields marked thread-safe.
 */
final class Core implements Lease {
  // Calls that can wait for locks and elections. A server accepts 1,000 streams per connection.
  // Without a limit, these calls could use all of them, and an Unlock that they wait for would have
  // none.
  static final int WAITING_CALLS_MAX = 500;

  // A link that lasted this long resets the pause between attempts.
  private static final Duration LINK_GOOD = Duration.ofSeconds(1);
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(1);
  private static final Duration NEVER = Duration.ofDays(100 * 365L);

  final Lineage lineage;
  final Options options;
  final Loop loop;
  final Watches watches = new Watches(this::watchesChanged);
  final OwnHolds ownHolds = new OwnHolds();

  private final AtomicInteger queued = new AtomicInteger(); // calls that wait in a lock's queue
  private final Queue<Operation<?>> submitted = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean woken = new AtomicBoolean();
  private final CompletableFuture<Void> opened = new CompletableFuture<>();
  private final CompletableFuture<Void> over = new CompletableFuture<>();

  private final Backlog backlog = new Backlog();
  // It outlives the links, because reaching it ends a link.
  private final SilenceLimit pipelineSilence = new SilenceLimit();
  private final Endpoints endpoints;
  // It replaces a lost session, so it does not give up while no server answers.
  private final boolean successor;
  private long reviewedAt = System.nanoTime(); // when a successor last decided to keep trying
  private boolean suspended;
  private volatile boolean upToDate; // not suspended or stalled, and the watches have caught up
  private final List<Runnable> waiting = new ArrayList<>(); // calls that wait for a link or the end
  private final Set<Runnable> paused = new LinkedHashSet<>();
  private Loop.Timer lease; // ends the session
  private long leaseEnd; // a time of System.nanoTime; guarded by this
  private Link attempt;
  private Loop.Timer attemptTimer = () -> {};
  private Link link; // null: none
  private List<String> identities = List.of();
  private long linkedAt;
  private boolean watchesDue; // a task will send their changes
  private long lastClaimId;
  private volatile PandoException end; // why the session has ended; null: it has not
  private boolean closing;
  private long clusterId;
  private long revision;
  // Set before the session is open, and read by any thread.
  private volatile long id;
  private volatile byte[] token;
  private volatile Duration timeout;

  Core(Lineage lineage, long clusterId, boolean successor) {
    this.lineage = lineage;
    this.successor = successor;
    options = lineage.options;
    loop = lineage.loop;
    endpoints = new Endpoints(options.endpoints);
    this.clusterId = clusterId;
    timeout = options.sessionTimeout;
  }

  // --- Thread-safe ------------------------------------------------------------------------------

  /** Starts to look for a server. The future completes when the session is open. */
  CompletableFuture<Void> open() {
    loop.execute(() -> {
      leaseFor(System.nanoTime(), successor ? NEVER : options.connectTimeout);
      beginRound();
    });
    return opened;
  }

  /** Ends the session. Without a server to tell, the ensemble ends it after its timeout. */
  CompletableFuture<Void> close() {
    loop.execute(this::leave);
    return over;
  }

  /** Reads the clock, because after a pause of the process the lease's timer may not have run. */
  synchronized boolean isAlive() {
    return end == null && System.nanoTime() - leaseEnd < 0;
  }

  /** Returns whether the watches follow the tree, as far as the client knows. */
  boolean isUpToDate() {
    return upToDate && isAlive();
  }

  long id() {
    return id;
  }

  @Override
  public Duration timeout() {
    return timeout;
  }

  /** Returns the tree, for calls on exactly this session, whose futures complete on its thread. */
  AsyncTree tree() {
    return new AsyncTree(lineage, () -> this).direct();
  }

  /**
   * Counts a Lock or Campaign until it ends, and then returns its permit of {@code waitingCalls}.
   */
  void countAsQueued(CompletableFuture<?> call) {
    queued.incrementAndGet();
    call.whenComplete((response, error) -> {
      queued.decrementAndGet();
      lineage.waitingCalls.release();
    });
  }

  <A> CompletableFuture<A> submit(Operation<A> operation) {
    if (!submitted.isEmpty() || !loop.tryRun(() -> takeAtOnce(operation))) {
      submitted.add(operation);
      if (woken.compareAndSet(false, true)) {
        loop.execute(this::takeSubmitted);
      }
    }
    return operation;
  }

  // --- Life cycle -------------------------------------------------------------------------------

  /** Returns a link that is not attached. Throws if the endpoint has no usable address. */
  Link dial(Endpoint endpoint, Credentials credentials, Watches served) {
    var interceptors = new ProgramInterceptors(options.interceptors, loop);
    return new Link(
        options.channel(endpoint, credentials.security, loop, interceptors),
        interceptors::unhinderedNanos,
        new Signer(options, credentials.identities, () -> token),
        this,
        loop,
        served);
  }

  /**
   * Moves to another server without an event, unless calls that wait in a queue would have to be
   * repeated.
   */
  boolean tryMove(Endpoint to, Credentials credentials) {
    if (queued.get() > 0 || closing) {
      return false;
    }
    move(to, credentials, "moves to the server that it prefers");
    return true;
  }

  /**
   * Replaces the link without an event. The caller brings the credentials, because no heartbeat is
   * sent until there is a link again.
   */
  void move(Endpoint to, Credentials credentials, String logged) {
    Link left = link;
    link = null;
    attempt = null;
    left.fail(PandoException.unavailable("the session has moved to another connection"));
    endpoints.wasGood();
    endpoints.choose(to);
    log(Level.DEBUG, logged);
    connectWith(credentials);
  }

  private void beginRound() {
    if (end == null) {
      lineage
          .names
          .resolve()
          .thenAccept(found -> {
            endpoints.beginRound(found);
            loop.execute(this::connect);
          });
    }
  }

  private void connect() {
    if (end != null) {
      return;
    }
    Duration patience = attemptTimeout();
    long askedAt = System.nanoTime();
    lineage
        .credentials(patience)
        .whenComplete((credentials, thrown) ->
            loop.execute(() -> {
              if (end == null && thrown == null) {
                connectWith(credentials);
              } else if (end == null) {
                if (System.nanoTime() - askedAt >= patience.toNanos()) {
                  endpoints.markSlow();
                }
                tryNext(PandoException.of(thrown), false);
              }
            }));
  }

  private void connectWith(Credentials credentials) {
    Link made;
    try {
      made = dial(endpoints.current(), credentials, watches);
    } catch (PandoException unusable) {
      tryNext(unusable, false);
      return;
    }
    attempt = made;
    made.ended().thenAccept(why -> ended(made, credentials.security.explain(why)));
    made.onStall(() -> stalled(made));
    made.onDenial(
        new IdentityRenewal(this, made, endpoints.current(), credentials.identities)::denied);
    (id == 0 ? openSession(made) : CompletableFuture.completedFuture(null))
        .thenCompose(open -> {
          long sentAt = System.nanoTime();
          return made.attach(backlog, pipelineSilence)
              .thenAccept(header -> attached(made, credentials, sentAt, header));
        })
        .exceptionally(error -> {
          made.fail(PandoException.of(error));
          return null;
        });
    // The time runs from here, because a new JVM loads many classes to make the first call.
    Duration patience = attemptTimeout();
    if (!made.ended().isDone()) {
      attemptTimer = loop.schedule(patience, () -> giveUp(made, patience));
    }
  }

  private Duration attemptTimeout() {
    // A successor has no lease until it is open.
    Duration most = successor && !opened.isDone() ? options.connectTimeout : leaseLeft();
    return endpoints.attemptTimeout(options.attemptTimeout, most);
  }

  private void giveUp(Link made, Duration patience) {
    endpoints.markSlow();
    made.fail(
        PandoException.unavailable(
            "took the connection, and did not answer within " + patience.toMillis() + " ms"));
  }

  private CompletableFuture<Void> openSession(Link made) {
    OpenRequest request =
        OpenRequest.newBuilder()
            .setHeader(header())
            .setTimeoutMs(options.sessionTimeout.toMillis())
            .build();
    return made.unary(
            SessionServiceGrpc.getOpenMethod(),
            request,
            OpenResponse::getHeader,
            CallOptions.DEFAULT)
        .thenAccept(response -> {
          token = response.getToken().toByteArray();
          timeout = Duration.ofMillis(response.getTimeoutMs());
          id = response.getSessionId();
        });
  }

  /** Returns the identities with which the session has last attached. */
  List<String> identities() {
    return identities;
  }

  private void attached(Link made, Credentials shown, long sentAt, ResponseHeader header) {
    identities = shown.identities;
    attemptTimer.cancel();
    endpoints.markReached();
    renew(sentAt, timeout);
    backlog.rewind();
    link = made;
    linkedAt = System.nanoTime();
    if (!opened.isDone()) {
      emit(SessionEvent.CONNECTED, null);
    } else if (suspended) {
      emit(SessionEvent.RECONNECTED, null);
    }
    suspended = false;
    opened.complete(null);
    made.serve();
    made.hold(header, () -> upToDate = true, lost -> {});
    if (!options.orderedEndpoints) {
      Rebalancer.start(this, made, endpoints);
    }
    tellWaiting();
  }

  private void stalled(Link made) {
    if (upToDate) {
      upToDate = false;
      var known = ResponseHeader.newBuilder().setRevision(revision).build();
      made.hold(known, () -> upToDate = true, lost -> {});
    }
  }

  private void ended(Link made, PandoException why) {
    if (end != null || made != attempt) {
      return;
    }
    attemptTimer.cancel();
    boolean served = made == link;
    link = null;
    if (served && System.nanoTime() - linkedAt > LINK_GOOD.toNanos()) {
      endpoints.wasGood();
    }
    tryNext(why, served);
  }

  private void tryNext(PandoException why, boolean served) {
    boolean reopening = successor && !opened.isDone();
    // A renewal of the identities may be half written, which must not cost the session.
    boolean mayBeRenewed = why.isDenial() && opened.isDone() && lineage.identities.mayChange();
    boolean isFinal = why.isFinal() && !mayBeRenewed;
    if (isFinal && (!reopening || why.isFatal())) {
      finish(opened.isDone() ? PandoException.lost(why.getMessage()) : why);
      return;
    }
    if (opened.isDone() && !suspended && !closing) {
      suspended = true;
      upToDate = false;
      emit(SessionEvent.SUSPENDED, why);
    }
    Duration pause = endpoints.leave(why);
    if (isFinal) {
      pause = Lineage.REFUSED_PAUSE;
      startOver(clusterId);
    }
    if (reopening && !pause.isZero()) {
      review();
    }
    // A slow lookup must not delay a failover.
    loop.schedule(pause, pause.isZero() || served ? this::connect : this::beginRound);
  }

  /**
   * Decides how a successor goes on after a round without success. It follows an ensemble that was
   * restored from its own, and ends if another one has taken its place.
   */
  private void review() {
    Optional<String> restored = endpoints.restoredClusterId();
    if (restored.isPresent() && options.clusterId == 0) {
      Log.write(Level.WARNING, "the client follows the restored ensemble " + restored.get());
      startOver(Long.parseUnsignedLong(restored.get()));
      endpoints.wasGood();
    } else if (System.nanoTime() - reviewedAt > options.connectTimeout.toNanos()) {
      reviewedAt = System.nanoTime();
      if (endpoints.mostlyForeign()) {
        finish(
            PandoException.make(
                "WRONG_CLUSTER",
                Status.Code.FAILED_PRECONDITION,
                "the servers now belong to another ensemble: " + endpoints.failures()));
      } else {
        Log.write(Level.WARNING, "no new session could be opened yet: " + endpoints.failures());
      }
    }
  }

  /** Forgets a session that was granted but never attached. */
  private void startOver(long cluster) {
    id = 0;
    token = null;
    revision = 0;
    clusterId = cluster;
  }

  private void emit(SessionEvent event, PandoException cause) {
    log(
        cause == null ? Level.DEBUG : Level.WARNING,
        "is " + event + (cause == null ? "" : ": " + cause.getMessage()));
    lineage.emit(this, event);
  }

  private void log(Level level, String what) {
    Log.write(level, "session " + id + " at " + endpoints.current() + " " + what);
  }

  private void unheard() {
    if (opened.isDone()) {
      finish(
          PandoException.lost(
              "no server confirmed the session within "
                  + timeout.toMillis()
                  + " ms: "
                  + endpoints.failures()));
    } else {
      finish(
          PandoException.unavailable(
              "no session within "
                  + options.connectTimeout.toMillis()
                  + " ms: "
                  + endpoints.failures()));
    }
  }

  private void leave() {
    Runnable finish = () -> finish(PandoException.closed("the session was closed"));
    if (!opened.isDone() || suspended) {
      finish.run();
    } else if (!closing) {
      closing = true;
      CloseRequest request = CloseRequest.newBuilder().setHeader(header()).build();
      RepeatedCall.prompt(
              this,
              CLOSE_TIMEOUT,
              (current, _) -> current.greet(SessionServiceGrpc.getCloseMethod(), request))
          .whenComplete((response, error) -> finish.run());
    }
  }

  void fault(Throwable thrown) {
    finish(PandoException.of(thrown));
  }

  private void finish(PandoException why) {
    if (end != null) {
      return;
    }
    end = closing ? PandoException.closed("the session was closed") : why;
    boolean closed = end instanceof PandoException.SessionClosed;
    if (lease != null) {
      lease.cancel();
    }
    link = null;
    attemptTimer.cancel();
    if (attempt != null) {
      attempt.fail(end);
    }
    if (opened.isDone() && !closed) {
      emit(SessionEvent.LOST, end);
    }
    lineage.ended(this, opened.isDone());
    backlog.outstanding().forEach(operation -> operation.fail(end.of(operation)));
    watches.end(end);
    List.copyOf(paused).forEach(this::resume);
    tellWaiting();
    opened.completeExceptionally(end);
    over.complete(null);
  }

  // --- Lease, for the links ---------------------------------------------------------------------

  @Override
  public RequestHeader header() {
    return RequestHeader.newBuilder()
        .setClusterId(clusterId)
        .setSessionId(id)
        .setMinRevision(revision)
        .build();
  }

  @Override
  public void heard(ResponseHeader header) {
    if (header.getClusterId() != 0) {
      clusterId = header.getClusterId();
    }
    revision = Math.max(revision, header.getRevision());
  }

  @Override
  public synchronized void renew(long sentAt, Duration timeLeft) {
    // A lease that has run out stays so: the program may have been told that its locks are gone.
    if (isAlive()) {
      lease.cancel();
      leaseFor(sentAt, timeLeft);
    }
  }

  private synchronized Duration leaseLeft() {
    return Duration.ofNanos(leaseEnd - System.nanoTime());
  }

  private synchronized void leaseFor(long from, Duration time) {
    leaseEnd = from + time.toNanos();
    lease = loop.schedule(Duration.ofNanos(leaseEnd - System.nanoTime()), this::unheard);
  }

  /** Acts in a later task, so that the changes of many watches share a message. */
  private void watchesChanged() {
    if (!watchesDue) {
      watchesDue = true;
      loop.execute(() -> {
        watchesDue = false;
        if (link != null) {
          link.updateWatches();
        }
      });
    }
  }

  // --- Calls ------------------------------------------------------------------------------------

  private void takeAtOnce(Operation<?> operation) {
    take(operation);
    if (link != null) {
      link.wake();
    }
  }

  private void takeSubmitted() {
    woken.set(false);
    for (var operation = submitted.poll(); operation != null; operation = submitted.poll()) {
      take(operation);
    }
    if (link != null) {
      link.wake();
    }
  }

  private void take(Operation<?> operation) {
    if (end != null) {
      operation.fail(end);
      return;
    }
    if (Backlog.isTooLarge(operation.message())) {
      operation.fail(PandoException.tooLarge(operation.message()));
      return;
    }
    backlog.add(operation);
    operation.deadline =
        loop.schedule(
            operation.timeout,
            () -> operation.fail(PandoException.timedOut(operation.timeout, "").of(operation)));
  }

  /** Returns why the session has ended, or null if it has not. Thread-safe. */
  PandoException end() {
    return end;
  }

  /** Returns the current link, or null if there is none. */
  Link link() {
    return link;
  }

  /** Returns the problem of each endpoint that was tried since the session last had a server. */
  String failures() {
    return endpoints.failures();
  }

  /** Runs {@code then} when there is a link or the session has ended. */
  void onceLinked(Runnable then) {
    waiting.add(then);
  }

  /** Runs {@code then} after a time, or sooner if the session ends meanwhile. */
  void pause(Duration time, Runnable then) {
    paused.add(then);
    loop.schedule(end == null ? time : Duration.ZERO, () -> resume(then));
  }

  private void resume(Runnable then) {
    if (paused.remove(then)) {
      then.run();
    }
  }

  long nextClaimId() {
    return ++lastClaimId;
  }

  void subscribe(Subscription watch) {
    if (end != null) {
      watch.receiver.ended(end);
    } else if (Backlog.isTooLarge(watch.request)) {
      watch.receiver.ended(PandoException.tooLarge(watch.request));
    } else {
      watch.floor = revision;
      watches.add(watch);
    }
  }

  private void tellWaiting() {
    List<Runnable> told = List.copyOf(waiting);
    waiting.clear();
    told.forEach(Runnable::run);
  }
}
