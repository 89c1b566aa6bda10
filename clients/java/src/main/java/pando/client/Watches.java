package pando.client;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.stream.Stream;
import pando.v1.RequestHeader;
import pando.v1.ResponseHeader;
import pando.v1.WatchEvent;
import pando.v1.WatchRequest;
import pando.v1.WatchResponse;

/**
 * All watches of a session, on one stream.
 *
 * <p>A reply must wait for the events that precede it. Its {@code stream_revision} covers all
 * streams of the session together, and a stream without events reports its progress only once a
 * second, so separate streams would delay replies. Each watch has its own cursor: the stream starts
 * at the lowest one, and each watch takes the events above its own.
 *
 * <p>Used by the session's thread only, except {@link #close} and {@link #resume}.
 */
final class Watches {
  static final int TARGETS_MAX = 10_000;

  private static final long NEVER = Long.MAX_VALUE;

  private final Executor loop;
  private final Runnable changed;
  private final Runnable moved;
  private final List<Watch> all = new ArrayList<>();
  private final List<WatchEvent> partial = new ArrayList<>();
  private long openedAt = NEVER;

  /**
   * Calls {@code changed} when the stream must be reopened, before it delivers anything else, and
   * {@code moved} when replies that wait for events may be due.
   */
  Watches(Executor loop, Runnable changed, Runnable moved) {
    this.loop = loop;
    this.changed = changed;
    this.moved = moved;
  }

  void add(Watch watch) {
    long count = all.stream().mapToLong(other -> other.targets.size()).sum();
    if (count + watch.targets.size() > TARGETS_MAX) {
      throw PandoException.make(
          "TOO_LARGE",
          io.grpc.Status.Code.INVALID_ARGUMENT,
          "a session watches at most " + TARGETS_MAX + " targets");
    }
    watch.home = this;
    all.add(watch);
    change();
  }

  /** Removes a watch. Thread-safe. */
  void close(Watch watch) {
    loop.execute(
        () -> {
          if (all.remove(watch)) {
            change();
          }
        });
  }

  /** Adds a lagging watch to the stream again. Thread-safe. */
  void resume(Watch watch) {
    loop.execute(
        () -> {
          if (watch.lagging) {
            watch.lagging = false;
            change();
          }
        });
  }

  /** Returns the request that opens the stream, if there is something to watch. */
  Optional<WatchRequest> request(RequestHeader header) {
    disconnected();
    if (live().findAny().isEmpty()) {
      return Optional.empty();
    }
    WatchRequest.Builder request =
        WatchRequest.newBuilder()
            .setHeader(header)
            .setStartRevision(cursor() + 1)
            .setBatchRevisions(true);
    live().forEach(watch -> request.addAllTargets(watch.targets));
    return Optional.of(request.build());
  }

  void disconnected() {
    openedAt = NEVER;
    partial.clear();
  }

  /** Gives the events of a message to the watches. */
  void take(WatchResponse response) {
    if (openedAt == NEVER) {
      openedAt = response.getHeader().getRevision();
    }
    partial.addAll(response.getEventsList());
    if (response.getPartial()) {
      return; // a new stream would start this revision again
    }
    List<WatchEvent> events = List.copyOf(partial);
    partial.clear();
    boolean lags = false;
    for (Watch watch : live().toList()) {
      List<WatchEvent> wanted = events.stream().filter(watch::wants).toList();
      watch.cursor = Math.max(watch.cursor, response.getProgressRevision());
      // Set before the events can be taken, because their reader must see it to resume the watch.
      watch.lagging = watch.size() + wanted.size() > Watch.EVENTS_MAX;
      watch.put(wanted);
      lags |= watch.lagging;
    }
    if (lags) {
      change();
    } else {
      moved.run();
    }
  }

  /** Ends the watches that need changes below the error's oldest revision. */
  void compacted(PandoException.Compacted error) {
    List<Watch> gone = live().filter(watch -> watch.cursor + 1 < error.oldestRevision()).toList();
    if (gone.isEmpty()) {
      gone = live().toList();
    }
    all.removeAll(gone);
    gone.forEach(watch -> watch.end(error));
    change();
  }

  /** Returns whether all events that precede a reply with this header are delivered. */
  boolean told(ResponseHeader header) {
    // When the server sent a reply as old as the stream, it may not have known the stream.
    long due = header.getRevision() <= openedAt ? header.getRevision() : header.getStreamRevision();
    return due <= cursor();
  }

  /** Ends all watches, with an error unless that is null. */
  void end(PandoException error) {
    all.forEach(watch -> watch.end(error));
    all.clear();
  }

  private Stream<Watch> live() {
    return all.stream().filter(watch -> !watch.lagging);
  }

  private long cursor() {
    return live().mapToLong(watch -> watch.cursor).min().orElse(NEVER);
  }

  private void change() {
    changed.run();
    moved.run();
  }
}
