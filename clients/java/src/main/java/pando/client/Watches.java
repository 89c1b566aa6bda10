package pando.client;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import pando.client.Subscription.State;
import pando.v1.AddWatch;
import pando.v1.ResponseHeader;
import pando.v1.WatchEnded;
import pando.v1.WatchEvent;
import pando.v1.WatchInitial;
import pando.v1.WatchManyRequest;
import pando.v1.WatchManyResponse;
import pando.v1.WatchMatch;
import pando.v1.WatchStarted;

/**
 * All watches of a session, which share one WatchMany stream. Does no I/O. Used by the session's
 * thread only.
 */
final class Watches {
  /** A watch with more unread events is lagging: it leaves the stream until half are read. */
  static final int EVENTS_MAX = 10_000;

  // Cancellations in one message. Each takes at most 9 bytes.
  private static final int CANCELS_MAX = 50_000;
  // More than the id, the start revision, the tag and the length of an AddWatch take.
  private static final int FRAMING_BYTES = 32;

  /** The state that ends with a stream. */
  private static final class StreamState {
    final Map<Long, Subscription> byId = new HashMap<>(); // those that are ADDING or ACTIVE
    final Deque<Subscription> adds = new ArrayDeque<>();
    final Deque<Long> cancels = new ArrayDeque<>();
    final List<Subscription> early = new ArrayList<>();
    // The events of a revision that is not complete yet, and the watches that they are for.
    final List<WatchEvent> events = new ArrayList<>();
    final List<WatchMatch> matches = new ArrayList<>();
    long server;
    long startedAt; // the server's revision when a watch last started
    long progress; // of the last message
    long highest; // of all messages
    long epoch; // counts the messages whose progress was the highest so far
    long report; // the report_revision that is outstanding, or 0
    boolean reportDue; // it is not sent yet
  }

  private final Runnable changed;
  private final Set<Subscription> all = new LinkedHashSet<>();
  private StreamState stream = new StreamState();
  private long lastId;
  private int active;
  private int starting; // those that are QUEUED, ADDING or EARLY
  private int resuming; // those that have started once, and are QUEUED or ADDING

  /**
   * Calls {@code changed} when there may be a request to send, or replies that wait may be due. It
   * must act later, not within the call.
   */
  Watches(Runnable changed) {
    this.changed = changed;
  }

  void add(Subscription watch) {
    all.add(watch);
    queue(watch);
  }

  void remove(Subscription watch) {
    if (all.remove(watch)) {
      cancel(watch);
      move(watch, State.DETACHED);
      changed.run();
    }
  }

  /** Adds a lagging watch to the stream again. */
  void resume(Subscription watch) {
    if (watch.state == State.LAGGING) {
      queue(watch);
    }
  }

  /** Returns whether all events that precede a reply with this header are delivered. */
  boolean told(ResponseHeader header) {
    if (resuming > 0) {
      return false;
    }
    boolean elsewhere = header.getServerId() != stream.server;
    // stream_revision covers only the watches that the same server had by then.
    long due =
        elsewhere
            ? header.getRevision()
            : Math.max(
                header.getStreamRevision(), Math.min(header.getRevision(), stream.startedAt));
    if (active == 0 || stream.progress >= due) {
      return true;
    }
    if (elsewhere || due > header.getStreamRevision()) {
      askForReport(due);
    }
    return false;
  }

  /** Returns whether a watch waits for the server to start or to resume it. */
  boolean awaitServer() {
    return starting > 0;
  }

  /** Tells each receiver that the stream is down or late. */
  void reportStall() {
    List.copyOf(all).forEach(watch -> watch.receiver.stalled());
  }

  /** Returns the next message to send, if there is something to say. */
  Optional<WatchManyRequest.Builder> request() {
    WatchManyRequest.Builder request = WatchManyRequest.newBuilder();
    if (stream.reportDue) {
      stream.reportDue = false;
      request.setReportRevision(stream.report);
    }
    while (!stream.cancels.isEmpty() && request.getCancelCount() < CANCELS_MAX) {
      request.addCancel(stream.cancels.remove());
    }
    // Not together with cancellations, because one watch may fill a message.
    for (int bytes = 0; request.getCancelCount() == 0 && !stream.adds.isEmpty(); ) {
      Subscription watch = stream.adds.element();
      if (watch.state == State.QUEUED) {
        bytes += watch.request.getSerializedSize() + FRAMING_BYTES;
        if (bytes > Backlog.MESSAGE_BYTES_MAX && request.getAddCount() > 0) {
          break;
        }
        request.addAdd(send(watch));
      }
      stream.adds.remove();
    }
    boolean empty =
        request.getAddCount() + request.getCancelCount() == 0 && request.getReportRevision() == 0;
    return empty ? Optional.empty() : Optional.of(request);
  }

  /** Applies a message of the stream. */
  void take(WatchManyResponse response) {
    stream.server = response.getHeader().getServerId();
    for (WatchInitial part : response.getInitialList()) {
      Subscription watch = stream.byId.get(part.getWatchId());
      if (watch != null) {
        watch.initial.addAll(part.getNodesList());
      }
    }
    for (WatchStarted started : response.getStartedList()) {
      Subscription watch = stream.byId.get(started.getWatchId());
      if (watch != null) {
        stream.startedAt = response.getHeader().getRevision();
        start(watch, started.getProgressRevision());
      }
    }
    deliver(response);
    for (WatchEnded ended : response.getEndedList()) {
      Subscription watch = stream.byId.remove(ended.getWatchId());
      if (watch != null) {
        drop(watch, PandoException.of(ended.getError()));
      }
    }
    advance(response.getProgressRevision());
  }

  /** Prepares the watches for a new stream. */
  void disconnected() {
    for (Subscription watch : all) {
      // A watch that starts in the past lowers the stream's progress, and shares the highest one
      // once that is reached again.
      if (watch.state == State.ACTIVE && watch.epoch < stream.epoch) {
        watch.cursor = Math.max(watch.cursor, stream.highest);
      }
    }
    stream = new StreamState();
    // The oldest first, so that the server reads its past changes once.
    all.stream()
        .filter(watch -> watch.state != State.LAGGING)
        .sorted(Comparator.comparingLong(watch -> watch.cursor))
        .forEachOrdered(this::queue);
  }

  /** Ends all watches, with their stream. */
  void end(PandoException why) {
    stream = new StreamState();
    List.copyOf(all).forEach(watch -> drop(watch, why));
  }

  private AddWatch.Builder send(Subscription watch) {
    watch.id = ++lastId;
    watch.initial.clear();
    stream.byId.put(watch.id, watch);
    move(watch, State.ADDING);
    return AddWatch.newBuilder()
        .setWatchId(watch.id)
        .addAllTargets(watch.request.getTargetsList())
        .setStartRevision(watch.begun ? watch.cursor + 1 : watch.request.getStartRevision())
        .setSendInitial(!watch.begun && watch.request.getSendInitial());
  }

  private void start(Subscription watch, long cursor) {
    watch.cursor = cursor;
    watch.epoch = stream.epoch;
    if (watch.begun) {
      move(watch, State.ACTIVE);
    } else if (watch.request.getStartRevision() == 0 && cursor < watch.floor) {
      // Behind a proxy, the stream's server can be behind what the session has seen on another.
      cancel(watch);
      move(watch, State.EARLY);
      stream.early.add(watch);
    } else {
      move(watch, State.ACTIVE);
      watch.begun = true;
      var initial = List.copyOf(watch.initial);
      watch.initial.clear();
      watch.receiver.started(initial, cursor);
    }
  }

  /** Gives the events of complete revisions to their watches. */
  private void deliver(WatchManyResponse response) {
    List<WatchEvent> events = stream.events;
    events.addAll(response.getEventsList());
    stream.matches.addAll(response.getMatchesList());
    int complete = events.size();
    while (response.getPartial()
        && complete > 0
        && events.get(complete - 1).getRevision() == events.get(events.size() - 1).getRevision()) {
      complete--;
    }
    Map<Subscription, List<WatchEvent>> batches = new LinkedHashMap<>();
    for (int i = 0; i < complete; i++) {
      for (long id : stream.matches.get(i).getWatchIdsList()) {
        Subscription watch = stream.byId.get(id);
        if (watch != null) {
          batches.computeIfAbsent(watch, key -> new ArrayList<>()).add(watch.own(events.get(i)));
          watch.cursor = events.get(i).getRevision();
        }
      }
    }
    events.subList(0, complete).clear();
    stream.matches.subList(0, complete).clear();
    batches.forEach(this::deliver);
  }

  private void deliver(Subscription watch, List<WatchEvent> events) {
    if (watch.state != State.ACTIVE) {
      return; // the receiver of another has removed it
    }
    // Before the events can be taken, because their reader must see it to resume the watch.
    if (watch.receiver.overflows(events.size())) {
      cancel(watch);
      move(watch, State.LAGGING);
    }
    watch.receiver.events(events);
  }

  private void advance(long progress) {
    stream.progress = progress;
    if (progress >= stream.highest) {
      stream.highest = progress;
      stream.epoch++;
    }
    if (progress >= stream.report) {
      stream.report = 0;
      stream.reportDue = false;
    }
    for (Subscription watch : stream.early) {
      if (watch.state == State.EARLY && progress < watch.floor) {
        askForReport(watch.floor);
      } else if (watch.state == State.EARLY) {
        queue(watch);
      }
    }
    stream.early.removeIf(watch -> watch.state != State.EARLY);
  }

  private void move(Subscription watch, State state) {
    count(watch, -1);
    watch.state = state;
    count(watch, 1);
  }

  private void count(Subscription watch, int change) {
    switch (watch.state) {
      case ACTIVE -> active += change;
      case QUEUED, ADDING, EARLY -> {
        starting += change;
        resuming += watch.begun ? change : 0;
      }
      case DETACHED, LAGGING -> {}
    }
  }

  private void queue(Subscription watch) {
    move(watch, State.QUEUED);
    stream.adds.add(watch);
    changed.run();
  }

  /** Takes a watch off the stream. Whatever still arrives for its id is ignored. */
  private void cancel(Subscription watch) {
    if (stream.byId.remove(watch.id) != null) {
      stream.cancels.add(watch.id);
      changed.run();
    }
  }

  private void drop(Subscription watch, PandoException why) {
    if (all.remove(watch)) {
      move(watch, State.DETACHED);
      watch.receiver.ended(why);
    }
  }

  private void askForReport(long revision) {
    if (stream.report == 0) {
      stream.report = revision;
      stream.reportDue = true;
      changed.run();
    }
  }
}
