package pando.client;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import pando.v1.CampaignRequest;
import pando.v1.Consistency;
import pando.v1.CreateRequest;
import pando.v1.CreateResponse;
import pando.v1.DeleteRequest;
import pando.v1.DeleteResponse;
import pando.v1.ElectionLeader;
import pando.v1.ElectionServiceGrpc;
import pando.v1.GetAclRequest;
import pando.v1.GetAclResponse;
import pando.v1.GetRequest;
import pando.v1.GetResponse;
import pando.v1.LeaderRequest;
import pando.v1.ListRequest;
import pando.v1.ListResponse;
import pando.v1.PipelineOperation;
import pando.v1.PipelineResult;
import pando.v1.RequestHeader;
import pando.v1.ResponseHeader;
import pando.v1.SetAclRequest;
import pando.v1.SetAclResponse;
import pando.v1.SetRequest;
import pando.v1.SetResponse;
import pando.v1.SyncRequest;
import pando.v1.SyncResponse;
import pando.v1.TransactRequest;
import pando.v1.TransactResponse;
import pando.v1.TreeServiceGrpc;
import pando.v1.WalkRequest;
import pando.v1.WalkResponse;
import pando.v1.WatchRequest;
import pando.v1.WatchTarget;

/**
 * The tree, with calls that return futures. Many requests share a message. Thread-safe.
 *
 * <p>A failed future has a {@link PandoException}. Functions that depend on a future run on the
 * session's thread and must not block. Cancelling a future does not cancel a request that has been
 * sent. In the headers of requests, only {@code consistency} is used.
 */
public final class AsyncTree {
  // They are answered once other clients have left a queue.
  private static final Set<String> WAITING_METHODS = Set.of("Lock", "Campaign");

  private final Core core;
  private final Lineage lineage; // null in the trees that the client uses itself
  private final Duration timeout;
  private final boolean linearizable;

  AsyncTree(Core core, Lineage lineage, Duration timeout, boolean linearizable) {
    this.core = core;
    this.lineage = lineage;
    this.timeout = timeout;
    this.linearizable = linearizable;
  }

  /** Returns the same tree with another timeout for each call. */
  public AsyncTree within(Duration timeout) {
    return new AsyncTree(core, lineage, Options.Builder.positive(timeout), linearizable);
  }

  /** Returns the same tree with reads that see every write committed before the call. */
  public AsyncTree linearizable() {
    return new AsyncTree(core, lineage, timeout, true);
  }

  /** Creates a node. The response has its actual path, which differs if it is sequential. */
  public CompletableFuture<CreateResponse> create(CreateRequest request) {
    return write(
        PipelineOperation.newBuilder()
            .setCreate(
                Acls.withDefault(request.toBuilder().clearHeader(), core.options.defaultAcl)),
        (result, header) -> result.getCreate().toBuilder().setHeader(header).build());
  }

  /** Returns a node's data and Stat, no older than what the session has seen before. */
  public CompletableFuture<GetResponse> get(GetRequest request) {
    return read(
        request.getHeader(),
        PipelineOperation.newBuilder().setGet(request.toBuilder().clearHeader()),
        (result, header) -> result.getGet().toBuilder().setHeader(header).build());
  }

  /** Replaces a node's data, if it has the expected version. */
  public CompletableFuture<SetResponse> set(SetRequest request) {
    return write(
        PipelineOperation.newBuilder().setSet(request.toBuilder().clearHeader()),
        (result, header) -> result.getSet().toBuilder().setHeader(header).build());
  }

  /** Deletes a node, if it has the expected version. */
  public CompletableFuture<DeleteResponse> delete(DeleteRequest request) {
    return write(
        PipelineOperation.newBuilder().setDelete(request.toBuilder().clearHeader()),
        (result, header) -> result.getDelete().toBuilder().setHeader(header).build());
  }

  /** Returns a page of a node's children. */
  public CompletableFuture<ListResponse> list(ListRequest request) {
    return read(
        request.getHeader(),
        PipelineOperation.newBuilder().setList(request.toBuilder().clearHeader()),
        (result, header) -> result.getList().toBuilder().setHeader(header).build());
  }

  /** Returns a node's ACL. */
  public CompletableFuture<GetAclResponse> getAcl(GetAclRequest request) {
    return read(
        request.getHeader(),
        PipelineOperation.newBuilder().setGetAcl(request.toBuilder().clearHeader()),
        (result, header) -> result.getGetAcl().toBuilder().setHeader(header).build());
  }

  /** Replaces a node's ACL, if that has the expected version. */
  public CompletableFuture<SetAclResponse> setAcl(SetAclRequest request) {
    return write(
        PipelineOperation.newBuilder().setSetAcl(request.toBuilder().clearHeader()),
        (result, header) -> result.getSetAcl().toBuilder().setHeader(header).build());
  }

  /**
   * Applies all {@code then_operations} if every compare is true, else all {@code else_operations}.
   * If an operation fails, none is applied.
   */
  public CompletableFuture<TransactResponse> transact(TransactRequest request) {
    return write(
        PipelineOperation.newBuilder()
            .setTransact(
                Acls.withDefault(request.toBuilder().clearHeader(), core.options.defaultAcl)),
        (result, header) -> result.getTransact().toBuilder().setHeader(header).build());
  }

  /** After this, reads of the session show every write committed before the call. */
  public CompletableFuture<SyncResponse> sync() {
    return read(
        RequestHeader.getDefaultInstance(),
        PipelineOperation.newBuilder().setSync(SyncRequest.getDefaultInstance()),
        (result, header) -> result.getSync().toBuilder().setHeader(header).build());
  }

  /** Returns a subtree as of one revision. */
  public CompletableFuture<Subtree> walk(WalkRequest request) {
    return RepeatedCall.of(
            core,
            timeout,
            link ->
                link.parts(
                    TreeServiceGrpc.getWalkMethod(),
                    request.toBuilder().setHeader(header(request.getHeader())).build(),
                    WalkResponse::getHeader))
        .thenApply(Subtree::of);
  }

  /**
   * Watches targets, made by {@link Watch#node}, {@link Watch#children} and {@link Watch#subtree}.
   * Returns every later event, or every event from {@code start_revision} on. With {@code
   * send_initial}, {@link Watch#initial} has the state that the events follow. Calls of this
   * session return only once all earlier events can be taken from their watches.
   */
  public CompletableFuture<Watch> watch(WatchRequest request) {
    if (request.getTargetsList().stream().anyMatch(WatchTarget::getOnce)) {
      return CompletableFuture.failedFuture(
          PandoException.make(
              "INVALID_ARGUMENT",
              Status.Code.INVALID_ARGUMENT,
              "once is not supported: close the watch instead"));
    }
    return Watch.start(core, request, timeout);
  }

  /** Returns an empty transaction. */
  public Transaction transaction() {
    return new Transaction(this);
  }

  /**
   * Waits for the lock at {@code path}, without a limit unless the options have one; the timeout of
   * calls does not apply. Locks are granted in order of arrival. Two threads of one session exclude
   * each other like any others, so a lock is not reentrant. If the future fails or is cancelled,
   * the lock is never held. At most 500 calls of a session can wait.
   */
  public CompletableFuture<HeldLock> lock(String path, LockOptions options) {
    return Acquisition.lock(
        core, options.request.toBuilder().setName(path).build(), options.timeout);
  }

  /**
   * Enters the election at {@code path}, and waits as {@link #lock} does until it is the leader.
   * Others see {@code data}, such as the leader's address.
   */
  public CompletableFuture<Leadership> campaign(String path, byte[] data) {
    return campaign(path, data, ChronoUnit.FOREVER.getDuration());
  }

  /** Campaigns for at most this long. Zero: tries once. */
  public CompletableFuture<Leadership> campaign(String path, byte[] data, Duration wait) {
    var request = CampaignRequest.newBuilder().setName(path).setData(ByteString.copyFrom(data));
    return Acquisition.campaign(core, request.build(), Acquisition.limit(wait));
  }

  /** Returns the leader of the election at {@code path}, if there is one. */
  public CompletableFuture<Optional<ElectionLeader>> leader(String path) {
    return call(
            ElectionServiceGrpc.getLeaderMethod(), LeaderRequest.newBuilder().setName(path).build())
        .thenApply(found -> found.hasLeader() ? Optional.of(found.getLeader()) : Optional.empty());
  }

  /** Observes the election at {@code path}. Counts as one of the 500 calls that can wait. */
  public CompletableFuture<LeaderWatch> observe(String path) {
    return LeaderWatch.start(lineage, path, timeout);
  }

  /**
   * Creates an ephemeral node, with its parents, and keeps it in existence until the registration
   * or the session is closed. Fails with {@link PandoException.NodeExists} if the path is taken.
   */
  public CompletableFuture<Registration> register(String path, byte[] data) {
    return Registration.start(lineage, path, data, timeout);
  }

  /** Returns the children of a node, once they have been read. The node need not exist. */
  public CompletableFuture<Discovery> discover(String path) {
    return Discovery.of(cache(path));
  }

  /** Returns a copy of a subtree, once it has been read. The node need not exist. */
  public CompletableFuture<TreeCache> cache(String path) {
    return TreeCache.start(lineage, path, timeout);
  }

  /**
   * Calls a unary rpc of another service, such as {@code LockServiceGrpc.getLockMethod()}. The call
   * is retried until a server answers it, which is safe for every rpc outside TreeService. At most
   * 500 calls of a session can wait in Lock or Campaign. Further ones fail at once with OVERLOADED.
   */
  public <Q extends Message, A extends Message> CompletableFuture<A> call(
      MethodDescriptor<Q, A> method, Q request) {
    if (Backlog.isTooLarge(request)) {
      return CompletableFuture.failedFuture(PandoException.tooLarge(request));
    }
    FieldDescriptor field = request.getDescriptorForType().findFieldByName("header");
    // The server must know the deadline: a caller whose wait for a lock times out there leaves the
    // queue, and one whose call is cancelled keeps its place.
    CallOptions options =
        CallOptions.DEFAULT.withDeadlineAfter(timeout.toNanos(), TimeUnit.NANOSECONDS);
    boolean waits = WAITING_METHODS.contains(method.getBareMethodName());
    if (waits && !core.waitingCalls.tryAcquire()) {
      return CompletableFuture.failedFuture(PandoException.tooManyWaiting(Core.WAITING_CALLS_MAX));
    }
    CompletableFuture<A> answer =
        RepeatedCall.of(
            core,
            timeout,
            link -> {
              RequestHeader asked = (RequestHeader) request.getField(field);
              @SuppressWarnings("unchecked") // the builder is that of Q
              Q signed = (Q) request.toBuilder().setField(field, header(asked)).build();
              return link.unary(method, signed, AsyncTree::headerOf, options);
            });
    if (waits) {
      answer.whenComplete((response, error) -> core.waitingCalls.release());
    }
    return answer;
  }

  void refuseToBlock() {
    core.loop.refuseToBlock();
  }

  private RequestHeader header(RequestHeader asked) {
    return core.header().toBuilder().setConsistency(consistency(asked)).build();
  }

  private Consistency consistency(RequestHeader asked) {
    return linearizable ? Consistency.CONSISTENCY_LINEARIZABLE : asked.getConsistency();
  }

  private static ResponseHeader headerOf(Message response) {
    return (ResponseHeader)
        response.getField(response.getDescriptorForType().findFieldByName("header"));
  }

  private <A> CompletableFuture<A> write(
      PipelineOperation.Builder message, BiFunction<PipelineResult, ResponseHeader, A> answer) {
    return core.submit(new Operation<>(message.build(), true, false, timeout, answer));
  }

  private <A> CompletableFuture<A> read(
      RequestHeader asked,
      PipelineOperation.Builder message,
      BiFunction<PipelineResult, ResponseHeader, A> answer) {
    boolean all = consistency(asked) == Consistency.CONSISTENCY_LINEARIZABLE;
    return core.submit(new Operation<>(message.build(), false, all, timeout, answer));
  }
}
