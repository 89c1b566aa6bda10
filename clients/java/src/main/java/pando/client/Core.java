package pando.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import pando.v1.CloseRequest;
import pando.v1.CloseResponse;
import pando.v1.GetRootRequest;
import pando.v1.NamespaceServiceGrpc;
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
 * <p>Used by the session's thread only, except methods and fields marked thread-safe.
 */
final class Core implements Lease {
  // Calls that can wait for locks and elections. A server accepts 1,000 streams per connection.
  // Without a limit, these calls could use all of them, and an Unlock that they wait for would have
  // none.
  static final int WAITING_CALLS_MAX = 500;

  // A link that lasted this long resets the pause between attempts.
  private static final Duration LINK_GOOD = Duration.ofSeconds(1);
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(1);
  private static final Metadata.Key<String> IDENTITY =
      Metadata.Key.of("pando-auth", Metadata.ASCII_STRING_MARSHALLER);
  private static final Metadata.Key<byte[]> BINARY_IDENTITY =
      Metadata.Key.of("pando-auth-bin", Metadata.BINARY_BYTE_MARSHALLER);
  private static final Metadata.Key<byte[]> ROOT =
      Metadata.Key.of("pando-root-bin", Metadata.BINARY_BYTE_MARSHALLER);
  private static final Metadata.Key<byte[]> NAME =
      Metadata.Key.of("pando-client-name-bin", Metadata.BINARY_BYTE_MARSHALLER);
  private static final Metadata.Key<byte[]> TOKEN =
      Metadata.Key.of("pando-session-token-bin", Metadata.BINARY_BYTE_MARSHALLER);

  final Options options;
  final Loop loop;
  final Watches watches = new Watches(this::watchesChanged);
  // Thread-safe.
  final SessionEvents events = new SessionEvents();
  final Semaphore waitingCalls = new Semaphore(WAITING_CALLS_MAX);

  private final Queue<Operation<?>> submitted = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean woken = new AtomicBoolean();
  private final CompletableFuture<Void> opened = new CompletableFuture<>();
  private final CompletableFuture<Void> over = new CompletableFuture<>();

  private final Backlog backlog = new Backlog();
  private final Endpoints endpoints;
  private final List<Runnable> waiting = new ArrayList<>(); // calls that wait for a link or the end
  private final Set<Runnable> paused = new LinkedHashSet<>();
  private Loop.Timer lease; // ends the session
  private long leaseEnd; // a time of System.nanoTime; guarded by this
  private Link attempt;
  private Link link; // null: none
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

  Core(Options options, long clusterId, Loop loop) {
    this.options = options;
    this.loop = loop;
    endpoints = new Endpoints(options.endpoints);
    this.clusterId = clusterId;
    timeout = options.sessionTimeout;
  }

  // --- Thread-safe ------------------------------------------------------------------------------

  /** Starts to look for a server. The future completes when the session is open. */
  CompletableFuture<Void> open() {
    loop.execute(
        () -> {
          leaseFor(System.nanoTime(), options.connectTimeout);
          connect();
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

  long id() {
    return id;
  }

  @Override
  public Duration timeout() {
    return timeout;
  }

  /** Returns the tree, for calls on exactly this session. */
  AsyncTree tree() {
    return new AsyncTree(this, null, options.operationTimeout, false);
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

  private void connect() {
    if (end != null) {
      return;
    }
    Link made =
        new Link(options.channel(endpoints.current(), loop), new Signer(), this, loop, watches);
    attempt = made;
    Loop.Timer silent = loop.schedule(options.attemptTimeout, () -> made.fail(silent()));
    made.ended()
        .thenAccept(
            why -> {
              silent.cancel();
              ended(made, why);
            });
    checkRoot(made)
        .thenCompose(checked -> id == 0 ? openSession(made) : done())
        .thenCompose(
            open -> {
              long sentAt = System.nanoTime();
              return made.attach(backlog)
                  .thenRun(
                      () -> {
                        silent.cancel();
                        attached(made, sentAt);
                      });
            })
        .exceptionally(
            error -> {
              made.fail(PandoException.of(error));
              return null;
            });
  }

  private static CompletableFuture<Void> done() {
    return CompletableFuture.completedFuture(null);
  }

  /** Fails for an older server, which would ignore the root. */
  private CompletableFuture<?> checkRoot(Link made) {
    if (options.root.isEmpty()) {
      return done();
    }
    return made.greet(NamespaceServiceGrpc.getGetRootMethod(), GetRootRequest.getDefaultInstance())
        .exceptionally(
            thrown -> {
              PandoException error = PandoException.of(thrown);
              if (!error.reason().equals("UNIMPLEMENTED")) {
                throw error;
              }
              endpoints.markTooOld();
              throw PandoException.serverTooOld("root");
            });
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
        .thenAccept(
            response -> {
              token = response.getToken().toByteArray();
              timeout = Duration.ofMillis(response.getTimeoutMs());
              id = response.getSessionId();
            });
  }

  private void attached(Link made, long sentAt) {
    renew(sentAt, timeout);
    backlog.rewind();
    link = made;
    linkedAt = System.nanoTime();
    events.emit(opened.isDone() ? SessionEvent.RECONNECTED : SessionEvent.CONNECTED);
    opened.complete(null);
    link.serve();
    tellWaiting();
  }

  private void ended(Link made, PandoException why) {
    if (end != null || made != attempt) {
      return;
    }
    boolean served = made == link;
    link = null;
    if (served && System.nanoTime() - linkedAt > LINK_GOOD.toNanos()) {
      endpoints.wasGood();
    }
    if (why.isFinal() || (id == 0 && endpoints.allTooOld())) {
      finish(opened.isDone() ? PandoException.lost(why.getMessage()) : why);
      return;
    }
    if (served) {
      events.emit(SessionEvent.SUSPENDED);
    }
    loop.schedule(endpoints.leave(why), this::connect);
  }

  private PandoException silent() {
    return PandoException.unavailable(
        "took the connection, and did not answer within "
            + options.attemptTimeout.toMillis()
            + " ms");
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
    if (link == null || closing) {
      finish(PandoException.closed("the session was closed"));
      return;
    }
    closing = true;
    CloseRequest request = CloseRequest.newBuilder().setHeader(header()).build();
    link.unary(
            SessionServiceGrpc.getCloseMethod(),
            request,
            CloseResponse::getHeader,
            CallOptions.DEFAULT)
        .whenComplete((response, error) -> leave());
    loop.schedule(CLOSE_TIMEOUT, this::leave);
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
    if (attempt != null) {
      attempt.fail(end);
    }
    if (opened.isDone() && !closed) {
      events.emit(SessionEvent.LOST);
    }
    events.end();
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

  private synchronized void leaseFor(long from, Duration time) {
    leaseEnd = from + time.toNanos();
    lease = loop.schedule(Duration.ofNanos(leaseEnd - System.nanoTime()), this::unheard);
  }

  /** Acts in a later task, so that the changes of many watches share a message. */
  private void watchesChanged() {
    if (!watchesDue) {
      watchesDue = true;
      loop.execute(
          () -> {
            watchesDue = false;
            if (link != null) {
              link.updateWatches();
            }
          });
    }
  }

  /** Returns whether HTTP/2 carries the text unchanged as the value of a header. */
  private static boolean isHeaderText(String text) {
    return !text.endsWith(" ") && text.chars().allMatch(c -> c >= ' ' && c <= '~');
  }

  /** Adds the credentials, the root and the session's token to every call. */
  private final class Signer implements ClientInterceptor {
    @Override
    public <Q, A> ClientCall<Q, A> interceptCall(
        MethodDescriptor<Q, A> method, CallOptions callOptions, Channel next) {
      return new SimpleForwardingClientCall<>(next.newCall(method, callOptions)) {
        @Override
        public void start(Listener<A> listener, Metadata headers) {
          for (String identity : options.identities) {
            if (isHeaderText(identity)) {
              headers.put(IDENTITY, identity);
            } else {
              headers.put(BINARY_IDENTITY, identity.getBytes(UTF_8));
            }
          }
          if (!options.root.isEmpty()) {
            headers.put(ROOT, options.root.getBytes(UTF_8));
          }
          if (!options.name.isEmpty() && method.equals(SessionServiceGrpc.getOpenMethod())) {
            headers.put(NAME, options.name.getBytes(UTF_8));
          }
          if (token != null) {
            headers.put(TOKEN, token);
          }
          super.start(listener, headers);
        }
      };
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
