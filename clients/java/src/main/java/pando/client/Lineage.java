package pando.client;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * A session and its successors, which share a thread. Registrations, caches and observers use the
 * newest session, and continue on a new one when that is lost. Used by that thread only, except
 * {@link #close}.
 */
final class Lineage {
  static final Duration REFUSED_PAUSE = Duration.ofMillis(500);

  private static final Duration TEMPORARY_PAUSE = Duration.ofMillis(20);
  // Lost sessions whose nodes are taken over. Older ones have long expired.
  private static final int LOST_MAX = 64;

  final Loop loop = new Loop(this::fault);
  final Core first;

  private final Set<Runnable> closers = new LinkedHashSet<>();
  private final Deque<Long> lost = new ArrayDeque<>();
  private Core newest; // perhaps not open yet
  private CompletableFuture<Core> opening; // null while no successor is being opened
  private boolean closed;

  Lineage(Options options) {
    first = new Core(options, options.clusterId, loop);
    newest = first;
  }

  /** Returns whether a step may succeed if it is repeated, perhaps on a successor. */
  static boolean isTemporary(PandoException error) {
    return error.retriable()
        || error instanceof PandoException.SessionLost
        || error instanceof PandoException.TimedOut
        || error instanceof PandoException.Compacted;
  }

  /**
   * Returns whether an object goes on after an error. Only one that has opened waits for the end of
   * a refusal: until then, its caller gets the error.
   */
  static boolean passes(PandoException error, boolean hasOpened) {
    return error.isRefusal() ? hasOpened : isTemporary(error);
  }

  /** Returns the ids of the latest sessions that were lost, whose nodes may still exist. */
  Collection<Long> lost() {
    return lost;
  }

  /** Repeats a step that has failed, after a pause. */
  void repeat(PandoException why, Runnable step) {
    loop.schedule(isTemporary(why) && !why.isRefusal() ? TEMPORARY_PAUSE : REFUSED_PAUSE, step);
  }

  /** Returns the newest session, or its successor if that is lost. */
  CompletableFuture<Core> session() {
    if (closed) {
      return CompletableFuture.failedFuture(PandoException.closed("the session was closed"));
    }
    if (opening == null && newest.end() == null) {
      return CompletableFuture.completedFuture(newest);
    }
    if (opening == null) {
      opening = new CompletableFuture<>();
      open();
    }
    return opening.copy();
  }

  /** Runs {@code closer} when the first session is closed, unless it is forgotten before. */
  void onClose(Runnable closer) {
    closers.add(closer);
  }

  void forget(Runnable closer) {
    closers.remove(closer);
  }

  /** Closes all sessions, and what uses them. Thread-safe. */
  CompletableFuture<Void> close() {
    return CompletableFuture.supplyAsync(
            () -> {
              closed = true;
              List.copyOf(closers).forEach(Runnable::run);
              return newest.close();
            },
            loop)
        .thenCompose(over -> over);
  }

  /** Tries until it has a successor, or a server rejects the credentials. */
  private void open() {
    if (closed) {
      opened(PandoException.closed("the session was closed"));
      return;
    }
    if (newest.id() != 0) {
      lost.add(newest.id());
    }
    if (lost.size() > LOST_MAX) {
      lost.remove();
    }
    newest = new Core(first.options, first.header().getClusterId(), loop);
    newest
        .open()
        .whenComplete(
            (open, thrown) -> {
              PandoException error = thrown == null ? null : PandoException.of(thrown);
              if (error == null || error instanceof PandoException.Unauthenticated) {
                opened(error);
              } else if (closed || error instanceof PandoException.Unavailable) {
                loop.schedule(TEMPORARY_PAUSE, this::open);
              } else {
                repeat(error, this::open);
              }
            });
  }

  private void opened(PandoException error) {
    var waiting = opening;
    opening = null;
    if (error == null) {
      waiting.complete(newest);
    } else {
      waiting.completeExceptionally(error);
    }
  }

  private void fault(Throwable thrown) {
    newest.fault(thrown);
  }
}
