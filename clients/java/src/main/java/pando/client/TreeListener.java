package pando.client;

import java.lang.System.Logger.Level;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;

/** A function that is called for each change of a {@link TreeCache}, until it is closed. */
public final class TreeListener implements AutoCloseable {
  /** With more changes waiting, those of each node are merged. */
  static final int CHANGES_MAX = 10_000;

  private final Consumer<TreeChange> function;
  private final Consumer<TreeListener> forget;
  private Deque<TreeChange> changes = new ArrayDeque<>();
  private int merged; // how many changes the last merge has left
  private boolean running;
  private boolean closed;

  TreeListener(Consumer<TreeChange> function, Consumer<TreeListener> forget) {
    this.function = function;
    this.forget = forget;
  }

  /** Ends the calls. One that has begun continues. */
  @Override
  public void close() {
    forget.accept(this);
    synchronized (this) {
      closed = true;
      changes.clear();
    }
  }

  synchronized void put(List<TreeChange> more) {
    if (closed || more.isEmpty()) {
      return;
    }
    int waited = changes.size();
    changes.addAll(more);
    if (waited > Math.max(CHANGES_MAX, 2 * merged)) {
      changes = new ArrayDeque<>(TreeChange.merge(changes));
      merged = changes.size();
    }
    if (!running) {
      running = true;
      Callbacks.THREADS.execute(this::run);
    }
  }

  private void run() {
    for (TreeChange change = next(); change != null; change = next()) {
      try {
        function.accept(change);
      } catch (Throwable thrown) {
        System.getLogger(TreeCache.class.getName())
            .log(Level.ERROR, "a listener has failed on " + change.node().path(), thrown);
      }
    }
  }

  private synchronized TreeChange next() {
    running = !changes.isEmpty();
    merged = Math.min(merged, changes.size());
    return changes.poll();
  }
}
