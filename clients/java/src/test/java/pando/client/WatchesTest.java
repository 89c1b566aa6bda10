package pando.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import pando.v1.AddWatch;
import pando.v1.EventKind;
import pando.v1.OperationError;
import pando.v1.Reason;
import pando.v1.ResponseHeader;
import pando.v1.WalkEntry;
import pando.v1.WatchEnded;
import pando.v1.WatchEvent;
import pando.v1.WatchManyResponse;
import pando.v1.WatchMatch;
import pando.v1.WatchRequest;
import pando.v1.WatchStarted;
import pando.v1.WatchTarget;

/** Watches without a server, in situations that are hard to cause with one. */
class WatchesTest {
  private final Watches watches = new Watches(() -> {});

  private final class Reader implements Subscription.Receiver {
    final Subscription watch;
    final List<WatchEvent> events = new ArrayList<>();
    long startedAfter = -1;
    PandoException end;

    Reader(long floor, WatchTarget... targets) {
      watch =
          new Subscription(WatchRequest.newBuilder().addAllTargets(List.of(targets)).build(), this);
      watch.floor = floor;
      watches.add(watch);
    }

    @Override
    public void started(List<WalkEntry> initial, long revision) {
      startedAfter = revision;
    }

    @Override
    public boolean overflows(int more) {
      return events.size() + more > Watches.EVENTS_MAX;
    }

    @Override
    public void events(List<WatchEvent> more) {
      assertEquals(overflows(more.size()), watch.state == Subscription.State.LAGGING);
      events.addAll(more);
    }

    @Override
    public void ended(PandoException why) {
      end = why;
    }

    List<String> data() {
      return events.stream().map(event -> event.getData().toStringUtf8()).toList();
    }
  }

  private Reader started(long cursor, WatchTarget... targets) {
    Reader reader = new Reader(0, targets);
    confirm(cursor);
    return reader;
  }

  /** Starts the watches of the next request, and returns their start revisions. */
  private List<Long> confirm(long cursor) {
    var response = message(cursor);
    var adds = watches.request().orElseThrow().getAddList();
    for (AddWatch add : adds) {
      response.addStarted(
          WatchStarted.newBuilder().setWatchId(add.getWatchId()).setProgressRevision(cursor));
    }
    watches.take(response.build());
    return adds.stream().map(AddWatch::getStartRevision).toList();
  }

  private static WatchManyResponse.Builder message(long progress) {
    return WatchManyResponse.newBuilder()
        .setHeader(ResponseHeader.newBuilder().setServerId(1).setRevision(10))
        .setProgressRevision(progress);
  }

  private static WatchManyResponse.Builder with(
      WatchManyResponse.Builder message, String path, long revision, Reader... to) {
    return message
        .addEvents(
            WatchEvent.newBuilder()
                .setPath(path)
                .setRevision(revision)
                .setKind(EventKind.EVENT_KIND_CREATED)
                .setData(ByteString.copyFromUtf8("x")))
        .addMatches(
            WatchMatch.newBuilder()
                .addAllWatchIds(Stream.of(to).map(reader -> reader.watch.id).toList()));
  }

  private boolean told(long server, long revision, long streamRevision) {
    return watches.told(
        ResponseHeader.newBuilder()
            .setServerId(server)
            .setRevision(revision)
            .setStreamRevision(streamRevision)
            .build());
  }

  @Test
  void aWatchInThePastKeepsTheCursorsOfOthers() {
    started(10, Watch.node("/a"));
    watches.take(message(30).build());
    started(5, Watch.node("/b"));
    watches.take(message(7).build());
    watches.disconnected();
    assertEquals(List.of(6L, 31L), confirm(5));
    watches.take(message(40).build());
    watches.disconnected();
    assertEquals(List.of(41L, 41L), confirm(40));
  }

  @Test
  void aRevisionIsDeliveredWholeOrNotAtAll() {
    Reader reader = started(10, Watch.subtree("/"));
    watches.take(
        with(with(message(11), "/a", 11, reader), "/b", 12, reader).setPartial(true).build());
    assertEquals(1, reader.events.size());
    watches.disconnected();
    assertEquals(List.of(12L), confirm(11));
    watches.take(with(message(11), "/b", 12, reader).setPartial(true).build());
    watches.take(with(message(12), "/c", 12, reader).build());
    assertEquals(
        List.of("/a", "/b", "/c"), reader.events.stream().map(WatchEvent::getPath).toList());
  }

  @Test
  void aWatchGetsOnlyTheDataItAskedFor() {
    WatchTarget bare = Watch.subtree("/").toBuilder().setWithData(false).build();
    Reader all = started(10, Watch.subtree("/"));
    Reader none = started(10, bare);
    Reader some = started(10, bare, Watch.subtree("/a"));
    watches.take(
        with(with(message(11), "/a/b", 11, all, none, some), "/ab", 11, all, none, some).build());
    assertEquals(List.of("x", "x"), all.data());
    assertEquals(List.of("", ""), none.data());
    assertEquals(List.of("x", ""), some.data());
  }

  @Test
  void anErrorEndsOnlyItsWatch() {
    Reader old = started(4, Watch.node("/a"));
    Reader current = started(9, Watch.node("/a"));
    var error =
        OperationError.newBuilder()
            .setReason(Reason.REASON_COMPACTED)
            .putMetadata("oldest_revision", "8");
    watches.take(
        message(9)
            .addEnded(WatchEnded.newBuilder().setWatchId(old.watch.id).setError(error))
            .build());
    assertEquals(8, assertInstanceOf(PandoException.Compacted.class, old.end).oldestRevision());
    assertNull(current.end);
    watches.disconnected();
    assertEquals(List.of(10L), confirm(9));
  }

  @Test
  void aReplyWaitsForTheEventsThatPrecedeIt() {
    assertTrue(told(1, 20, 20)); // there is no watch
    started(8, Watch.node("/a"));
    assertFalse(told(1, 9, 0)); // the server did not know the watch yet
    watches.take(message(12).build());
    assertTrue(told(1, 20, 12));
    assertFalse(told(1, 20, 13));
    assertTrue(watches.request().isEmpty()); // the event is on its way
    assertFalse(told(2, 20, 0)); // of another server
    assertEquals(20, watches.request().orElseThrow().getReportRevision());
    watches.take(message(20).build());
    assertTrue(told(2, 20, 0));
    watches.disconnected();
    assertFalse(told(1, 20, 0));
    confirm(20);
    assertTrue(told(1, 20, 0));
  }

  @Test
  void aWatchDoesNotStartBeforeWhatTheSessionHasSeen() {
    Reader reader = new Reader(15, Watch.node("/a"));
    confirm(10);
    var request = watches.request().orElseThrow();
    assertEquals(1, request.getCancelCount());
    assertEquals(15, request.getReportRevision());
    assertEquals(-1, reader.startedAfter);
    watches.take(message(15).build());
    confirm(16);
    assertEquals(16, reader.startedAfter);
  }

  @Test
  void aLaggingWatchRejoinsAtItsCursor() {
    Reader reader = started(4, Watch.node("/a"));
    var many = message(5);
    IntStream.rangeClosed(0, Watches.EVENTS_MAX).forEach(i -> with(many, "/a", 5, reader));
    watches.take(many.build());
    assertEquals(1, watches.request().orElseThrow().getCancelCount());
    watches.take(message(30).build()); // without the events that it misses
    assertTrue(told(1, 40, 40));
    watches.resume(reader.watch);
    assertEquals(List.of(6L), confirm(5));
  }
}
