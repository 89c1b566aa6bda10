package pando.client;

import com.google.protobuf.Message;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.stream.Stream;
import pando.v1.PipelineOperation;

/**
 * The unanswered operations of a session, in order of their request ids.
 *
 * <pre>
 * add ──► waiting ──take──► unanswered ──answered──► done
 *            ▲                  │
 *            └──────rewind──────┘  after the Pipeline broke: all are resent, in order
 * </pre>
 *
 * <p>Used by the session's thread only.
 */
final class Backlog {
  // The servers keep 1,024 replies per session for retries. No more operations may be in flight.
  static final int UNANSWERED_MAX = 1000;
  // Operations are batched up to this size. A larger one has a message of its own.
  static final int MESSAGE_BYTES_MAX = 1 << 20;
  // No server accepts a message above 34 MiB. This leaves room for its header. A server with a
  // lower limit refuses the operation, and keeps the Pipeline.
  private static final int OPERATION_BYTES_MAX = (34 << 20) - 1024;
  // This limits all other requests. Every server accepts a message of 4 MiB.
  private static final int REQUEST_BYTES_MAX = (4 << 20) - 1024;
  // With this many messages unanswered, further operations wait and share the next message. gRPC
  // itself accepts any number of messages at once.
  static final int MESSAGES_MAX = 4;

  private Deque<Operation<?>> waiting = new ArrayDeque<>();
  private final Deque<Operation<?>> unanswered = new ArrayDeque<>();
  // The last request id of each message that is not completely answered.
  private final Deque<Long> messageEnds = new ArrayDeque<>();
  private long lastRequestId;

  /** Returns whether no server would accept a request. */
  static boolean isTooLarge(Message request) {
    return request.getSerializedSize() > bytesMax(request);
  }

  static int bytesMax(Message request) {
    return request instanceof PipelineOperation ? OPERATION_BYTES_MAX : REQUEST_BYTES_MAX;
  }

  void add(Operation<?> operation) {
    operation.number(++lastRequestId);
    waiting.add(operation);
  }

  /**
   * Returns the operations of the next message, all with the same consistency. Returns none if
   * nothing waits or too much is unanswered.
   */
  List<Operation<?>> take() {
    List<Operation<?>> taken = new ArrayList<>();
    int bytes = 0;
    while (!waiting.isEmpty()
        && unanswered.size() < UNANSWERED_MAX
        && messageEnds.size() < MESSAGES_MAX) {
      Operation<?> operation = waiting.peek();
      if (!operation.isDone()) { // cancelled or timed out otherwise
        bytes += operation.message().getSerializedSize();
        if (!taken.isEmpty()
            && (bytes > MESSAGE_BYTES_MAX || operation.consistency != taken.get(0).consistency)) {
          break;
        }
        operation.sent = true;
        unanswered.add(operation);
        taken.add(operation);
      }
      waiting.remove();
    }
    if (!taken.isEmpty()) {
      messageEnds.add(lastRequestId(taken));
    }
    return taken;
  }

  /** Returns the request id below which every operation is answered. */
  long firstOutstanding() {
    Operation<?> first = unanswered.isEmpty() ? waiting.peek() : unanswered.peek();
    return first == null ? lastRequestId + 1 : first.requestId();
  }

  /** Makes room for more messages, even if the answers up to this id still wait for events. */
  void arrived(long requestId) {
    while (!messageEnds.isEmpty() && messageEnds.element() <= requestId) {
      messageEnds.remove();
    }
  }

  /** Removes and returns the operation that an answer is for. Answers arrive in order. */
  Operation<?> answered(long requestId) {
    Operation<?> operation = unanswered.remove();
    if (operation.requestId() != requestId) {
      throw new IllegalStateException(
          "answer " + requestId + " came where " + operation.requestId() + " was due");
    }
    return operation;
  }

  /**
   * Keeps an operation that the server refused for now, to resend it after a rewind. The link must
   * end before anything else is taken.
   */
  void keep(Operation<?> operation) {
    waiting.addFirst(operation);
  }

  /** Queues all unanswered operations again, in order, before those not yet sent. */
  void rewind() {
    waiting = new ArrayDeque<>(outstanding());
    unanswered.clear();
    messageEnds.clear();
  }

  /** Returns all operations that are not done, in order. */
  List<Operation<?>> outstanding() {
    return Stream.concat(unanswered.stream(), waiting.stream())
        .filter(operation -> !operation.isDone())
        .sorted(Comparator.comparingLong(Operation::requestId))
        .toList();
  }

  private static long lastRequestId(List<Operation<?>> operations) {
    return operations.get(operations.size() - 1).requestId();
  }
}
