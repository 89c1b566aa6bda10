package pando.client;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import pando.v1.WalkEntry;
import pando.v1.WatchEvent;

/**
 * A local copy of a subtree, which follows its changes. It is always at one revision, so it never
 * shows half of a transaction. When a call of the session returns, the copy has the changes that
 * precede its response. After COMPACTED, a lost session, or a refusal or denial of its watch, the
 * cache reads the subtree again and reports the differences. Nodes that the session may not read
 * are left out: a node that an ACL hides is reported as deleted. If that is the top node, the cache
 * is denied. Thread-safe.
 */
public final class TreeCache implements AutoCloseable {
  final String root;
  final Problem problem;

  private final Lineage lineage;
  private final CompletableFuture<TreeCache> started = new CompletableFuture<>();
  private final CompletableFuture<Void> done = new CompletableFuture<>();
  private final List<TreeListener> listeners = new CopyOnWriteArrayList<>();
  private final Runnable closer = this::finish;
  private Follower follower; // used by the session's thread only
  private volatile Core source; // the session whose watch feeds the copy, or null
  // Guarded by the lock.
  private final Object lock = new Object();
  private TreeSnapshot tree = new TreeSnapshot(List.of(), 0);
  private boolean shared; // a caller has the tree, so it is copied before the next change

  private TreeCache(Lineage lineage, String root) {
    this.lineage = lineage;
    this.root = root;
    problem = new Problem("cache", root);
  }

  static CompletableFuture<TreeCache> start(Lineage lineage, String root, Duration timeout) {
    var self = new TreeCache(lineage, root);
    Runnable begin =
        () -> {
          lineage.onClose(self.closer);
          self.load();
        };
    return lineage.loop.start(self.started, timeout, begin, self.closer);
  }

  /** Returns a node, if it exists. */
  public Optional<CachedNode> get(String path) {
    synchronized (lock) {
      return tree.get(path);
    }
  }

  /** Returns the children of a node, ordered by name. */
  public List<CachedNode> children(String path) {
    synchronized (lock) {
      return tree.children(path);
    }
  }

  /** Returns the revision at which the subtree was in the state of the copy. */
  public long revision() {
    synchronized (lock) {
      return tree.revision();
    }
  }

  /**
   * Returns whether the copy may be out of date: while the session is suspended or lost, the stream
   * of its watches is down or late, or the cache is denied, until the cache has caught up after
   * that, and once the cache has ended. It can still be read.
   */
  public boolean isStale() {
    Core core = source;
    return core == null || !core.isUpToDate();
  }

  /**
   * Returns what keeps the cache from reading the subtree again, such as PermissionDenied, or what
   * has ended it. Unless it has ended, it keeps trying.
   */
  public Optional<PandoException> problem() {
    return problem.get();
  }

  /** Returns the present state, for several reads at one revision. */
  public TreeSnapshot snapshot() {
    synchronized (lock) {
      shared = true;
      return tree;
    }
  }

  /**
   * Calls a function for each later change, in order, once the change's whole revision is in the
   * copy. The function may block, and call the cache and the session. An exception is logged. While
   * more than 10,000 changes wait for it, those of each node are merged.
   */
  public TreeListener listen(Consumer<TreeChange> function) {
    var listener = new TreeListener(function, listeners::remove);
    listeners.add(listener);
    return listener;
  }

  /** Is like {@link #listen}, but first reports each node that exists as created. */
  public TreeListener follow(Consumer<TreeChange> function) {
    synchronized (lock) {
      TreeListener listener = listen(function);
      listener.put(tree.changesSince(new TreeSnapshot(List.of(), 0)));
      return listener;
    }
  }

  /**
   * Returns a future that completes when the cache or the session is closed, and fails when the
   * cache does, for example with WrongCluster. The cache then keeps its last state. Functions that
   * depend on the future may block.
   */
  public CompletableFuture<Void> done() {
    return done.whenCompleteAsync((closed, error) -> {}, Callbacks.THREADS);
  }

  /** Ends the cache and its listeners. */
  @Override
  public void close() {
    listeners.forEach(TreeListener::close);
    source = null;
    lineage.loop.execute(closer);
  }

  private void load() {
    lineage
        .session()
        .whenComplete((core, thrown) -> {
          if (thrown != null) {
            stop(PandoException.of(thrown));
          } else if (!done.isDone()) {
            follower = new Follower(core);
            core.subscribe(follower.subscription);
          }
        });
  }

  private void dismissFollower() {
    if (follower != null) {
      follower.core.watches.remove(follower.subscription);
    }
    follower = null;
    source = null;
  }

  private void finish() {
    stop(null);
  }

  private void stop(PandoException error) {
    lineage.forget(closer);
    dismissFollower();
    if (error == null) {
      listeners.forEach(TreeListener::close);
      done.complete(null);
      started.completeExceptionally(PandoException.closed("the session was closed"));
    } else {
      if (started.isDone() && !done.isDone()) {
        problem.ended(error);
      }
      done.completeExceptionally(error);
      started.completeExceptionally(error);
    }
  }

  /** Follows the subtree on one session, until that or its watch fails. */
  private final class Follower implements Subscription.Receiver {
    final Core core;
    final Subscription subscription = Subscription.of(Watch.subtree(root), true, this);

    Follower(Core core) {
      this.core = core;
    }

    @Override
    public void started(List<WalkEntry> initial, long revision) {
      var loaded = new TreeSnapshot(initial, revision);
      synchronized (lock) {
        List<TreeChange> changes = listeners.isEmpty() ? List.of() : loaded.changesSince(tree);
        tree = loaded;
        shared = false;
        listeners.forEach(listener -> listener.put(changes));
      }
      problem.clear();
      source = core;
      started.complete(TreeCache.this);
    }

    @Override
    public void events(List<WatchEvent> events) {
      List<TreeChange> changes = new ArrayList<>();
      synchronized (lock) {
        tree = shared ? new TreeSnapshot(tree) : tree;
        shared = false;
        events.forEach(event -> tree.apply(event, changes));
        listeners.forEach(listener -> listener.put(changes));
      }
    }

    @Override
    public void ended(PandoException why) {
      if (follower != this) {
        return;
      }
      dismissFollower();
      if (why instanceof PandoException.PermissionDenied && subscription.begun) {
        load(); // If the hidden node is below the top, a new watch works without it.
      } else if (Lineage.passes(why, started.isDone())) {
        problem.retries(why);
        lineage.repeat(why, TreeCache.this::load);
      } else {
        stop(why);
      }
    }
  }
}
