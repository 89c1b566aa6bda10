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
import java.util.function.Consumer;
import java.util.function.Supplier;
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
import pando.v1.LeaderResponse;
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
 * <p>A failed future has a {@link PandoException}. Functions that depend on a future may block, and
 * call the session. They run in the order of the responses, unless one of them blocks. Cancelling a
 * future does not cancel a request that has been sent. In the headers of requests, only {@code
 * consistency} is used.
 */
public final class AsyncTree {
  // They are answered once other clients have left a queue.
  private static final Set<String> WAITING_METHODS = Set.of("Lock", "Campaign");

  final Lineage lineage;
  final Duration timeout;

  private final Supplier<Core> session; // gives the session for a call that begins now
  private final boolean linearizable;
  private final boolean direct;

  AsyncTree(Lineage lineage, Supplier<Core> session) {
    this(lineage, session, lineage.options.operationTimeout, false, false);
  }

  private AsyncTree(
      Lineage lineage,
      Supplier<Core> session,
      Duration timeout,
      boolean linearizable,
      boolean direct) {
    this.lineage = lineage;
    this.session = session;
    this.timeout = timeout;
    this.linearizable = linearizable;
    this.direct = direct;
  }

  /** Returns the same tree with another timeout for each call. */
  public AsyncTree within(Duration timeout) {
    return new AsyncTree(lineage, session, Options.Builder.positive(timeout), linearizable, direct);
  }

  /** Returns the same tree with reads that see every write committed before the call. */
  public AsyncTree linearizable() {
    return new AsyncTree(lineage, session, timeout, true, direct);
  }

  /** Creates a node. The response has its actual path, which differs if it is sequential. */
  public CompletableFuture<CreateResponse> create(CreateRequest request) {
    return write(
        PipelineOperation.newBuilder()
            .setCreate(
                Acls.withDefault(request.toBuilder().clearHeader(), lineage.options.defaultAcl)),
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

  /**
   * Replaces a node's data, or creates it as a persistent node with its missing parents and the
   * default ACL. It is one atomic request, which is applied exactly once.
   */
  public CompletableFuture<SetResponse> put(String path, byte[] data) {
    // A create without a path takes the path and the data of the set, so the data is sent once.
    CompletableFuture<TransactResponse> committed =
        new Transaction(direct())
            .when(Transaction.exists(path))
            .set(path, data)
            .otherwise()
            .create(CreateRequest.newBuilder().setCreateParents(true).build())
            .commitAsync();
    var result = new CompletableFuture<SetResponse>();
    committed.whenComplete((response, thrown) -> {
      if (thrown == null) {
        result.complete(asSet(response));
      } else {
        result.completeExceptionally(PandoException.of(thrown).outsideTransaction());
      }
    });
    result.whenComplete((response, thrown) -> committed.cancel(false));
    return deliver(result);
  }

  /** Deletes a node, if it has the expected version. */
  public CompletableFuture<DeleteResponse> delete(DeleteRequest request) {
    return write(
        PipelineOperation.newBuilder().setDelete(request.toBuilder().clearHeader()),
        (result, header) -> result.getDelete().toBuilder().setHeader(header).build());
  }

  /**
   * Returns a page of a node's children. All pages are of the first page's revision. A later page
   * fails with {@link PandoException.Compacted} once the server has forgotten that revision.
   */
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
   * If an operation fails, none is applied. {@link PandoException.ResponseLost} means that the
   * transaction was applied, and that the data that it read is gone.
   */
  public CompletableFuture<TransactResponse> transact(TransactRequest request) {
    return write(
        PipelineOperation.newBuilder()
            .setTransact(
                Acls.withDefault(request.toBuilder().clearHeader(), lineage.options.defaultAcl)),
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
    Core core = session.get();
    return deliver(
        RepeatedCall.prompt(
                core,
                timeout,
                (link, heard) ->
                    link.parts(
                        TreeServiceGrpc.getWalkMethod(),
                        request.toBuilder().setHeader(header(core, request.getHeader())).build(),
                        WalkResponse::getHeader,
                        heard))
            .thenApply(Subtree::of));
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
    return deliver(Watch.start(session.get(), request, timeout), Watch::close);
  }

  /** Returns an empty transaction. */
  public Transaction transaction() {
    return new Transaction(this);
  }

  /**
   * Waits for the lock at {@code path}, without a limit unless the options have one; the timeout of
   * calls does not apply. Locks are granted in order of arrival, and a waiter keeps its position
   * while its session lives. Two threads of one session exclude each other like any others, so a
   * lock is not reentrant. If the future fails or is cancelled, the lock is never held. At most 500
   * calls of a session can wait.
   */
  public CompletableFuture<HeldLock> lock(String path, LockOptions options) {
    return deliver(
        Acquisition.lock(
            session.get(), options.request.toBuilder().setName(path).build(), options.timeout),
        HeldLock::releaseAsync);
  }

  /**
   * Enters the election at {@code path}, and waits as {@link #lock} does until it is the leader.
   * Others see {@code data}, such as the leader's address.
   */
  public CompletableFuture<Leadership> campaign(String path, byte[] data) {
    return campaign(path, data, ChronoUnit.FOREVER.getDuration());
  }

  /** Campaigns for at most this long. Zero: tries once. See {@link LockOptions#timeout}. */
  public CompletableFuture<Leadership> campaign(String path, byte[] data, Duration wait) {
    var request = CampaignRequest.newBuilder().setName(path).setData(ByteString.copyFrom(data));
    return deliver(
        Acquisition.campaign(session.get(), request.build(), Acquisition.limit(wait)),
        HeldLock::releaseAsync);
  }

  /** Returns the leader of the election at {@code path}, if there is one. */
  public CompletableFuture<Optional<ElectionLeader>> leader(String path) {
    var request = LeaderRequest.newBuilder().setName(path).build();
    if (Backlog.isTooLarge(request)) {
      return CompletableFuture.failedFuture(PandoException.tooLarge(request));
    }
    Core core = session.get();
    return deliver(
            RepeatedCall.prompt(
                core,
                timeout,
                (link, _) ->
                    link.unary(
                        ElectionServiceGrpc.getLeaderMethod(),
                        request.toBuilder().setHeader(header(core, request.getHeader())).build(),
                        LeaderResponse::getHeader,
                        CallOptions.DEFAULT)))
        .thenApply(found -> found.hasLeader() ? Optional.of(found.getLeader()) : Optional.empty());
  }

  /** Observes the election at {@code path}. Counts as one of the 500 calls that can wait. */
  public CompletableFuture<LeaderWatch> observe(String path) {
    return deliver(LeaderWatch.start(lineage, path, timeout), LeaderWatch::close);
  }

  /**
   * Creates an ephemeral node, with its parents, and keeps it in existence until the registration
   * or the session is closed. Fails with {@link PandoException.NodeExists} if the path is taken.
   */
  public CompletableFuture<Registration> register(String path, byte[] data) {
    return deliver(
        Registration.start(lineage, path, data, timeout, false), Registration::closeAsync);
  }

  /**
   * Is like {@link #register}, but waits without a limit while another client has the path, such as
   * an earlier run of this program that has crashed.
   */
  public CompletableFuture<Registration> registerWhenFree(String path, byte[] data) {
    return registerWhenFree(path, data, ChronoUnit.FOREVER.getDuration());
  }

  /**
   * Waits for at most this long for the path, and then fails with {@link PandoException.TimedOut}.
   */
  public CompletableFuture<Registration> registerWhenFree(String path, byte[] data, Duration wait) {
    Duration limit = Acquisition.limit(Options.Builder.positive(wait));
    return deliver(Registration.start(lineage, path, data, limit, true), Registration::closeAsync);
  }

  /** Returns the children of a node, once they have been read. The node need not exist. */
  public CompletableFuture<Discovery> discover(String path) {
    return Discovery.of(cache(path));
  }

  /** Returns a copy of a subtree, once it has been read. The node need not exist. */
  public CompletableFuture<TreeCache> cache(String path) {
    return deliver(TreeCache.start(lineage, path, timeout), TreeCache::close);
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
    if (waits && !lineage.waitingCalls.tryAcquire()) {
      return CompletableFuture.failedFuture(PandoException.tooManyWaiting(Core.WAITING_CALLS_MAX));
    }
    Core core = session.get();
    CompletableFuture<A> answer =
        RepeatedCall.ofProgram(
            core,
            timeout,
            link -> {
              RequestHeader asked = (RequestHeader) request.getField(field);
              @SuppressWarnings("unchecked") // the builder is that of Q
              Q signed = (Q) request.toBuilder().setField(field, header(core, asked)).build();
              return link.unary(method, signed, AsyncTree::headerOf, options);
            });
    if (waits) {
      core.countAsQueued(answer);
    }
    return deliver(answer);
  }

  /** Returns the same tree with futures that complete on the session's thread: not for programs. */
  AsyncTree direct() {
    return new AsyncTree(lineage, session, timeout, linearizable, true);
  }

  <A> CompletableFuture<A> deliver(CompletableFuture<A> own) {
    return deliver(own, unwanted -> {});
  }

  private <A> CompletableFuture<A> deliver(CompletableFuture<A> own, Consumer<A> dispose) {
    return direct ? own : lineage.completions.deliver(own, dispose);
  }

  private RequestHeader header(Core core, RequestHeader asked) {
    return core.header().toBuilder().setConsistency(consistency(asked)).build();
  }

  private Consistency consistency(RequestHeader asked) {
    return linearizable ? Consistency.CONSISTENCY_LINEARIZABLE : asked.getConsistency();
  }

  private static SetResponse asSet(TransactResponse put) {
    var result = put.getResults(0);
    return SetResponse.newBuilder()
        .setHeader(put.getHeader())
        .setStat(put.getComparedTrue() ? result.getSet().getStat() : result.getCreate().getStat())
        .build();
  }

  private static ResponseHeader headerOf(Message response) {
    return (ResponseHeader)
        response.getField(response.getDescriptorForType().findFieldByName("header"));
  }

  private <A> CompletableFuture<A> write(
      PipelineOperation.Builder message, BiFunction<PipelineResult, ResponseHeader, A> answer) {
    return deliver(
        session
            .get()
            .submit(
                new Operation<>(
                    message.build(), true, Consistency.CONSISTENCY_UNSPECIFIED, timeout, answer)));
  }

  private <A> CompletableFuture<A> read(
      RequestHeader asked,
      PipelineOperation.Builder message,
      BiFunction<PipelineResult, ResponseHeader, A> answer) {
    return deliver(
        session
            .get()
            .submit(new Operation<>(message.build(), false, consistency(asked), timeout, answer)));
  }
}
