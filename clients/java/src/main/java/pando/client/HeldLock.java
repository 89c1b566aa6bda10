package pando.client;

import io.grpc.Status;
import java.lang.System.Logger.Level;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import pando.v1.Compare;
import pando.v1.EventKind;
import pando.v1.WalkEntry;
import pando.v1.WatchEvent;

/**
 * A lock that is held, until it is released or lost. It is lost when its session is lost or closed,
 * when its node is deleted, and when a namespace shuts its holder out. Thread-safe: any thread may
 * release it.
 */
public class HeldLock implements AutoCloseable {
  final Claim claim;

  private final AtomicBoolean held = new AtomicBoolean(true);
  private final AtomicBoolean closed = new AtomicBoolean();
  private final CompletableFuture<Void> watching = new CompletableFuture<>();
  private final CompletableFuture<PandoException> lost = new CompletableFuture<>();
  private final CompletableFuture<Void> left = new CompletableFuture<>();
  private Subscription subscription; // used by the session's thread only

  HeldLock(Claim claim) {
    this.claim = claim;
  }

  /**
   * Returns the holder's fencing token. For an exclusive lock, it is higher than that of every
   * earlier holder. Holders that share a lock, such as two readers, may get it in any order, so the
   * later one may have the lower token. A resource outside Pando should refuse a lower token than
   * it has seen.
   */
  public final long fencingToken() {
    return claim.token();
  }

  /** Returns the path of the ephemeral node that stands for the holder. */
  public final String ownershipPath() {
    return claim.place();
  }

  /**
   * Returns a condition for transactions that is true while the lock is held. Once it is false,
   * {@link Transaction#commit} fails, unless the transaction has operations for that case.
   */
  public final Compare guard() {
    return Transaction.createRevision(claim.place(), claim.token());
  }

  /** Returns whether the lock is neither released nor known to be lost. */
  public final boolean isHeld() {
    return held.get() && claim.core().isAlive();
  }

  /**
   * Returns a future that completes, with the reason, when the lock is lost. A release does not
   * complete it. Functions that depend on it may block.
   */
  public final CompletableFuture<PandoException> lost() {
    return lost.thenApplyAsync(why -> why, Callbacks.THREADS);
  }

  /**
   * Gives the lock up. It may be called again, and does nothing after a loss. An interrupt does not
   * end it. If it throws {@link PandoException.TimedOut}, the release continues in the background
   * until it is done or the session has ended.
   */
  public final void release() {
    Tree.awaitUninterruptibly(giveUp());
  }

  /** Is the same as {@link #release}, without blocking. */
  public final CompletableFuture<Void> releaseAsync() {
    return claim.core().lineage.completions.deliver(giveUp());
  }

  /** Tells the holder to stop, because another thread is about to release the lock. */
  final void revoke(PandoException why) {
    lost.complete(why);
  }

  private CompletableFuture<Void> giveUp() {
    Core core = claim.core();
    if (held.getAndSet(false)) {
      core.loop.execute(() -> Loop.forward(leave(), left));
    }
    return core.loop.within(core.options.operationTimeout, () -> left);
  }

  /**
   * Is the same as {@link #release}, but logs a warning if it is called twice. Java does not tell a
   * resource when a try block begins, so a second close is the only sign that a second block has
   * run without the lock.
   */
  @Override
  public final void close() {
    if (closed.getAndSet(true)) {
      Log.write(
          Level.WARNING,
          claim.name()
              + " was closed again, but is held only once: keep a Session.mutex, and acquire"
              + " it for each try block");
    }
    release();
  }

  /**
   * Watches the lock's node, and checks it while the watch is refused or its stream has stalled.
   * The future fails if the node is gone.
   */
  final CompletableFuture<Void> watch() {
    subscription = Subscription.of(Watch.nodeWithoutData(claim.place()), true, new Receiver());
    if (held.get()) {
      claim.core().subscribe(subscription);
    }
    return watching;
  }

  final PandoException deleted() {
    return PandoException.make(
        new Failure(
            "NO_NODE",
            Status.Code.NOT_FOUND,
            claim.name() + " is not held any more: its node " + claim.place() + " was deleted",
            Map.of("path", claim.place())));
  }

  private CompletableFuture<Void> leave() {
    claim.core().ownHolds.remove(claim);
    claim.core().watches.remove(subscription);
    return claim.leave();
  }

  private void check() {
    new NodeCheck(claim.core(), claim.place(), claim.token(), this::found).run();
  }

  private void found(boolean exists) {
    if (exists) {
      watching.complete(null);
    } else {
      lose(deleted());
    }
  }

  private void lose(PandoException why) {
    if (held.getAndSet(false)) {
      leave();
      left.complete(null);
      lost.complete(why);
      watching.completeExceptionally(why);
    }
  }

  private final class Receiver implements Subscription.Receiver {
    @Override
    public void started(List<WalkEntry> initial, long revision) {
      found(
          !initial.isEmpty() && initial.getFirst().getStat().getCreateRevision() == claim.token());
    }

    @Override
    public void stalled() {
      check();
    }

    @Override
    public void events(List<WatchEvent> events) {
      if (events.stream().anyMatch(event -> event.getKind() == EventKind.EVENT_KIND_DELETED)) {
        lose(deleted());
      }
    }

    @Override
    public void ended(PandoException why) {
      if (why instanceof PandoException.Compacted) {
        watch();
      } else if (why.isRefusal()) {
        check();
        claim.core().pause(Lineage.REFUSED_PAUSE, HeldLock.this::watch);
      } else {
        lose(why);
      }
    }
  }
}
