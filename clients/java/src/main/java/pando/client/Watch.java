package pando.client;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import pando.v1.WalkEntry;
import pando.v1.WatchEvent;
import pando.v1.WatchKind;
import pando.v1.WatchRequest;
import pando.v1.WatchTarget;

/**
 * The events of some targets, each exactly once, in order and without gaps. It ends with {@link
 * PandoException.Compacted} if changes it needs have been discarded, with {@link
 * PandoException.PermissionDenied} if an ACL hides a node that it follows, and when the session
 * ends.
 */
public final class Watch extends Feed<WatchEvent> implements AutoCloseable {
  private final Core core;
  private final Subscription subscription;
  private final CompletableFuture<Watch> started = new CompletableFuture<>();
  // Set before the watch is returned.
  private List<WalkEntry> initial;
  private long startRevision;

  private Watch(Core core, WatchRequest request) {
    this.core = core;
    subscription = new Subscription(request, new Receiver());
  }

  /** Starts a watch. Cancelling the future cancels it. */
  static CompletableFuture<Watch> start(Core core, WatchRequest request, Duration timeout) {
    Watch watch = new Watch(core, request);
    return core.loop.start(
        watch.started, timeout, () -> core.subscribe(watch.subscription), watch::close);
  }

  /** Returns a target for all changes of one node. */
  public static WatchTarget node(String path) {
    return target(path, WatchKind.WATCH_KIND_NODE).setWithData(true).build();
  }

  /** Returns a target for the creation and deletion of a node's children. */
  public static WatchTarget children(String path) {
    return target(path, WatchKind.WATCH_KIND_CHILDREN).setWithData(true).build();
  }

  /** Returns a target for all changes of a node and its descendants. */
  public static WatchTarget subtree(String path) {
    return target(path, WatchKind.WATCH_KIND_SUBTREE).setWithData(true).build();
  }

  static WatchTarget nodeWithoutData(String path) {
    return target(path, WatchKind.WATCH_KIND_NODE).build();
  }

  /** With {@code send_initial}: returns the state before the events. */
  public List<WalkEntry> initial() {
    return initial;
  }

  /** Returns the revision from which the watch has all events. */
  public long startRevision() {
    return startRevision;
  }

  /**
   * Returns whether events do not reach the watch at present: its session is suspended, its stream
   * is down or late, it has too many unread events, or it has ended.
   */
  public boolean isStale() {
    return !core.isUpToDate() || subscription.state == Subscription.State.LAGGING || hasEnded();
  }

  /** Ends the watch. */
  @Override
  public void close() {
    core.loop.execute(() -> core.watches.remove(subscription));
    end(null);
  }

  @Override
  void taken(int left) {
    if (subscription.state == Subscription.State.LAGGING && left <= Watches.EVENTS_MAX / 2) {
      core.loop.execute(() -> core.watches.resume(subscription));
    }
  }

  private static WatchTarget.Builder target(String path, WatchKind kind) {
    return WatchTarget.newBuilder().setPath(path).setKind(kind);
  }

  private final class Receiver implements Subscription.Receiver {
    @Override
    public void started(List<WalkEntry> state, long revision) {
      initial = state;
      startRevision = revision + 1;
      started.complete(Watch.this);
    }

    @Override
    public boolean overflows(int events) {
      return size() + events > Watches.EVENTS_MAX;
    }

    @Override
    public void events(List<WatchEvent> events) {
      put(events);
    }

    @Override
    public void ended(PandoException why) {
      end(why instanceof PandoException.SessionClosed ? null : why);
      started.completeExceptionally(why);
    }
  }
}
