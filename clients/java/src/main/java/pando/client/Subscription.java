package pando.client;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import pando.v1.EventKind;
import pando.v1.WalkEntry;
import pando.v1.WatchEvent;
import pando.v1.WatchKind;
import pando.v1.WatchRequest;
import pando.v1.WatchTarget;

/** One watch, as {@link Watches} keeps it. Used by the session's thread only. */
final class Subscription {
  /** Gets what happens to a watch, on the session's thread. */
  interface Receiver {
    /** The events follow {@code revision}, which is that of the initial state, if any. */
    void started(List<WalkEntry> initial, long revision);

    /** Takes the events of whole revisions. */
    void events(List<WatchEvent> events);

    /** The watch has ended, or could not start. Not called after {@link Watches#remove}. */
    void ended(PandoException why);

    /** Is called at least once a second while the stream of the watches is down or late. */
    default void stalled() {}

    /** Returns whether the watch must leave the stream after so many more events. */
    default boolean overflows(int events) {
      return false;
    }
  }

  /**
   * Where a watch is on its way to the stream.
   *
   * <pre>
   * add ──► QUEUED ──request──► ADDING ──started──► ACTIVE ──too many unread events──► LAGGING
   *           ▲                   └──started too early──► EARLY                           │
   *           └────────── a new stream; the server has caught up; half are read ──────────┘
   * </pre>
   */
  enum State {
    DETACHED,
    QUEUED,
    ADDING,
    EARLY,
    ACTIVE,
    LAGGING
  }

  private record Key(String path, WatchKind kind) {}

  final WatchRequest request;
  final Receiver receiver;
  final List<WalkEntry> initial = new ArrayList<>();
  volatile State state = State.DETACHED; // also read by the threads that take events
  boolean begun; // it has started once
  long floor; // the newest revision that the session had seen when it was added
  long id; // on the current stream
  long cursor; // events up to this revision are delivered
  long epoch; // the stream's epoch when the watch started on it

  private final Set<Key> withData; // null: all targets

  Subscription(WatchRequest request, Receiver receiver) {
    this.request = request;
    this.receiver = receiver;
    if (request.getTargetsList().stream().allMatch(WatchTarget::getWithData)) {
      withData = null;
      return;
    }
    withData = new HashSet<>();
    for (WatchTarget target : request.getTargetsList()) {
      if (target.getWithData()) {
        withData.add(new Key(target.getPath(), target.getKind()));
      }
    }
  }

  /** Returns a subscription to one target, with its state first if {@code initial}. */
  static Subscription of(WatchTarget target, boolean initial, Receiver receiver) {
    return new Subscription(
        WatchRequest.newBuilder().addTargets(target).setSendInitial(initial).build(), receiver);
  }

  /** Returns the event without data that only other watches have asked for. */
  WatchEvent own(WatchEvent event) {
    boolean asIs = withData == null || !event.hasData() || askedForData(event);
    return asIs ? event : event.toBuilder().clearData().build();
  }

  private boolean askedForData(WatchEvent event) {
    String path = event.getPath();
    if (withData.contains(new Key(path, WatchKind.WATCH_KIND_NODE))
        || (event.getKind() == EventKind.EVENT_KIND_CREATED
            && withData.contains(new Key(Paths.parent(path), WatchKind.WATCH_KIND_CHILDREN)))) {
      return true;
    }
    for (; !path.isEmpty(); path = Paths.parent(path)) {
      if (withData.contains(new Key(path, WatchKind.WATCH_KIND_SUBTREE))) {
        return true;
      }
    }
    return false;
  }
}
