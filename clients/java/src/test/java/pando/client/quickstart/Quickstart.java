package pando.client.quickstart;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.NameResolverRegistry;
import pando.client.HeldLock;
import pando.client.Leadership;
import pando.client.Mutex;
import pando.client.PandoException;
import pando.client.PandoNameResolverProvider;
import pando.client.Registration;
import pando.client.Session;
import pando.client.TreeCache;
import pando.client.Watch;
import pando.v1.GetResponse;
import pando.v1.ListEntry;
import pando.v1.NodeKind;

/** The quickstart in README.md. QuickstartTest checks that the two are the same. */
public final class Quickstart {
  private Quickstart() {}

  public static void main(String[] endpoints) throws InterruptedException {
    try (Session session = Session.connect(String.join(",", endpoints));
        Watch watch = session.watch(Watch.subtree("/color"))) {
      session.create("/color", "green".getBytes(UTF_8));
      GetResponse node = session.get("/color");
      session.set("/color", "blue".getBytes(UTF_8), node.getStat().getVersion());
      try {
        session.set("/color", "red".getBytes(UTF_8), node.getStat().getVersion());
      } catch (PandoException.BadVersion late) {
        System.out.println("somebody was faster: " + late.path());
      }
      for (ListEntry child : session.children("/")) {
        System.out.println("child: " + child.getName());
      }
      System.out.println("event: " + watch.take().getPath());
      session.delete("/color");
    }
  }

  public static void objects(Session session) {
    // An ephemeral node, which is deleted when its session ends.
    session.create("/worker", "busy", NodeKind.NODE_KIND_EPHEMERAL);
    // A mutex holds nothing until it is acquired. Keep it, and share it between threads.
    Mutex mutex = session.mutex("/locks/report");
    try (HeldLock lock = mutex.acquire()) {
      lock.lost().thenAccept(why -> System.out.println("stop working: " + why));
      // This throws CompareFailed unless the lock is still held.
      session.transaction().when(lock.guard()).create("/report", "done").commitOrFail();
    }
    // An election. Others call session.leader or session.observe.
    try (Leadership leadership = session.campaign("/scheduler", "10.0.0.7")) {
      leadership.proclaim("10.0.0.7:80");
    }
    // An ephemeral node that comes back after an outage. Others call session.discover("/web").
    // And a local copy of a subtree.
    try (Registration registration = session.register("/web/ann", "10.0.0.7:80");
        TreeCache cache = session.cache("/web")) {
      cache.listen(change -> System.out.println(change.kind() + " " + change.node().path()));
      System.out.println(cache.get(registration.path()).orElseThrow().text());
    }
  }

  public static ManagedChannel channel(Session session) {
    NameResolverRegistry.getDefaultRegistry().register(new PandoNameResolverProvider(session));
    return Grpc.newChannelBuilder("pando:///services/web", InsecureChannelCredentials.create())
        .defaultLoadBalancingPolicy("round_robin")
        .build();
  }
}
