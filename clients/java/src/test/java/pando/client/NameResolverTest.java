package pando.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static pando.client.World.eventually;
import static pando.client.World.ms;
import static pando.client.World.options;
import static pando.client.World.result;

import com.google.protobuf.ByteString;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.NameResolverProvider;
import io.grpc.NameResolverRegistry;
import io.grpc.Server;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import pando.client.quickstart.Quickstart;
import pando.v1.GetRequest;
import pando.v1.GetResponse;
import pando.v1.TreeServiceGrpc;

/** Channels to pando:///PATH, with real gRPC servers as their backends. */
@Timeout(180)
class NameResolverTest {
  private static final GetRequest REQUEST = GetRequest.getDefaultInstance();
  private static final NameResolverRegistry REGISTRY = NameResolverRegistry.getDefaultRegistry();

  @RegisterExtension final World world = new World();
  @RegisterExtension final Warnings warnings = new Warnings();
  private final List<Server> backends = new ArrayList<>();
  private final List<ManagedChannel> channels = new ArrayList<>();

  @AfterEach
  void stop() {
    channels.forEach(ManagedChannel::shutdownNow);
    backends.forEach(Server::shutdownNow);
    NameResolverProvider provider = REGISTRY.getProviderForScheme("pando");
    if (provider != null) {
      REGISTRY.deregister(provider);
    }
  }

  /** Starts a server that answers each Get with its name, and returns its port. */
  private int backend(String name) throws IOException {
    var service =
        new TreeServiceGrpc.TreeServiceImplBase() {
          @Override
          public void get(GetRequest request, StreamObserver<GetResponse> answer) {
            answer.onNext(GetResponse.newBuilder().setData(ByteString.copyFromUtf8(name)).build());
            answer.onCompleted();
          }
        };
    var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    Server server = NettyServerBuilder.forAddress(address).addService(service).build().start();
    backends.add(server);
    return server.getPort();
  }

  private ManagedChannel keep(ManagedChannel channel) {
    channels.add(channel);
    return channel;
  }

  private ManagedChannel channel(String target) {
    return keep(Grpc.newChannelBuilder(target, InsecureChannelCredentials.create()).build());
  }

  /** Returns the backends that answer a dozen calls, and the errors of those that fail. */
  private static Set<String> answers(ManagedChannel channel) {
    Set<String> answers = new HashSet<>();
    for (int call = 0; call < 12; call++) {
      try {
        answers.add(TreeServiceGrpc.newBlockingStub(channel).get(REQUEST).getData().toStringUtf8());
      } catch (StatusRuntimeException failed) {
        answers.add(failed.getMessage());
      }
    }
    return answers;
  }

  private static void awaitAnswers(ManagedChannel channel, String... expected) {
    eventually(() -> answers(channel).equals(Set.of(expected)));
  }

  @Test
  void nameResolver() throws Exception {
    String none = "UNAVAILABLE: no backend is registered in Pando at /services/web";
    String web = world.root + "/services/web";
    String front = world.ensemble.front(1);
    Session servers = world.connect(world.ensemble.rest(1));
    Session session = world.connect(options(List.of(front + world.root)).sessionTimeout(ms(4000)));
    ManagedChannel channel = keep(Quickstart.channel(session));
    assertEquals(Set.of(none), answers(channel));
    var patient = TreeServiceGrpc.newBlockingStub(channel).withWaitForReady();
    var waiting = CompletableFuture.supplyAsync(() -> patient.get(REQUEST), Callbacks.THREADS);

    Registration ann = servers.register(web + "/ann", "127.0.0.1:" + backend("ann"));
    assertEquals("ann", result(waiting).getData().toStringUtf8());
    List<Registration> others = new ArrayList<>();
    for (String data : List.of("", "{\"port\": 1}", "127.0.0.1", "127.0.0.1:65536")) {
      others.add(servers.register(web + "/bad" + others.size(), data));
    }
    others.add(servers.register(web + "/bob", " localhost:" + backend("bob") + "\r\n"));
    awaitAnswers(channel, "ann", "bob");

    world.ensemble.fault("silence", front);
    ann.setData("127.0.0.1:" + backend("cy"));
    eventually(() -> session.state() == SessionEvent.LOST);
    assertEquals(Set.of("ann", "bob"), answers(channel));
    world.ensemble.fault("cut", front);
    awaitAnswers(channel, "cy", "bob");
    assertEquals(4, warnings.count("of /services/web is no backend"));

    others.forEach(Registration::close);
    awaitAnswers(channel, "cy");
    ann.close();
    awaitAnswers(channel, none);
    servers.register(web + "/di", "127.0.0.1:" + backend("di"));
    servers.register(web + "/ed", "127.0.0.1:" + backend("ed"));
    awaitAnswers(channel, "di", "ed");

    assertEquals(1, world.ensemble.watches(1).targets());
    channel.shutdown();
    eventually(() -> world.ensemble.watches(1).targets() == 0);
  }

  @Test
  void aDenialIsTheErrorOfTheChannel() throws Exception {
    String web = world.root + "/web";
    Session session = world.connect(options(world.ensemble.endpoints()).identities("digest:a:b"));
    session.put(web + "/ann", "127.0.0.1:" + backend("ann"));
    REGISTRY.register(new PandoNameResolverProvider(session));
    ManagedChannel before = channel("pando://" + web);
    awaitAnswers(before, "ann");
    world.ensemble.fault("enclose", web);
    eventually(() -> answers(before).toString().contains("PERMISSION_DENIED"));
    ManagedChannel after = channel("pando://" + web);
    assertTrue(answers(after).toString().contains("PERMISSION_DENIED"));
    world.ensemble.fault("grant", web + " a:b");
    awaitAnswers(before, "ann");
    awaitAnswers(after, "ann");
    session.close();
    eventually(() -> answers(after).toString().contains("the session was closed"));
  }

  @Test
  void otherTargetsAreNotItsOwn() throws Exception {
    REGISTRY.register(new PandoNameResolverProvider(world.connect()));
    awaitAnswers(channel("127.0.0.1:" + backend("ann")), "ann");
    var refused = assertThrows(IllegalArgumentException.class, () -> channel("pando://web/a"));
    assertTrue(refused.getMessage().contains("three slashes"), refused::toString);
    assertTrue(answers(channel("pando:///a/../b")).toString().contains("INVALID_PATH"));
  }
}
