package pando.client;

import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import pando.v1.RequestHeader;

/**
 * A session and its successors, which share a thread. Registrations, caches and observers use the
 * newest session, and continue on a new one when that is lost. Used by that thread only, except
 * what is marked thread-safe.
 */
final class Lineage {
  static final Duration REFUSED_PAUSE = Duration.ofMillis(500);
  static final Duration DENIED_PAUSE = Duration.ofSeconds(1);

  private static final Duration TEMPORARY_PAUSE = Duration.ofMillis(20);
  // A registration takes over the nodes of this many lost sessions. Older ones have long expired.
  private static final int LOST_MAX = 64;

  final Names names;
  final Renewable<Security> security;
  final Renewable<List<String>> identities;
  long renewals; // how often its sessions have finished renewing their identities
  // Thread-safe.
  final Options options;
  final Loop loop = new Loop(this::fault);
  final Completions completions = new Completions(loop);
  final SessionEvents events = new SessionEvents();
  final Semaphore waitingCalls = new Semaphore(Core.WAITING_CALLS_MAX);
  final Core first;

  private final Set<Runnable> closers = new LinkedHashSet<>();
  private final Deque<RequestHeader> lost = new ArrayDeque<>();
  private String lastRefusal; // why the last successor could not open; null after a success
  private volatile Core shown; // the session that the last of the events was about
  // Changed only while this is locked.
  private volatile Core newest; // perhaps not open yet
  private volatile boolean closed;

  Lineage(Options options) {
    this.options = options;
    names = new Names(options, loop);
    Duration callTimeMax = options.connectTimeout;
    security =
        new Renewable<>(
            "the certificates", options.securitySource, options.security, loop, callTimeMax);
    identities =
        new Renewable<>(
            "the identities", options.identitiesSource, options.identities, loop, callTimeMax);
    first = new Core(this, options.clusterId, false);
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
   * Returns whether an object retries after an error. After a denial, or if a quota or a disk is
   * full, it retries only if it has opened before; otherwise its caller gets the error.
   */
  static boolean passes(PandoException error, boolean hasOpened) {
    return (error instanceof PandoException.NoSpace || error.isDenial())
        ? hasOpened
        : isTemporary(error);
  }

  /** Asks for the credentials of a new connection. See {@link Renewable#ask}. */
  CompletableFuture<Credentials> credentials(Duration timeout) {
    return security.ask(timeout).thenCombine(identities.ask(timeout), Credentials::new);
  }

  /** Returns the ids of the latest sessions that were lost, whose nodes may still exist. */
  Collection<Long> lost() {
    // A restored ensemble may give the same ids to other clients.
    long cluster = newest.header().getClusterId();
    return lost.stream()
        .filter(one -> one.getClusterId() == cluster)
        .map(RequestHeader::getSessionId)
        .toList();
  }

  /** Repeats a step that has failed, after a pause. Thread-safe. */
  void repeat(PandoException why, Runnable step) {
    Duration pause = isTemporary(why) && !why.isRefusal() ? TEMPORARY_PAUSE : REFUSED_PAUSE;
    loop.schedule(why.isDenial() ? DENIED_PAUSE : pause, step);
  }

  /** Returns the newest session. If that has ended, starts a successor first. Thread-safe. */
  synchronized Core current() {
    if (newest.end() != null && !closed) {
      newest = new Core(this, newest.header().getClusterId(), true);
      newest.open();
    }
    return newest;
  }

  /** Is like {@link #current}, but fails once the lineage is closed. */
  CompletableFuture<Core> session() {
    return closed
        ? CompletableFuture.failedFuture(PandoException.closed("the session was closed"))
        : CompletableFuture.completedFuture(current());
  }

  /** Returns the session whose id the program sees. Thread-safe. */
  Core shown() {
    return shown;
  }

  /** Thread-safe. */
  boolean isClosed() {
    return closed;
  }

  void emit(Core core, SessionEvent event) {
    if (options.reopen || core == first) {
      shown = core;
      events.emit(event);
    }
  }

  /** Must be called when a session has ended, or could not be opened. */
  void ended(Core core, boolean wasOpen) {
    if (wasOpen) {
      lost.add(core.header());
      lastRefusal = null;
    } else if (core != first && !closed && !core.end().reason().equals(lastRefusal)) {
      lastRefusal = core.end().reason();
      Log.write(Level.WARNING, "no new session can be opened: " + core.end().getMessage());
    }
    if (lost.size() > LOST_MAX) {
      lost.remove();
    }
    if (closed || !options.reopen) {
      events.end(null);
    } else if (wasOpen) {
      current();
    } else {
      events.end(core.end());
    }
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
              synchronized (this) {
                closed = true;
              }
              List.copyOf(closers).forEach(Runnable::run);
              return newest.close();
            },
            loop)
        .thenCompose(over -> over);
  }

  private void fault(Throwable thrown) {
    newest.fault(thrown);
  }
}
