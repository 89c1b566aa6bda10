package pando.client;

import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.WeakHashMap;

/** Distributes the events of a session to feeds. Thread-safe. */
final class SessionEvents {
  // Weak, so that a feed lives only as long as the program uses it.
  private final Set<Feed<SessionEvent>> feeds = Collections.newSetFromMap(new WeakHashMap<>());
  private SessionEvent last;
  private boolean ended;
  private PandoException error;

  synchronized SessionEvent last() {
    return last;
  }

  /** Returns a feed that begins with the latest event. */
  synchronized Feed<SessionEvent> feed() {
    Feed<SessionEvent> feed = new Feed<>();
    feed.put(List.of(last));
    if (ended) {
      feed.end(error);
    } else {
      feeds.add(feed);
    }
    return feed;
  }

  synchronized void emit(SessionEvent event) {
    last = event;
    ended = false;
    feeds.forEach(feed -> feed.put(List.of(event)));
  }

  /** Ends the feeds, and those that are made before the next event, with an error or null. */
  synchronized void end(PandoException why) {
    error = why;
    ended = true;
    feeds.forEach(feed -> feed.end(error));
    feeds.clear();
  }
}
