package pando.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import pando.v1.CheckOperation;
import pando.v1.Compare;
import pando.v1.CompareRelation;
import pando.v1.CompareSubject;
import pando.v1.CreateRequest;
import pando.v1.DeleteRequest;
import pando.v1.GetRequest;
import pando.v1.SetAclRequest;
import pando.v1.SetRequest;
import pando.v1.TransactOperation;
import pando.v1.TransactRequest;
import pando.v1.TransactResponse;

/**
 * Builds a transaction. Not thread-safe.
 *
 * <pre>
 * session.transaction().when(version("/a", 3)).set("/a", "new").otherwise().get("/a").commit()
 * </pre>
 *
 * <p>All conditions but {@link #exists} and {@link #missing} are false if their node does not
 * exist.
 */
public final class Transaction {
  private final AsyncTree tree;
  private final TransactRequest.Builder request = TransactRequest.newBuilder();
  private boolean otherwise;

  Transaction(AsyncTree tree) {
    this.tree = tree;
  }

  /** Is true if the node exists. */
  public static Compare exists(String path) {
    return equal(path, CompareSubject.COMPARE_SUBJECT_EXISTS).setNumber(1).build();
  }

  /** Is true if the node does not exist. */
  public static Compare missing(String path) {
    return equal(path, CompareSubject.COMPARE_SUBJECT_EXISTS).setNumber(0).build();
  }

  /** Is true if the node has this version. */
  public static Compare version(String path, long version) {
    return equal(path, CompareSubject.COMPARE_SUBJECT_VERSION).setNumber(version).build();
  }

  /** Is true if the node was created at this revision. */
  public static Compare createRevision(String path, long revision) {
    return equal(path, CompareSubject.COMPARE_SUBJECT_CREATE_REVISION).setNumber(revision).build();
  }

  /** Is true if the node's data was last set at this revision. */
  public static Compare modifyRevision(String path, long revision) {
    return equal(path, CompareSubject.COMPARE_SUBJECT_MODIFY_REVISION).setNumber(revision).build();
  }

  /** Is true if the node has this data. */
  public static Compare data(String path, byte[] data) {
    return equal(path, CompareSubject.COMPARE_SUBJECT_DATA)
        .setData(ByteString.copyFrom(data))
        .build();
  }

  /** Is true if the node has this text, as UTF-8. */
  public static Compare data(String path, String data) {
    return data(path, data.getBytes(UTF_8));
  }

  /** Adds conditions. The operations before {@link #otherwise} run if all are true. */
  public Transaction when(Compare... conditions) {
    request.addAllCompares(List.of(conditions));
    return this;
  }

  /** Begins the operations that run if a condition is false. */
  public Transaction otherwise() {
    otherwise = true;
    return this;
  }

  /** Creates a persistent node. */
  public Transaction create(String path, byte[] data) {
    return create(
        CreateRequest.newBuilder().setPath(path).setData(ByteString.copyFrom(data)).build());
  }

  /** Creates a persistent node with text, as UTF-8. */
  public Transaction create(String path, String data) {
    return create(path, data.getBytes(UTF_8));
  }

  /** Creates a node. */
  public Transaction create(CreateRequest create) {
    return add(TransactOperation.newBuilder().setCreate(create));
  }

  /** Replaces a node's data. */
  public Transaction set(String path, byte[] data) {
    return set(SetRequest.newBuilder().setPath(path).setData(ByteString.copyFrom(data)).build());
  }

  /** Replaces a node's data by text, as UTF-8. */
  public Transaction set(String path, String data) {
    return set(path, data.getBytes(UTF_8));
  }

  /** Replaces a node's data, if it has the expected version. */
  public Transaction set(SetRequest set) {
    return add(TransactOperation.newBuilder().setSet(set));
  }

  /** Deletes a node. */
  public Transaction delete(String path) {
    return delete(DeleteRequest.newBuilder().setPath(path).build());
  }

  /** Deletes a node or a subtree. */
  public Transaction delete(DeleteRequest delete) {
    return add(TransactOperation.newBuilder().setDelete(delete));
  }

  /** Replaces a node's ACL. See {@link Acls#parse}. */
  public Transaction setAcl(String path, String... acl) {
    var setAcl = SetAclRequest.newBuilder().setPath(path).addAllAcl(Acls.parse(acl));
    return add(TransactOperation.newBuilder().setSetAcl(setAcl));
  }

  /** Fails the transaction unless the node has this version. */
  public Transaction check(String path, long version) {
    var check = CheckOperation.newBuilder().setPath(path).setExpectedVersion(version);
    return add(TransactOperation.newBuilder().setCheck(check));
  }

  /** Reads a node. */
  public Transaction get(String path) {
    return add(TransactOperation.newBuilder().setGet(GetRequest.newBuilder().setPath(path)));
  }

  /**
   * Runs the transaction. If an operation fails, none takes effect, and {@link
   * PandoException#failedOperation} says which it was.
   *
   * <p>If the guard of a lock is false and there are no operations after {@link #otherwise}, it
   * throws {@link PandoException.CompareFailed}. Any other false condition is no error: see {@code
   * getComparedTrue}, or use {@link #commitOrFail}.
   */
  public TransactResponse commit() {
    Tree.refuseIfInterrupted();
    return Tree.await(commitOn(tree.direct()));
  }

  /** Is the same as {@link #commit}, without blocking. */
  public CompletableFuture<TransactResponse> commitAsync() {
    return tree.deliver(commitOn(tree.direct()));
  }

  /**
   * Is like {@link #commit}, but throws {@link PandoException.CompareFailed} if any condition is
   * false. The operations after {@link #otherwise} have then been applied.
   */
  public TransactResponse commitOrFail() {
    return requireTrue(new Tree(tree).transact(request.build()));
  }

  /** Is the same as {@link #commitOrFail}, without blocking. */
  public CompletableFuture<TransactResponse> commitOrFailAsync() {
    CompletableFuture<TransactResponse> sent = send();
    return cancelling(sent, sent.thenApply(Transaction::requireTrue));
  }

  /** Runs the transaction, and takes no false condition for an error. */
  CompletableFuture<TransactResponse> send() {
    return tree.transact(request.build());
  }

  private CompletableFuture<TransactResponse> commitOn(AsyncTree direct) {
    TransactRequest built = request.build();
    CompletableFuture<TransactResponse> sent = direct.transact(built);
    List<Compare> guards = built.getComparesList().stream().filter(Transaction::isGuard).toList();
    if (guards.isEmpty() || built.getElseOperationsCount() > 0) {
      return sent;
    }
    return cancelling(
        sent,
        sent.thenCompose(response -> {
          if (response.getComparedTrue() || guards.size() == built.getComparesCount()) {
            return CompletableFuture.completedFuture(requireTrue(response));
          }
          // A guard never becomes true again. So if all are true now, another condition was false.
          return direct
              .transact(TransactRequest.newBuilder().addAllCompares(guards).build())
              .handle((alone, thrown) -> {
                if (thrown != null) {
                  throw PandoException.of(thrown).notApplied();
                }
                requireTrue(alone);
                return response;
              });
        }));
  }

  /** Returns a future that completes like {@code outcome}. Cancelling it cancels {@code sent}. */
  private static CompletableFuture<TransactResponse> cancelling(
      CompletableFuture<?> sent, CompletableFuture<TransactResponse> outcome) {
    var given = new CompletableFuture<TransactResponse>();
    Loop.forward(outcome, given);
    given.whenComplete((response, thrown) -> sent.cancel(false));
    return given;
  }

  /** Returns whether the condition has the form that {@link HeldLock#guard} gives it. */
  private static boolean isGuard(Compare condition) {
    String path = condition.getPath();
    return condition.getSubject() == CompareSubject.COMPARE_SUBJECT_CREATE_REVISION
        && condition.getRelation() == CompareRelation.COMPARE_RELATION_EQUAL
        && path.startsWith("session-", path.lastIndexOf('/') + 1);
  }

  private static TransactResponse requireTrue(TransactResponse response) {
    if (!response.getComparedTrue()) {
      throw PandoException.make(
          "COMPARE_FAILED",
          Status.Code.FAILED_PRECONDITION,
          "a condition of the transaction is false");
    }
    return response;
  }

  private Transaction add(TransactOperation.Builder operation) {
    if (otherwise) {
      request.addElseOperations(operation);
    } else {
      request.addThenOperations(operation);
    }
    return this;
  }

  private static Compare.Builder equal(String path, CompareSubject subject) {
    return Compare.newBuilder()
        .setPath(path)
        .setSubject(subject)
        .setRelation(CompareRelation.COMPARE_RELATION_EQUAL);
  }
}
