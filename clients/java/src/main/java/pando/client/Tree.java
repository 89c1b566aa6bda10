package pando.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import pando.v1.CreateRequest;
import pando.v1.CreateResponse;
import pando.v1.DeleteRequest;
import pando.v1.DeleteResponse;
import pando.v1.ElectionLeader;
import pando.v1.GetAclRequest;
import pando.v1.GetAclResponse;
import pando.v1.GetRequest;
import pando.v1.GetResponse;
import pando.v1.ListEntry;
import pando.v1.ListRequest;
import pando.v1.ListResponse;
import pando.v1.NodeKind;
import pando.v1.SetAclRequest;
import pando.v1.SetAclResponse;
import pando.v1.SetRequest;
import pando.v1.SetResponse;
import pando.v1.TransactRequest;
import pando.v1.TransactResponse;
import pando.v1.WalkRequest;
import pando.v1.WatchRequest;
import pando.v1.WatchTarget;

/**
 * The tree, with blocking calls. They throw {@link PandoException}. Sequential calls of one thread
 * are applied in order. An interrupt ends a call with {@link PandoException.Interrupted}, and a
 * thread that is already interrupted sends nothing. Thread-safe.
 */
public class Tree {
  // The largest page that a server gives.
  private static final int PAGE_SIZE_MAX = 10_000;

  private final AsyncTree async;
  private final AsyncTree direct;

  Tree(AsyncTree async) {
    this.async = async;
    direct = async.direct();
  }

  /** Returns the same tree with calls that return futures. */
  public final AsyncTree async() {
    return async;
  }

  /**
   * Returns the same tree with another timeout for each call: {@code
   * session.within(ofSeconds(1)).get(path)}.
   */
  public final Tree within(Duration timeout) {
    return new Tree(async.within(timeout));
  }

  /** Returns the same tree with reads that see every write committed before the call. */
  public final Tree linearizable() {
    return new Tree(async.linearizable());
  }

  // --- Common calls -----------------------------------------------------------------------------

  /** Creates a persistent node. */
  public final CreateResponse create(String path, byte[] data) {
    return create(path, data, NodeKind.NODE_KIND_PERSISTENT);
  }

  /** Creates a persistent node with text, as UTF-8. */
  public final CreateResponse create(String path, String data) {
    return create(path, data.getBytes(UTF_8));
  }

  /** Creates a node with text, as UTF-8. */
  public final CreateResponse create(String path, String data, NodeKind kind) {
    return create(path, data.getBytes(UTF_8), kind);
  }

  /** Creates a node. An ephemeral node is deleted when the session ends. */
  public final CreateResponse create(String path, byte[] data, NodeKind kind) {
    return create(
        CreateRequest.newBuilder()
            .setPath(path)
            .setData(ByteString.copyFrom(data))
            .setKind(kind)
            .build());
  }

  /** Returns a node's data and Stat, no older than what the session has seen before. */
  public final GetResponse get(String path) {
    return get(GetRequest.newBuilder().setPath(path).build());
  }

  /** Returns whether the node exists. */
  public final boolean exists(String path) {
    try {
      get(GetRequest.newBuilder().setPath(path).setWithoutData(true).build());
      return true;
    } catch (PandoException.NoNode none) {
      return false;
    }
  }

  /** Replaces a node's data, whatever its version. */
  public final SetResponse set(String path, byte[] data) {
    return set(SetRequest.newBuilder().setPath(path).setData(ByteString.copyFrom(data)).build());
  }

  /** Replaces a node's data. Throws {@link PandoException.BadVersion} if the version differs. */
  public final SetResponse set(String path, byte[] data, long expectedVersion) {
    return set(
        SetRequest.newBuilder()
            .setPath(path)
            .setData(ByteString.copyFrom(data))
            .setExpectedVersion(expectedVersion)
            .build());
  }

  /** Replaces a node's data by text, as UTF-8. */
  public final SetResponse set(String path, String data) {
    return set(path, data.getBytes(UTF_8));
  }

  /** Replaces a node's data by text, if it has the expected version. */
  public final SetResponse set(String path, String data, long expectedVersion) {
    return set(path, data.getBytes(UTF_8), expectedVersion);
  }

  /** Sets a node's data, or creates the node with its parents. See {@link AsyncTree#put}. */
  public final SetResponse put(String path, byte[] data) {
    return await(blocking().put(path, data));
  }

  /** Sets or creates a node with text, as UTF-8. */
  public final SetResponse put(String path, String data) {
    return put(path, data.getBytes(UTF_8));
  }

  /** Replaces a node's ACL. See {@link Acls#parse}. */
  public final SetAclResponse setAcl(String path, String... acl) {
    return setAcl(SetAclRequest.newBuilder().setPath(path).addAllAcl(Acls.parse(acl)).build());
  }

  /** Deletes a node, whatever its version. */
  public final DeleteResponse delete(String path) {
    return delete(DeleteRequest.newBuilder().setPath(path).build());
  }

  /** Returns all children as of one revision, ordered by name. */
  public final List<ListEntry> children(String path) {
    return children(ListRequest.newBuilder().setPath(path).build());
  }

  /**
   * Returns all children as of one revision, ordered by name. It reads pages of up to 10,000 by
   * default. If the server forgets that revision between two pages, it begins again, until the
   * call's time is up.
   */
  public final List<ListEntry> children(ListRequest request) {
    ListRequest first =
        request.getPageSize() == 0
            ? request.toBuilder().setPageSize(PAGE_SIZE_MAX).build()
            : request;
    long beganAt = System.nanoTime();
    while (true) {
      try {
        return pages(first);
      } catch (PandoException.Compacted forgotten) {
        if (!first.getPageToken().isEmpty()) {
          throw forgotten; // The program has the earlier pages.
        }
        if (System.nanoTime() - beganAt > async.timeout.toNanos()) {
          throw PandoException.timedOut(async.timeout, ": " + forgotten.getMessage());
        }
      }
    }
  }

  private List<ListEntry> pages(ListRequest request) {
    List<ListEntry> entries = new ArrayList<>();
    ListResponse page = list(request);
    entries.addAll(page.getEntriesList());
    while (!page.getNextPageToken().isEmpty()) {
      page = list(request.toBuilder().setPageToken(page.getNextPageToken()).build());
      entries.addAll(page.getEntriesList());
    }
    return entries;
  }

  /** Watches targets. Returns every later event. */
  public final Watch watch(WatchTarget... targets) {
    return watch(WatchRequest.newBuilder().addAllTargets(List.of(targets)).build());
  }

  /** Returns an empty transaction. */
  public final Transaction transaction() {
    return async.transaction();
  }

  // --- Locks, elections, registrations and caches -----------------------------------------------

  /** Returns an exclusive lock that holds nothing until it is acquired, and may be kept. */
  public final Mutex mutex(String path) {
    return new Mutex(this, path);
  }

  /**
   * Waits without a limit for an exclusive lock. The result is one hold, for one try block. To keep
   * an object for many blocks, use {@link #mutex}.
   */
  public final HeldLock lock(String path) {
    return lock(path, LockOptions.exclusive());
  }

  /** See {@link AsyncTree#lock}. An interrupt ends the wait. */
  public final HeldLock lock(String path, LockOptions options) {
    return await(blocking().lock(path, options), HeldLock::releaseAsync);
  }

  /** See {@link AsyncTree#campaign(String, byte[])}. */
  public final Leadership campaign(String path, byte[] data) {
    return await(blocking().campaign(path, data), Leadership::releaseAsync);
  }

  /** Campaigns with text, as UTF-8. */
  public final Leadership campaign(String path, String data) {
    return campaign(path, data.getBytes(UTF_8));
  }

  /** Campaigns for at most this long. Zero: tries once. */
  public final Leadership campaign(String path, byte[] data, Duration wait) {
    return await(blocking().campaign(path, data, wait), Leadership::releaseAsync);
  }

  /** Campaigns with text, for at most this long. */
  public final Leadership campaign(String path, String data, Duration wait) {
    return campaign(path, data.getBytes(UTF_8), wait);
  }

  /** Campaigns again and again, also after a lost session. See {@link Leaderships}. */
  public final Leaderships leaderships(String path, byte[] data) {
    return new Leaderships(async.lineage, path, data.clone());
  }

  /** Campaigns again and again with text, as UTF-8. */
  public final Leaderships leaderships(String path, String data) {
    return leaderships(path, data.getBytes(UTF_8));
  }

  /** See {@link AsyncTree#leader}. */
  public final Optional<ElectionLeader> leader(String path) {
    return await(blocking().leader(path));
  }

  /** See {@link AsyncTree#observe}. */
  public final LeaderWatch observe(String path) {
    return await(blocking().observe(path), LeaderWatch::close);
  }

  /** See {@link AsyncTree#register}. */
  public final Registration register(String path, byte[] data) {
    return await(blocking().register(path, data), Registration::closeAsync);
  }

  /** Registers with text, as UTF-8. */
  public final Registration register(String path, String data) {
    return register(path, data.getBytes(UTF_8));
  }

  /** See {@link AsyncTree#registerWhenFree(String, byte[])}. */
  public final Registration registerWhenFree(String path, byte[] data) {
    return await(blocking().registerWhenFree(path, data), Registration::closeAsync);
  }

  /** Waits for the path, and registers with text, as UTF-8. */
  public final Registration registerWhenFree(String path, String data) {
    return registerWhenFree(path, data.getBytes(UTF_8));
  }

  /** See {@link AsyncTree#registerWhenFree(String, byte[], Duration)}. */
  public final Registration registerWhenFree(String path, byte[] data, Duration wait) {
    return await(blocking().registerWhenFree(path, data, wait), Registration::closeAsync);
  }

  /** Waits for the path for at most this long, and registers with text, as UTF-8. */
  public final Registration registerWhenFree(String path, String data, Duration wait) {
    return registerWhenFree(path, data.getBytes(UTF_8), wait);
  }

  /** See {@link AsyncTree#discover}. */
  public final Discovery discover(String path) {
    return await(blocking().discover(path), Discovery::close);
  }

  /** See {@link AsyncTree#cache}. */
  public final TreeCache cache(String path) {
    return await(blocking().cache(path), TreeCache::close);
  }

  // --- General calls ----------------------------------------------------------------------------

  /** See {@link AsyncTree#create}. */
  public final CreateResponse create(CreateRequest request) {
    return await(blocking().create(request));
  }

  /** See {@link AsyncTree#get}. */
  public final GetResponse get(GetRequest request) {
    return await(blocking().get(request));
  }

  /** See {@link AsyncTree#set}. */
  public final SetResponse set(SetRequest request) {
    return await(blocking().set(request));
  }

  /** See {@link AsyncTree#delete}. */
  public final DeleteResponse delete(DeleteRequest request) {
    return await(blocking().delete(request));
  }

  /** See {@link AsyncTree#list}. */
  public final ListResponse list(ListRequest request) {
    return await(blocking().list(request));
  }

  /** See {@link AsyncTree#getAcl}. */
  public final GetAclResponse getAcl(GetAclRequest request) {
    return await(blocking().getAcl(request));
  }

  /** See {@link AsyncTree#setAcl}. */
  public final SetAclResponse setAcl(SetAclRequest request) {
    return await(blocking().setAcl(request));
  }

  /** See {@link AsyncTree#transact}. */
  public final TransactResponse transact(TransactRequest request) {
    return await(blocking().transact(request));
  }

  /** See {@link AsyncTree#sync}. */
  public final void sync() {
    await(blocking().sync());
  }

  /** See {@link AsyncTree#walk}. */
  public final Subtree walk(WalkRequest request) {
    return await(blocking().walk(request));
  }

  /** See {@link AsyncTree#watch}. */
  public final Watch watch(WatchRequest request) {
    return await(blocking().watch(request), Watch::close);
  }

  /** See {@link AsyncTree#call}. */
  public final <Q extends Message, A extends Message> A call(
      MethodDescriptor<Q, A> method, Q request) {
    return await(blocking().call(method, request));
  }

  private AsyncTree blocking() {
    refuseIfInterrupted();
    return direct;
  }

  static void refuseIfInterrupted() {
    if (Thread.currentThread().isInterrupted()) {
      throw PandoException.make(
          "INTERRUPTED", Status.Code.CANCELLED, "interrupted before the call");
    }
  }

  /** Waits for a step that cleans up, which an interrupted thread must be able to do. */
  static void awaitUninterruptibly(CompletableFuture<?> step) {
    try {
      step.join();
    } catch (CompletionException failed) {
      throw PandoException.of(failed).rethrown();
    }
  }

  static <A> A await(CompletableFuture<A> answer) {
    return await(answer, unwanted -> {});
  }

  /** Gives {@code dispose} an answer that arrives just as the thread is interrupted. */
  static <A> A await(CompletableFuture<A> answer, Consumer<A> dispose) {
    try {
      return answer.get();
    } catch (ExecutionException failed) {
      throw PandoException.of(failed.getCause()).rethrown();
    } catch (InterruptedException interrupted) {
      answer.cancel(false);
      answer.thenAccept(dispose);
      Thread.currentThread().interrupt();
      throw PandoException.interrupted();
    }
  }
}
