package pando.client;

import io.grpc.Channel;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import pando.v1.PipelineOperation;
import pando.v1.PipelineRequest;
import pando.v1.PipelineResponse;
import pando.v1.PipelineResult;
import pando.v1.RequestHeader;
import pando.v1.ResponseHeader;
import pando.v1.TreeServiceGrpc;

/**
 * The stream of a session's operations. The first message attaches the session to the server. After
 * that, requests sent to earlier servers no longer take effect. It ends the link if the server owes
 * results and stays silent. Used by the session's thread only.
 */
final class Pipeline {
  // Temporary errors: the operation is resent to another server.
  private static final Set<String> TEMPORARY =
      Set.of("NO_LEADER", "BEHIND", "OVERLOADED", "TIMEOUT");

  private final Link link;
  private final Lease lease;
  private final Loop loop;
  private final Backlog backlog;
  private final SilenceLimit limit;
  private final Stream<PipelineRequest, PipelineResponse> stream;
  private final CompletableFuture<ResponseHeader> attached = new CompletableFuture<>();
  // The callers of checks, which have the request id 0 and are answered in order.
  private final Deque<Consumer<PipelineResult>> checkers = new ArrayDeque<>();
  private boolean serving;
  private int owed; // results, also for operations whose callers have given up
  private long silentSince; // a time of the link's clock; valid while results are owed
  private Loop.Timer silence; // null: none is scheduled

  Pipeline(
      Channel channel, Link link, Lease lease, Loop loop, Backlog backlog, SilenceLimit limit) {
    this.link = link;
    this.lease = lease;
    this.loop = loop;
    this.backlog = backlog;
    this.limit = limit;
    stream = new Stream<>(channel, TreeServiceGrpc.getPipelineMethod(), this::receive, link::fail);
    stream.send(PipelineRequest.newBuilder().setHeader(lease.header()).build());
  }

  CompletableFuture<ResponseHeader> attached() {
    return attached;
  }

  /** Starts sending operations. */
  void serve() {
    serving = true;
    send();
  }

  /** Sends the operations that wait, unless too many messages are unanswered. */
  void send() {
    if (!serving) {
      return;
    }
    for (var operations = backlog.take(); !operations.isEmpty(); operations = backlog.take()) {
      expect(operations.size());
      stream.send(message(operations));
    }
  }

  /**
   * Sends an operation that changes nothing, ahead of the backlog. Its result does not wait for the
   * events of the watches. If the stream ends first, {@code answered} is not called.
   */
  void check(PipelineOperation operation, Consumer<PipelineResult> answered) {
    checkers.add(answered);
    expect(1);
    stream.send(
        PipelineRequest.newBuilder().setHeader(lease.header()).addOperations(operation).build());
  }

  boolean awaitsCheck() {
    return !checkers.isEmpty();
  }

  void cancel() {
    serving = false;
    stream.cancel();
    if (silence != null) {
      silence.cancel();
    }
  }

  private void expect(int results) {
    if (owed == 0) {
      silentSince = link.clock.getAsLong();
    }
    owed += results;
    if (silence == null) {
      checkSilence();
    }
  }

  /** Repeats itself while results are owed, which costs less than a timer for each message. */
  private void checkSilence() {
    silence = null;
    if (owed == 0) {
      return;
    }
    Duration least = lease.timeout().dividedBy(2);
    Duration most = limit.of(least);
    Duration left = most.minusNanos(link.clock.getAsLong() - silentSince);
    if (left.isPositive()) {
      // An answer may reset the limit meanwhile.
      silence = loop.schedule(left.compareTo(least) < 0 ? left : least, this::checkSilence);
    } else {
      limit.reached();
      link.fail(
          PandoException.unavailable(
              "the server has answered no operation for " + most.toMillis() + " ms"));
    }
  }

  private PipelineRequest message(List<Operation<?>> operations) {
    RequestHeader.Builder header =
        lease.header().toBuilder()
            .setFirstOutstandingRequestId(backlog.firstOutstanding())
            .setConsistency(operations.get(0).consistency);
    PipelineRequest.Builder request = PipelineRequest.newBuilder().setHeader(header);
    operations.forEach(operation -> request.addOperations(operation.message()));
    return request.build();
  }

  private void receive(PipelineResponse response) {
    if (attached.isDone()) {
      owed -= response.getResultsCount();
      silentSince = link.clock.getAsLong();
      limit.reset();
      PipelineResponse rest = awaitsCheck() ? answerChecks(response) : response;
      if (rest.getResultsCount() > 0) {
        backlog.arrived(rest.getResultsList().getLast().getRequestId());
        link.hold(rest.getHeader(), () -> answer(rest), lost -> {});
        send();
      }
    } else {
      lease.heard(response.getHeader());
      attached.complete(response.getHeader());
    }
  }

  /** Passes the results of checks to their callers, and returns the response without them. */
  private PipelineResponse answerChecks(PipelineResponse response) {
    PipelineResponse.Builder rest = response.toBuilder().clearResults();
    for (PipelineResult result : response.getResultsList()) {
      if (result.getRequestId() == 0) {
        checkers.remove().accept(result);
      } else {
        rest.addResults(result);
      }
    }
    return rest.build();
  }

  private void answer(PipelineResponse response) {
    lease.heard(response.getHeader());
    PandoException temporary = null;
    for (PipelineResult result : response.getResultsList()) {
      Operation<?> operation = backlog.answered(result.getRequestId());
      if (result.getTransact().getDataOmitted()) {
        operation.fail(PandoException.responseLost());
        continue;
      }
      if (!result.hasError()) {
        operation.finish(result, header(response, result));
        continue;
      }
      PandoException error = PandoException.of(result.getError());
      link.noteError(error);
      if (error instanceof PandoException.SessionLost) {
        // The session ends first, so that the caller's next call goes to the successor.
        link.fail(error);
        operation.fail(error);
        return;
      }
      if (TEMPORARY.contains(error.reason())) {
        backlog.keep(operation);
        temporary = error;
      } else {
        operation.fail(error);
      }
    }
    if (temporary != null) {
      link.fail(temporary);
    } else {
      send();
    }
  }

  /** Returns the header that a response to this operation alone would have. */
  private static ResponseHeader header(PipelineResponse response, PipelineResult result) {
    return response.getHeader().toBuilder().setRevision(result.getRevision()).build();
  }
}
