package pando.client;

import com.google.protobuf.Message;
import io.grpc.CallOptions;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import pando.v1.CampaignRequest;
import pando.v1.CampaignResponse;
import pando.v1.ElectionServiceGrpc;
import pando.v1.LockRequest;
import pando.v1.LockResponse;
import pando.v1.LockServiceGrpc;

/**
 * The wait for a lock or an election. It keeps its place whichever servers and connections fail. If
 * it fails in any way, its claim leaves the queue. Used by the session's thread only, once it is
 * started.
 */
final class Acquisition<H extends HeldLock> {
  // The server ends a wait at its timeout. The client does so this much later, if no answer comes.
  private static final Duration GRACE = Duration.ofSeconds(1);
  // A longer timeout is the same as none, and might not fit into the nanoseconds of a long.
  private static final Duration TIMEOUT_MAX = Duration.ofDays(100 * 365L);

  private final Core core;
  private final Duration timeout; // null: none
  private final Function<Claim, H> hold;
  private final long beganAt = System.nanoTime();
  private final CompletableFuture<H> result = new CompletableFuture<>();
  private Claim claim;
  private CompletableFuture<?> call;
  private H held;
  private Throwable lastFailure; // of an attempt of the call; null: none

  private Acquisition(Core core, Duration timeout, Function<Claim, H> hold) {
    this.core = core;
    this.timeout = timeout;
    this.hold = hold;
  }

  /** Returns the timeout of a wait, or null if it is as good as none. */
  static Duration limit(Duration timeout) {
    if (timeout.isNegative()) {
      throw new IllegalArgumentException("a timeout must not be negative");
    }
    return timeout.compareTo(TIMEOUT_MAX) > 0 ? null : timeout;
  }

  static CompletableFuture<HeldLock> lock(Core core, LockRequest request, Duration timeout) {
    var self = new Acquisition<HeldLock>(core, timeout, HeldLock::new);
    return self.start(
        request,
        new Claim(core, request.getName(), false, 0, "", 0),
        link -> {
          var signed =
              request.toBuilder()
                  .setHeader(core.header())
                  .setClaimId(self.claim.id())
                  .setKeepPlace(true);
          self.waitMs().ifPresent(signed::setWaitTimeoutMs);
          return link.unary(
              LockServiceGrpc.getLockMethod(),
              signed.build(),
              LockResponse::getHeader,
              CallOptions.DEFAULT);
        },
        (claim, grant) -> claim.granted(grant.getOwnershipPath(), grant.getFencingToken()));
  }

  static CompletableFuture<Leadership> campaign(
      Core core, CampaignRequest request, Duration timeout) {
    var self = new Acquisition<Leadership>(core, timeout, Leadership::new);
    return self.start(
        request,
        new Claim(core, request.getName(), true, 0, "", 0),
        link -> {
          var signed =
              request.toBuilder()
                  .setHeader(core.header())
                  .setClaimId(self.claim.id())
                  .setKeepPlace(true);
          self.waitMs().ifPresent(signed::setWaitTimeoutMs);
          return link.unary(
              ElectionServiceGrpc.getCampaignMethod(),
              signed.build(),
              CampaignResponse::getHeader,
              CallOptions.DEFAULT);
        },
        (claim, grant) -> claim.granted(grant.getOwnershipPath(), grant.getFencingToken()));
  }

  private <A> CompletableFuture<H> start(
      Message request,
      Claim first,
      Function<Link, CompletableFuture<A>> enter,
      BiFunction<Claim, A, Claim> granted) {
    if (Backlog.isTooLarge(request)) {
      return CompletableFuture.failedFuture(PandoException.tooLarge(request));
    }
    if (!core.lineage.waitingCalls.tryAcquire()) {
      return CompletableFuture.failedFuture(PandoException.tooManyWaiting(Core.WAITING_CALLS_MAX));
    }
    claim = first;
    core.countAsQueued(result);
    Duration patience =
        timeout == null
            ? null
            : timeout.isZero() ? core.options.operationTimeout : timeout.plus(GRACE);
    Runnable begin =
        () -> {
          if (patience != null) {
            Loop.Timer deadline = core.loop.schedule(patience, () -> unanswered(patience));
            result.whenComplete((lock, thrown) -> deadline.cancel());
          }
          core.ownHolds.follow(core.loop, claim.name(), result);
          enter(enter, granted);
        };
    return core.loop.start(result, null, begin, this::abandon);
  }

  /** Ends a wait that no server has answered, so it is unknown whether others hold the lock. */
  private void unanswered(Duration patience) {
    String problem = "the server has not answered";
    if (core.link() == null) {
      problem = core.failures();
    } else if (lastFailure != null) {
      problem = PandoException.of(lastFailure).getMessage();
    }
    result.completeExceptionally(
        PandoException.unavailable(
            "no server said within "
                + patience.toMillis()
                + " ms whether "
                + claim.name()
                + " is free: "
                + problem));
  }

  private OptionalLong waitMs() {
    return timeout == null
        ? OptionalLong.empty()
        : OptionalLong.of(Math.max(timeout.minusNanos(System.nanoTime() - beganAt).toMillis(), 0));
  }

  private <A> void enter(
      Function<Link, CompletableFuture<A>> enter, BiFunction<Claim, A, Claim> granted) {
    claim = new Claim(core, claim.name(), claim.election(), core.nextClaimId(), "", 0);
    await(enter, granted);
  }

  private <A> void await(
      Function<Link, CompletableFuture<A>> enter, BiFunction<Claim, A, Claim> granted) {
    if (result.isDone()) {
      return;
    }
    CompletableFuture<A> waiting =
        RepeatedCall.quiet(
            core,
            link -> {
              CompletableFuture<A> attempt = enter.apply(link);
              attempt.whenComplete(
                  (grant, thrown) -> lastFailure = attempt.isCancelled() ? null : thrown);
              return attempt;
            });
    call = waiting;
    waiting.whenComplete((grant, thrown) -> {
      if (result.isDone()) {
        return;
      }
      switch (thrown) {
        case null -> {
          claim = granted.apply(claim, grant);
          hold(() -> enter(enter, granted));
        }
        // Its place was deleted while it waited.
        case PandoException.NoNode _ -> enter(enter, granted);
        // The server's own steps have failed, which says nothing about the lock.
        case PandoException undecided
            when undecided instanceof PandoException.Compacted
                || undecided.reason().equals("SESSION_MOVED") ->
            core.pause(RepeatedCall.PAUSE, () -> await(enter, granted));
        // This timeout means that the lock is busy: the call has no timeout of its own, and it
        // retries a server's retriable TIMEOUT.
        case PandoException.TimedOut ended ->
            result.completeExceptionally(ended.asBusy(claim.name()));
        default -> {
          if (thrown instanceof PandoException.SessionLost) {
            core.fault(thrown); // sooner than the next heartbeat would
          }
          result.completeExceptionally(thrown);
        }
      }
    });
  }

  /** Runs {@code again} if the place was deleted as soon as it was granted. */
  private void hold(Runnable again) {
    held = hold.apply(claim);
    held.watch()
        .whenComplete((watching, thrown) -> {
          if (thrown == null) {
            if (held.isHeld()) {
              core.ownHolds.add(claim);
            }
            result.complete(held);
          } else if (thrown instanceof PandoException.NoNode && !result.isDone()) {
            held = null;
            again.run();
          } else {
            result.completeExceptionally(thrown);
          }
        });
  }

  private void abandon() {
    if (call == null) {
      return; // It was cancelled before it began.
    }
    call.cancel(false);
    if (held == null) {
      claim.leave();
    } else {
      held.releaseAsync();
    }
  }
}
