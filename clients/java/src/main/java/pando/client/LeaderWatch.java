package pando.client;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import pando.v1.ElectionLeader;
import pando.v1.ElectionServiceGrpc;
import pando.v1.ObserveRequest;
import pando.v1.ObserveResponse;

/**
 * The leader of an election, and then each change of the leader or its data. Empty means that there
 * is none. It continues after a failover, a lost session and a denial, with the leader at that
 * time, and ends when the session is closed. Of more than 10,000 unread items, the oldest are
 * dropped.
 */
public final class LeaderWatch extends Feed<Optional<ElectionLeader>> implements AutoCloseable {
  // The time in which a stream that replaces a healthy one must answer.
  private static final Duration REPLACEMENT_MAX = Duration.ofSeconds(1);

  private final Lineage lineage;
  private final ObserveRequest request;
  private final Problem problem;
  private final CompletableFuture<LeaderWatch> started = new CompletableFuture<>();
  private final Runnable closer = this::finish;
  private volatile Core source; // the session whose stream has answered and works, or null
  // Used by the session's thread only.
  private Loop.Timer replacement = () -> {};
  private CompletableFuture<?> call;
  private ObserveResponse last;
  private boolean stopped;

  private LeaderWatch(Lineage lineage, ObserveRequest request) {
    this.lineage = lineage;
    this.request = request;
    problem = new Problem("observer", request.getName());
  }

  static CompletableFuture<LeaderWatch> start(Lineage lineage, String path, Duration timeout) {
    var self = new LeaderWatch(lineage, ObserveRequest.newBuilder().setName(path).build());
    if (Backlog.isTooLarge(self.request)) {
      return CompletableFuture.failedFuture(PandoException.tooLarge(self.request));
    }
    if (!lineage.waitingCalls.tryAcquire()) {
      return CompletableFuture.failedFuture(PandoException.tooManyWaiting(Core.WAITING_CALLS_MAX));
    }
    Runnable begin =
        () -> {
          lineage.onClose(self.closer);
          self.observe();
        };
    return lineage.loop.start(self.started, timeout, begin, self.closer);
  }

  /**
   * Returns what keeps the observer from following the election, such as PermissionDenied, or what
   * has ended it. Unless it has ended, it keeps trying.
   */
  public Optional<PandoException> problem() {
    return problem.get();
  }

  /**
   * Returns whether the last leader may be out of date: the observer has no stream to a server, its
   * session is suspended or lost, or it has ended.
   */
  public boolean isStale() {
    Core core = source;
    return core == null || !core.isUpToDate() || hasEnded();
  }

  /** Stops observing. */
  @Override
  public void close() {
    lineage.loop.execute(closer);
    end(null);
  }

  private void observe() {
    lineage
        .session()
        .thenCompose(core -> {
          if (stopped) {
            return CompletableFuture.completedFuture(null);
          }
          CompletableFuture<PandoException> reading =
              RepeatedCall.quiet(core, link -> read(core, link));
          call = reading;
          return reading;
        })
        .whenComplete((overloaded, thrown) -> {
          if (stopped) {
            return;
          }
          PandoException error = thrown == null ? overloaded : PandoException.of(thrown);
          if (Lineage.passes(error, started.isDone())) {
            problem.retries(error);
            lineage.repeat(error, this::observe);
          } else {
            stop(error);
          }
        });
  }

  /**
   * Reads a stream. The future fails when that ends, except that OVERLOADED is its result, because
   * a RepeatedCall would try again too soon. The header names the newest revision that the session
   * has seen, so no stream goes back to an older leader.
   */
  private CompletableFuture<PandoException> read(Core core, Link link) {
    var ended = new CompletableFuture<PandoException>();
    var stream =
        link.stream(
            ElectionServiceGrpc.getObserveMethod(),
            response -> {
              core.heard(response.getHeader());
              replacement.cancel();
              source = core;
              receive(response);
            },
            why -> {
              source = null;
              if (why.reason().equals("OVERLOADED")) {
                ended.complete(why);
              } else {
                ended.completeExceptionally(why);
              }
            });
    stream.send(request.toBuilder().setHeader(core.header()).build());
    stream.finish();
    ended.whenComplete((overloaded, error) -> {
      stream.cancel();
      replacement.cancel();
      replacement = core.loop.schedule(REPLACEMENT_MAX, () -> source = null);
    });
    return ended;
  }

  private void receive(ObserveResponse response) {
    problem.clear();
    if (last != null && response.getHeader().getRevision() < last.getHeader().getRevision()) {
      return;
    }
    if (last == null || !last.getLeader().equals(response.getLeader())) {
      put(List.of(response.hasLeader() ? Optional.of(response.getLeader()) : Optional.empty()));
      keepNewest(Watches.EVENTS_MAX);
    }
    last = response;
    started.complete(this);
  }

  private void finish() {
    stop(null);
  }

  private void stop(PandoException error) {
    if (stopped) {
      return;
    }
    stopped = true;
    lineage.forget(closer);
    lineage.waitingCalls.release();
    if (call != null) {
      call.cancel(false);
    }
    if (error != null && started.isDone()) {
      problem.ended(error);
    }
    end(error);
    started.completeExceptionally(
        error == null ? PandoException.closed("the session was closed") : error);
  }
}
