package pando.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import pando.v1.EventKind;
import pando.v1.WalkEntry;
import pando.v1.WatchEvent;

/**
 * An ephemeral node that is re-created automatically after it was deleted, and after its session
 * was lost. If another client has taken the path meanwhile, the registration waits until the path
 * is free. While it is denied the right to watch or create the node, it deletes the node and keeps
 * trying. It ends if the servers belong to another ensemble than before. Thread-safe.
 */
public final class Registration implements AutoCloseable {
  // A denial counts as final after this many renewals of the identities. One is not enough, because
  // it may have begun before the password was changed.
  private static final int RENEWALS_BEFORE_WITHDRAWAL = 2;

  private final Lineage lineage;
  private final OwnNode node;
  private final Problem problem;
  private final boolean waits; // NodeExists does not fail the first attempt
  private final CompletableFuture<Void> ended = new CompletableFuture<>();
  private final CompletableFuture<Registration> started = new CompletableFuture<>();
  private final CompletableFuture<Void> removed = new CompletableFuture<>();
  private final Runnable closer = this::finish;
  private volatile Core owner; // the session in which the node exists, or null
  // Used by the session's thread only.
  private CompletableFuture<?> turn = CompletableFuture.completedFuture(null);
  private Keeper keeper;
  private boolean stopped;
  private boolean denied; // since the node was last restored
  private long renewalsAtDenial; // Lineage.renewals at the first of those denials
  private long renewalsAtAttempt; // Lineage.renewals when the latest attempt began

  private Registration(Lineage lineage, OwnNode node, boolean waits) {
    this.waits = waits;
    this.lineage = lineage;
    this.node = node;
    problem = new Problem("registration", node.path);
  }

  static CompletableFuture<Registration> start(
      Lineage lineage, String path, byte[] data, Duration timeout, boolean waits) {
    var self = new Registration(lineage, new OwnNode(lineage, path, data.clone()), waits);
    Runnable begin =
        () -> {
          lineage.onClose(self.closer);
          self.keep();
        };
    return lineage.loop.start(self.started, timeout, begin, self.closer);
  }

  /** Returns the path of the node. */
  public String path() {
    return node.path;
  }

  /** Returns whether the node exists, as far as the client knows. */
  public boolean isRegistered() {
    Core core = owner;
    return core != null && core.isAlive();
  }

  /**
   * Returns what keeps the node from coming back or from being watched, such as NodeExists. The
   * registration keeps trying, except after WrongCluster.
   */
  public Optional<PandoException> problem() {
    return problem.get();
  }

  /**
   * Returns a future that completes when the registration or the session is closed, and fails when
   * the registration does.
   */
  public CompletableFuture<Void> done() {
    return lineage.completions.deliver(ended.copy());
  }

  /** Replaces the node's data, and keeps it for the next time that the node is created. */
  public void setData(byte[] data) {
    Tree.refuseIfInterrupted();
    Tree.await(setDataAsync(data));
  }

  /** Sets the data as UTF-8. */
  public void setData(String data) {
    setData(data.getBytes(UTF_8));
  }

  /** Is the same as {@link #setData(byte[])}, without blocking. */
  public CompletableFuture<Void> setDataAsync(byte[] data) {
    byte[] copy = data.clone();
    return step(() -> inTurn(() -> change(copy)));
  }

  /**
   * Deletes the node, unless it is another client's. It may be called again. If it throws {@link
   * PandoException.TimedOut}, the deletion continues in the background until it is done or the
   * session has ended.
   */
  @Override
  public void close() {
    Tree.awaitUninterruptibly(closeAsync());
  }

  /** Is the same as {@link #close}, without blocking. */
  public CompletableFuture<Void> closeAsync() {
    lineage.loop.execute(closer);
    return step(() -> removed);
  }

  private CompletableFuture<Void> step(Supplier<CompletableFuture<Void>> body) {
    return lineage.completions.deliver(lineage.loop.within(lineage.options.operationTimeout, body));
  }

  /** Runs the steps that change the node one after another. */
  private CompletableFuture<Void> inTurn(Supplier<CompletableFuture<Void>> step) {
    CompletableFuture<?> previous = turn;
    var done = new CompletableFuture<Void>();
    turn = done;
    previous.whenComplete((result, error) -> Loop.forward(step.get(), done));
    return done;
  }

  private CompletableFuture<Void> change(byte[] data) {
    if (stopped) {
      return CompletableFuture.failedFuture(
          PandoException.closed("the registration of " + node.path + " was closed"));
    }
    if (!isRegistered()) {
      node.setLater(data);
      return CompletableFuture.completedFuture(null);
    }
    Keeper current = keeper;
    return node.set(owner, data)
        .exceptionally(thrown -> {
          PandoException error = PandoException.of(thrown);
          if (Lineage.isTemporary(error)) {
            node.setLater(data);
            current.fail(error);
          }
          if (error instanceof PandoException.SessionLost) {
            return null;
          }
          throw error;
        });
  }

  private void keep() {
    if (!stopped) {
      renewalsAtAttempt = lineage.renewals;
      lineage
          .session()
          .whenComplete((core, thrown) -> {
            if (thrown != null) {
              failed(PandoException.of(thrown));
            } else if (!stopped) {
              keeper = new Keeper(core);
              keeper.watch();
            }
          });
    }
  }

  private void failed(PandoException why) {
    if (why.isDenial() && !denied) {
      denied = true;
      renewalsAtDenial = lineage.renewals;
    }
    if (!started.isDone() && !Lineage.passes(why, false)) {
      started.completeExceptionally(why);
      stop(why);
    } else if (why instanceof PandoException.WrongCluster) {
      problem.ended(why);
      ended.completeExceptionally(why);
      stop(why);
    } else if (why.isDenial() && !mayBeRenewed()) {
      problem.retries(why);
      // The node is removed, so that others do not find a member that cannot keep it up to date.
      inTurn(node::remove).whenComplete((done, thrown) -> lineage.repeat(why, this::keep));
    } else {
      problem.retries(why);
      lineage.repeat(why, this::keep);
    }
  }

  /**
   * Returns whether new identities may still end a denial. The node stays for that long, so that a
   * change of password does not take a server out of its service.
   */
  private boolean mayBeRenewed() {
    return lineage.identities.mayChange()
        && renewalsAtAttempt < renewalsAtDenial + RENEWALS_BEFORE_WITHDRAWAL;
  }

  private void dismissKeeper() {
    if (keeper != null) {
      keeper.core.watches.remove(keeper.subscription);
    }
    keeper = null;
    owner = null;
  }

  private void finish() {
    stop(null);
  }

  /** Ends the registration because of an error, or (null) because it was closed. */
  private void stop(PandoException why) {
    if (!stopped) {
      stopped = true;
      lineage.forget(closer);
      dismissKeeper();
      started.completeExceptionally(PandoException.closed("the session was closed"));
      ended.complete(null);
      if (why instanceof PandoException.WrongCluster) {
        removed.complete(null); // the node is gone with its ensemble
      } else {
        remove();
      }
    }
  }

  private void remove() {
    inTurn(() -> node.remove())
        .whenComplete((done, thrown) -> {
          PandoException error = thrown == null ? null : PandoException.of(thrown);
          if (error == null || error instanceof PandoException.SessionClosed) {
            removed.complete(null); // the node ends with the session
          } else {
            lineage.repeat(error, this::remove);
          }
        });
  }

  /**
   * Restores the node whenever it is deleted, until the session or the watch fails. While the
   * server refuses the watch, each attempt to get one also restores the node if necessary.
   */
  private final class Keeper implements Subscription.Receiver {
    final Core core;
    Subscription subscription;

    private PandoException refusal; // of the watch, until one has started

    Keeper(Core core) {
      this.core = core;
    }

    void watch() {
      if (keeper == this) {
        subscription = Subscription.of(Watch.nodeWithoutData(node.path), false, this);
        core.subscribe(subscription);
      }
    }

    void fail(PandoException why) {
      if (keeper == this) {
        dismissKeeper();
        failed(why);
      }
    }

    @Override
    public void started(List<WalkEntry> initial, long revision) {
      refusal = null;
      inTurn(this::restore);
    }

    @Override
    public void events(List<WatchEvent> events) {
      for (WatchEvent event : events) {
        if (event.getKind() == EventKind.EVENT_KIND_DELETED) {
          inTurn(() -> restoreAfter(event));
        }
      }
    }

    @Override
    public void stalled() {
      long created = node.created();
      if (owner == core) {
        new NodeCheck(
                core,
                node.path,
                created,
                exists -> {
                  if (!exists && keeper == this && owner == core && node.created() == created) {
                    owner = null;
                    inTurn(() -> restoreBy(node::restoreMissing));
                  }
                })
            .run();
      }
    }

    @Override
    public void ended(PandoException why) {
      if (why instanceof PandoException.PermissionDenied && subscription.begun) {
        watch(); // The next attempt tells whether another client has the path.
      } else if (why instanceof PandoException.PermissionDenied) {
        inTurn(() -> restoreUnwatched(why));
      } else if (why.isRefusal() && started.isDone()) {
        refusal = why;
        inTurn(this::restore).whenComplete((done, thrown) -> lineage.repeat(why, this::watch));
      } else {
        fail(why);
      }
    }

    private CompletableFuture<Void> restoreAfter(WatchEvent deletion) {
      // The deletion of an old node, which the registration has just replaced, is ignored.
      if (keeper != this || (owner != null && deletion.getRevision() <= node.created())) {
        return CompletableFuture.completedFuture(null);
      }
      owner = null;
      return restore();
    }

    private CompletableFuture<Void> restore() {
      return restoreBy(node::restore);
    }

    private CompletableFuture<Void> restoreBy(Function<Core, CompletableFuture<Void>> step) {
      if (keeper != this) {
        return CompletableFuture.completedFuture(null);
      }
      return step.apply(core)
          .whenComplete((done, thrown) -> {
            if (keeper == this) {
              restored(thrown == null ? null : PandoException.of(thrown));
            }
          });
    }

    /**
     * Makes one attempt after the watch was denied. Either the session is shut out, or the path has
     * another session's node that it may not read. No event tells when that one is gone.
     */
    private CompletableFuture<Void> restoreUnwatched(PandoException denial) {
      long before = node.created();
      return restore()
          .whenComplete((done, thrown) -> {
            if (thrown != null) {
              lineage.loop.schedule(Lineage.REFUSED_PAUSE, this::watch);
            } else if (node.created() == before) {
              fail(denial); // A session may watch its own node, so it was shut out.
            } else {
              watch();
            }
          });
    }

    private void restored(PandoException error) {
      if (error == null) {
        if (refusal == null) {
          problem.clear();
        } else {
          problem.retries(refusal);
        }
        denied = false;
        owner = core;
        started.complete(Registration.this);
      } else if (error instanceof PandoException.NodeExists) {
        owner = null;
        problem.retries(error);
        if (!waits) {
          started.completeExceptionally(error);
        }
      } else {
        fail(error);
      }
    }
  }
}
