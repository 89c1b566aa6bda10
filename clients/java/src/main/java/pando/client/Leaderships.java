package pando.client;

import java.util.Iterator;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;

/**
 * A candidate that queues again after each leadership, also after a lost session.
 *
 * <pre>
 * try (Leaderships terms = session.leaderships("/scheduler", address)) {
 *   for (Leadership term : terms) {
 *     workUntil(term.lost());
 *   }
 * }
 * </pre>
 *
 * <p>Each step resigns the previous leadership and waits for the next. The loop ends when this or
 * the session is closed. It throws {@link PandoException} after an interrupt, or if a campaign
 * cannot succeed. One thread iterates, and any thread may close.
 */
public final class Leaderships implements Iterable<Leadership>, AutoCloseable {
  private final Lineage lineage;
  private final String path;
  private final byte[] data;
  // Guarded by this.
  private CompletableFuture<Leadership> campaign; // the latest one, or null
  private Thread candidate;
  private boolean closed;

  Leaderships(Lineage lineage, String path, byte[] data) {
    this.lineage = lineage;
    this.path = path;
    this.data = data;
  }

  @Override
  public Iterator<Leadership> iterator() {
    return java.util.stream.Stream.generate(this::next).takeWhile(Objects::nonNull).iterator();
  }

  /** Resigns, or leaves the queue. If another thread leads, its {@code lost()} completes. */
  @Override
  public void close() {
    Leadership term;
    synchronized (this) {
      closed = true;
      term = withdraw();
      if (term != null && !Thread.currentThread().equals(candidate)) {
        term.revoke(PandoException.closed("the candidacy for " + path + " was closed"));
      }
    }
    if (term != null) {
      term.resign();
    }
  }

  /** Returns null once this or the session is closed. */
  private Leadership next() {
    while (true) {
      try {
        Leadership previous = withdraw();
        if (previous != null) {
          previous.resign();
        }
        Tree.refuseIfInterrupted();
        return Tree.await(enter(), Leadership::releaseAsync);
      } catch (CancellationException withdrawn) {
        return null;
      } catch (PandoException failed) {
        if (lineage.isClosed()) {
          return null;
        }
        if (!Lineage.passes(failed, true)) {
          throw failed;
        }
        var paused = new CompletableFuture<Void>();
        lineage.repeat(failed, () -> paused.complete(null));
        Tree.await(paused);
      }
    }
  }

  private synchronized CompletableFuture<Leadership> enter() {
    if (closed) {
      throw new CancellationException();
    }
    candidate = Thread.currentThread();
    campaign = lineage.current().tree().campaign(path, data);
    return campaign;
  }

  /** Cancels the latest campaign. Returns its leadership if it was won, and otherwise null. */
  private synchronized Leadership withdraw() {
    CompletableFuture<Leadership> latest = campaign;
    campaign = null;
    return latest == null || latest.cancel(false) || latest.isCompletedExceptionally()
        ? null
        : latest.join();
  }
}
