package pando.client;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.rpc.ErrorInfo;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import pando.v1.OperationError;
import pando.v1.Reason;

/**
 * The error of a call. Common reasons have their own classes. Match on the class or on {@link
 * #reason}, never on the message.
 */
public class PandoException extends RuntimeException {
  private static final String MAYBE_APPLIED = "maybe_applied";
  private static final String RETRIABLE = "retriable";
  private static final String BUSY = "busy";
  private static final String REASON_PREFIX = "REASON_";
  private static final Map<String, Function<Failure, PandoException>> KINDS =
      Map.ofEntries(
          Map.entry("NO_NODE", NoNode::new),
          Map.entry("NODE_EXISTS", NodeExists::new),
          Map.entry("NO_PARENT", NoParent::new),
          Map.entry("NOT_EMPTY", NotEmpty::new),
          Map.entry("BAD_VERSION", BadVersion::new),
          Map.entry("NO_CHILDREN_FOR_EPHEMERALS", Invalid::new),
          Map.entry("INVALID_PATH", Invalid::new),
          Map.entry("INVALID_ARGUMENT", Invalid::new),
          Map.entry("INVALID_ACL", Invalid::new),
          Map.entry("TOO_LARGE", Invalid::new),
          Map.entry("SESSION_EXPIRED", SessionLost::new),
          Map.entry("PERMISSION_DENIED", PermissionDenied::new),
          Map.entry("UNAUTHENTICATED", Unauthenticated::new),
          Map.entry("QUOTA_EXCEEDED", NoSpace::new),
          Map.entry("NO_SPACE", NoSpace::new),
          Map.entry("COMPACTED", Compacted::new),
          Map.entry("TIMEOUT", PandoException::timedOutOrBusy),
          Map.entry("WRONG_CLUSTER", WrongCluster::new),
          Map.entry("RESPONSE_LOST", ResponseLost::new),
          // Reasons of this package, not of the servers.
          Map.entry("NO_SERVER", Unavailable::new),
          Map.entry("COMPARE_FAILED", CompareFailed::new),
          Map.entry("CLOSED", SessionClosed::new),
          Map.entry("INTERRUPTED", Interrupted::new));

  private final Failure failure;

  private PandoException(Failure failure) {
    super(failure.text());
    this.failure = failure;
  }

  /**
   * Returns the reason, such as {@code NO_NODE}, from common.proto. {@code NO_SERVER} if the error
   * is not from a server.
   */
  public final String reason() {
    return failure.reason();
  }

  /** Returns the gRPC code. */
  public final Status.Code code() {
    return failure.code();
  }

  /** Returns details that common.proto lists, such as the expected and the actual version. */
  public final Map<String, String> metadata() {
    return failure.metadata();
  }

  /** Returns the path of the node that caused the error, or an empty string. */
  public final String path() {
    return metadata().getOrDefault("path", "");
  }

  /** Returns whether the write may have been applied, or may still be. */
  public final boolean maybeApplied() {
    return "true".equals(metadata().get(MAYBE_APPLIED));
  }

  /** Returns whether the same request may succeed later or on another server. */
  public final boolean retriable() {
    return "true".equals(metadata().get(RETRIABLE));
  }

  /**
   * Returns the index of the operation that has failed a transaction. The metadata {@code branch}
   * says whether it is one of {@code then} or of {@code else}.
   */
  public final OptionalInt failedOperation() {
    String index = metadata().get("failed_operation");
    return index == null ? OptionalInt.empty() : OptionalInt.of(Integer.parseInt(index));
  }

  // --- Creation ---------------------------------------------------------------------------------

  static PandoException make(String reason, Status.Code code, String message) {
    return make(new Failure(reason, code, message, Map.of()));
  }

  static PandoException unavailable(String message) {
    return make("NO_SERVER", Status.Code.UNAVAILABLE, message);
  }

  static PandoException responseLost() {
    return make(
        new Failure(
            "RESPONSE_LOST",
            Status.Code.DATA_LOSS,
            "the transaction was applied, but the server has not kept the data that it read",
            Map.of("maybe_applied", "true")));
  }

  static PandoException lost(String message) {
    return make("SESSION_EXPIRED", Status.Code.FAILED_PRECONDITION, message);
  }

  static PandoException closed(String message) {
    return make("CLOSED", Status.Code.CANCELLED, message);
  }

  static PandoException timedOut(Duration timeout, String why) {
    return make(
        "TIMEOUT",
        Status.Code.DEADLINE_EXCEEDED,
        "not answered within " + timeout.toMillis() + " ms" + why);
  }

  static PandoException tooLarge(Message request) {
    return make(
        "TOO_LARGE",
        Status.Code.INVALID_ARGUMENT,
        "a request of "
            + request.getSerializedSize()
            + " bytes is over the limit of "
            + Backlog.bytesMax(request));
  }

  static PandoException tooManyWaiting(int max) {
    return make(
        new Failure(
            "OVERLOADED",
            Status.Code.RESOURCE_EXHAUSTED,
            max + " calls of this session wait for locks or elections",
            Map.of(RETRIABLE, "true")));
  }

  /** The caller was interrupted, and does not know the outcome. */
  static PandoException interrupted() {
    return make(
        new Failure(
            "INTERRUPTED",
            Status.Code.CANCELLED,
            "interrupted while it waited",
            Map.of(MAYBE_APPLIED, "true")));
  }

  /** Returns the error of one operation of a Pipeline. */
  static PandoException of(OperationError error) {
    String name =
        error.getReason() == Reason.UNRECOGNIZED
            ? String.valueOf(error.getReasonValue())
            : error.getReason().name().substring(REASON_PREFIX.length());
    Status.Code code = Status.fromCodeValue(error.getCode()).getCode();
    return make(new Failure(name, code, error.getMessage(), error.getMetadataMap()));
  }

  /** Returns the error of a call. Any exception but those of Pando and gRPC is a bug. */
  static PandoException of(Throwable error) {
    if (error instanceof PandoException own) {
      return own;
    }
    if (error instanceof CompletionException wrapped && wrapped.getCause() != null) {
      return of(wrapped.getCause());
    }
    if (error instanceof StatusRuntimeException failed) {
      return of(failed.getStatus(), failed.getTrailers());
    }
    if (error instanceof StatusException failed) {
      return of(failed.getStatus(), failed.getTrailers());
    }
    PandoException fault = lost("an internal error of the client: " + error);
    fault.initCause(error);
    return fault;
  }

  static PandoException of(Status status, Metadata trailers) {
    for (var detail : StatusProto.fromStatusAndTrailers(status, trailers).getDetailsList()) {
      if (detail.is(ErrorInfo.class)) {
        try {
          ErrorInfo info = detail.unpack(ErrorInfo.class);
          if (info.getDomain().equals("pando")) {
            return make(
                new Failure(
                    info.getReason(), status.getCode(), describe(status), info.getMetadataMap()));
          }
        } catch (InvalidProtocolBufferException malformed) {
          break; // not from a Pando server
        }
      }
    }
    // Whatever its code, the status is that of a proxy or of the connection.
    return make("NO_SERVER", status.getCode(), describe(status));
  }

  /** Adds the innermost cause, which is that of the network or of TLS, to gRPC's message. */
  private static String describe(Status status) {
    String description = status.getDescription();
    String said = description == null ? status.getCode().name() : description;
    if (status.getCause() == null) {
      return said;
    }
    Throwable root = status.getCause();
    while (root.getCause() != null) {
      root = root.getCause();
    }
    return said.lines().findFirst().orElse("")
        + ": "
        + root.getClass().getSimpleName()
        + ": "
        + root.getMessage();
  }

  static PandoException make(Failure failure) {
    return KINDS.getOrDefault(failure.reason(), PandoException::new).apply(failure);
  }

  private static TimedOut timedOutOrBusy(Failure failure) {
    return failure.metadata().containsKey(BUSY) ? new LockBusy(failure) : new TimedOut(failure);
  }

  // --- Use --------------------------------------------------------------------------------------

  /** Returns whether every other server would answer the same. */
  final boolean isFinal() {
    return switch (reason()) {
      case "NO_SERVER", "WRONG_CLUSTER", "SESSION_MOVED" -> false;
      default -> !retriable();
    };
  }

  /** Returns whether the caller lacks a right, or a credential was not accepted. */
  final boolean isDenial() {
    return this instanceof PermissionDenied || this instanceof Unauthenticated;
  }

  /** Returns whether the caller is denied, or its ensemble is gone. That ends a successor. */
  final boolean isFatal() {
    return isDenial() || this instanceof WrongCluster;
  }

  /** Returns whether the server has no room for the request now, but may have later. */
  final boolean isRefusal() {
    return reason().equals("QUOTA_EXCEEDED") || retriable();
  }

  /**
   * Returns whether the error of a removal shows that the session has no node at that path. A
   * session needs no permission to remove its own ephemeral node.
   */
  final boolean showsNoOwnNode() {
    return this instanceof PermissionDenied
        || reason().equals("INVALID_PATH")
        || reason().equals("TOO_LARGE");
  }

  /**
   * Returns the error for an rpc that the program has chosen. A server may not know that rpc, or
   * not understand its request.
   */
  final PandoException ofProgramsRpc() {
    boolean isAboutRpc =
        code() == Status.Code.UNIMPLEMENTED || code() == Status.Code.INVALID_ARGUMENT;
    return this instanceof Unavailable && isAboutRpc
        ? make(code().name(), code(), failure.message())
        : this;
  }

  /** Returns the error for an unanswered operation. */
  final PandoException of(Operation<?> operation) {
    if (!operation.isWrite || !operation.sent) {
      return this;
    }
    Map<String, String> metadata = new HashMap<>(metadata());
    metadata.put(MAYBE_APPLIED, "true");
    return make(new Failure(reason(), code(), failure.message(), metadata));
  }

  /** Returns the message without the reason. */
  final String description() {
    return failure.message();
  }

  /** Returns the same error with a likely cause before its message. */
  final PandoException prefixed(String cause) {
    return make(new Failure(reason(), code(), cause + ": " + failure.message(), metadata()));
  }

  /** Returns the error for a wait that a server has ended because others hold {@code path}. */
  final PandoException asBusy(String path) {
    Map<String, String> metadata = new HashMap<>(metadata());
    metadata.put(BUSY, "true");
    return make(new Failure(reason(), code(), path + " is held by others", metadata));
  }

  /** Returns the error of a transaction as its failed operation alone would have given it. */
  final PandoException outsideTransaction() {
    return without("branch", "failed_operation");
  }

  /** Returns the error of a transaction that has no operations, and so cannot have written. */
  final PandoException notApplied() {
    return without(MAYBE_APPLIED);
  }

  private PandoException without(String... keys) {
    Map<String, String> metadata = new HashMap<>(metadata());
    List.of(keys).forEach(metadata::remove);
    return make(new Failure(reason(), code(), failure.message(), metadata));
  }

  /** Returns a copy with the current thread's stack trace, and this exception as the cause. */
  final PandoException rethrown() {
    PandoException here = make(failure);
    here.initCause(this);
    return here;
  }

  // --- Classes ----------------------------------------------------------------------------------

  /** The node does not exist. */
  public static final class NoNode extends PandoException {
    private NoNode(Failure failure) {
      super(failure);
    }
  }

  /** The node exists already. */
  public static final class NodeExists extends PandoException {
    private NodeExists(Failure failure) {
      super(failure);
    }
  }

  /** The parent of the node does not exist. */
  public static final class NoParent extends PandoException {
    private NoParent(Failure failure) {
      super(failure);
    }
  }

  /** The node has children. */
  public static final class NotEmpty extends PandoException {
    private NotEmpty(Failure failure) {
      super(failure);
    }
  }

  /** The node does not have the expected version. */
  public static final class BadVersion extends PandoException {
    private BadVersion(Failure failure) {
      super(failure);
    }
  }

  /**
   * The transaction was applied, but its connection broke, and the data that it read was too large
   * for the servers to keep. Do not run it again.
   */
  public static final class ResponseLost extends PandoException {
    private ResponseLost(Failure failure) {
      super(failure);
    }
  }

  /**
   * A lock's guard in {@link Transaction#commit}, or a condition of {@link
   * Transaction#commitOrFail}, is false.
   */
  public static final class CompareFailed extends PandoException {
    private CompareFailed(Failure failure) {
      super(failure);
    }
  }

  /** The request is invalid: a path, another argument, an ACL, or its size. */
  public static final class Invalid extends PandoException {
    private Invalid(Failure failure) {
      super(failure);
    }
  }

  /** The session has ended. Its ephemeral nodes are deleted, or will be. */
  public static final class SessionLost extends PandoException {
    private SessionLost(Failure failure) {
      super(failure);
    }
  }

  /** The program has closed the session. */
  public static final class SessionClosed extends PandoException {
    private SessionClosed(Failure failure) {
      super(failure);
    }
  }

  /** The ACL does not permit the request. */
  public static final class PermissionDenied extends PandoException {
    private PermissionDenied(Failure failure) {
      super(failure);
    }
  }

  /** A credential was not accepted. */
  public static final class Unauthenticated extends PandoException {
    private Unauthenticated(Failure failure) {
      super(failure);
    }
  }

  /** A quota or a server's disk is full. */
  public static final class NoSpace extends PandoException {
    private NoSpace(Failure failure) {
      super(failure);
    }
  }

  /** Changes since the start revision have been discarded. Read the state again. */
  public static final class Compacted extends PandoException {
    private Compacted(Failure failure) {
      super(failure);
    }

    /** Returns the lowest revision from which a watch can start. */
    public long oldestRevision() {
      return Long.parseLong(metadata().getOrDefault("oldest_revision", "0"));
    }
  }

  /**
   * The call was not answered in time. See {@link #maybeApplied} for what this means for a write.
   */
  public static sealed class TimedOut extends PandoException {
    private TimedOut(Failure failure) {
      super(failure);
    }
  }

  /**
   * A server has ended the wait for a lock or a leadership, because others hold it. Its metadata
   * has {@code busy}. If no server says so in time, the error is {@link Unavailable} instead.
   */
  public static final class LockBusy extends TimedOut {
    private LockBusy(Failure failure) {
      super(failure);
    }
  }

  /** The server belongs to another ensemble. */
  public static final class WrongCluster extends PandoException {
    private WrongCluster(Failure failure) {
      super(failure);
    }
  }

  /** No server answered. */
  public static final class Unavailable extends PandoException {
    private Unavailable(Failure failure) {
      super(failure);
    }
  }

  /** The waiting thread was interrupted. Its interrupt status is set. */
  public static final class Interrupted extends PandoException {
    private Interrupted(Failure failure) {
      super(failure);
    }
  }
}
