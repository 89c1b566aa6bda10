package pando.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static pando.client.World.PATIENCE;
import static pando.client.World.eventually;
import static pando.client.World.ms;
import static pando.client.World.options;

import com.google.protobuf.Any;
import com.google.rpc.ErrorInfo;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.protobuf.StatusProto;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import pando.v1.Compare;
import pando.v1.Consistency;
import pando.v1.GetRequest;
import pando.v1.ListEntry;
import pando.v1.PipelineRequest;
import pando.v1.RequestHeader;
import pando.v1.TransactResponse;
import pando.v1.WalkRequest;

/** What a call returns with success is what happened, at one revision. */
class AnswersTest {
  @RegisterExtension final World world = new World();

  /** Calls {@code before} with each message that a Pipeline sends. */
  private static ClientInterceptor onPipeline(Consumer<PipelineRequest> before) {
    return new ClientInterceptor() {
      @Override
      public <Q, A> ClientCall<Q, A> interceptCall(
          MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
        return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
          @Override
          public void sendMessage(Q message) {
            if (message instanceof PipelineRequest request) {
              before.accept(request);
            }
            super.sendMessage(message);
          }
        };
      }
    };
  }

  private TransactResponse takeWithoutReply(String data) {
    String front = world.ensemble.front(1);
    String job = world.root + "/job";
    Tree session = world.connect(options(List.of(front)).sessionTimeout(PATIENCE)).within(PATIENCE);
    Session other = world.connect();
    session.create(job, data);
    world.ensemble.fault("mute", front);
    var taken = session.transaction().get(job).delete(job).commitAsync();
    eventually(() -> world.names(other).isEmpty());
    world.ensemble.fault("cut", front);
    return Tree.await(taken);
  }

  @Test
  void responseLost() {
    assertEquals("work", takeWithoutReply("work").getResults(0).getGet().getData().toStringUtf8());
    var lost =
        assertThrows(
            PandoException.ResponseLost.class, () -> takeWithoutReply("x".repeat(512 << 10)));
    assertTrue(lost.maybeApplied() && !lost.retriable());
    assertTrue(lost.getMessage().contains("was applied"), lost::toString);
  }

  @Test
  void listOfOneRevision() {
    Ensemble.Forgetful server = world.ensemble.forgetful();
    Tree other = world.connect(server.direct()).within(PATIENCE);
    Transaction creates = other.transaction().create("/list", "").create("/list/z", "");
    IntStream.range(0, 10_000).forEach(i -> creates.create("/list/n" + i, ""));
    creates.commit();
    var betweenPages = new AtomicReference<Runnable>();
    var pages = new AtomicInteger();
    ClientInterceptor tap =
        onPipeline(request ->
            request
                .getOperationsList()
                .forEach(operation -> {
                  pages.incrementAndGet();
                  if (!operation.getList().getPageToken().isEmpty()) {
                    betweenPages.getAndSet(() -> {}).run();
                  }
                }));
    Tree session =
        world
            .connect(
                options(List.of(server.direct()))
                    .sessionTimeout(PATIENCE.multipliedBy(9))
                    .interceptors(tap))
            .within(PATIENCE.multipliedBy(9));

    betweenPages.set(() -> other.transaction().delete("/list/z").create("/list/a", "").commit());
    assertEquals(List.of("z"), renamed(session.children("/list")));
    assertEquals(2, pages.getAndSet(0));

    betweenPages.set(() -> {
      other.transaction().delete("/list/a").create("/list/y", "").commit();
      world.ensemble.fault("compact", server.endpoint());
    });
    assertEquals(List.of("y"), renamed(session.children("/list")));
    assertEquals(4, pages.get());
  }

  private static List<String> renamed(List<ListEntry> children) {
    assertEquals(10_001, children.size());
    return children.stream().map(ListEntry::getName).filter(name -> name.length() == 1).toList();
  }

  @Test
  void readWithoutLeader() {
    var local = new AtomicInteger();
    ClientInterceptor tap =
        onPipeline(request -> {
          if (request.getHeader().getConsistency() == Consistency.CONSISTENCY_LOCAL) {
            local.incrementAndGet();
          }
        });
    Session session =
        world.connect(
            options(world.ensemble.endpoints().subList(0, 1))
                .sessionTimeout(PATIENCE.multipliedBy(2))
                .interceptors(tap));
    session.campaign(world.root, "ann");
    List<Consumer<Tree>> reads =
        List.of(
            tree -> tree.get(world.root),
            tree -> tree.children(world.root),
            tree -> tree.leader(world.root),
            tree -> tree.walk(WalkRequest.newBuilder().setPath(world.root).build()));
    var get = GetRequest.newBuilder().setPath(world.root);
    world.ensemble.kill(2);
    world.ensemble.kill(3);
    AsyncTree hasty = session.within(ms(1000)).async();
    eventually(() -> hasty.get(get.build()).handle((node, thrown) -> thrown != null).join());
    for (Consumer<Tree> read : reads) {
      assertThrows(PandoException.TimedOut.class, () -> read.accept(session.within(ms(300))));
    }
    world.ensemble.heal();
    reads.forEach(read -> read.accept(session.within(PATIENCE)));
    assertEquals(0, local.get());
    get.setHeader(RequestHeader.newBuilder().setConsistency(Consistency.CONSISTENCY_LOCAL));
    session.get(get.build());
    assertTrue(local.get() > 0);
  }

  /** Fails the first call of an rpc as a server would, without sending it. */
  private static ClientInterceptor failsOnce(String rpc, String reason, boolean retriable) {
    var info =
        ErrorInfo.newBuilder()
            .setDomain("pando")
            .setReason(reason)
            .putMetadata("retriable", String.valueOf(retriable));
    var error =
        StatusProto.toStatusException(
            com.google.rpc.Status.newBuilder()
                .setCode(Status.Code.UNKNOWN.value())
                .addDetails(Any.pack(info.build()))
                .build());
    var failed = new AtomicBoolean();
    return new ClientInterceptor() {
      @Override
      public <Q, A> ClientCall<Q, A> interceptCall(
          MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
        if (!rpc.equals(method.getBareMethodName()) || failed.getAndSet(true)) {
          return next.newCall(method, options);
        }
        return new ClientCall<>() {
          @Override
          public void start(Listener<A> listener, Metadata headers) {
            listener.onClose(error.getStatus(), error.getTrailers());
          }

          @Override
          public void request(int count) {}

          @Override
          public void sendMessage(Q message) {}

          @Override
          public void halfClose() {}

          @Override
          public void cancel(String message, Throwable cause) {}
        };
      }
    };
  }

  // A real server gives these errors too rarely.
  @Test
  void passingErrorsDoNotReachTheCaller() throws InterruptedException {
    Session session =
        world.connect(
            options(world.ensemble.endpoints())
                .interceptors(
                    failsOnce("Lock", "COMPACTED", false),
                    failsOnce("Unlock", "WRONG_CLUSTER", false),
                    failsOnce("Observe", "OVERLOADED", true)));
    session.lock(world.root).release();
    assertEquals(List.of(), world.names(session));
    assertEquals(Optional.empty(), session.observe(world.root).poll(PATIENCE));
  }

  @Test
  void falseGuard() {
    Session session = world.connect();
    String node = world.root + "/node";
    HeldLock lock = session.lock(world.root + "/lock");
    Compare yes = Transaction.missing(node);
    Compare no = Transaction.exists(node);
    Compare noGuard = Transaction.createRevision(world.root, 1L << 60);
    assertFalse(
        session.transaction().when(lock.guard(), no).create(node, "").commit().getComparedTrue());
    assertFalse(session.transaction().when(noGuard).create(node, "").commit().getComparedTrue());
    lock.release();
    for (Compare other : List.of(lock.guard(), yes, no)) {
      Transaction late = session.transaction().when(other, lock.guard()).create(node, "");
      assertThrows(PandoException.CompareFailed.class, late::commit);
      assertThrows(PandoException.CompareFailed.class, () -> Tree.await(late.commitAsync()));
      assertFalse(late.otherwise().get(world.root).commit().getComparedTrue());
    }
    assertFalse(session.exists(node));
  }
}
