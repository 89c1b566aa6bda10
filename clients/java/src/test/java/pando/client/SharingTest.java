package pando.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static pando.client.World.PATIENCE;
import static pando.client.World.eventually;
import static pando.client.World.options;
import static pando.client.World.result;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import pando.v1.CreateRequest;
import pando.v1.GetSessionRequest;
import pando.v1.InspectionServiceGrpc;

/** The scenarios of roots, session names and namespaces. */
class SharingTest {
  @RegisterExtension final World world = new World();

  @Test
  void root() throws InterruptedException {
    Tree plain = world.connect().linearizable();
    String front = world.ensemble.front(1);
    String top = plain.create(world.root + "/grün", "").getPath();
    Session session = world.connect(front, front + top);
    Watch watch = session.watch(Watch.subtree("/"));
    assertEquals("/a", session.create("/a", "1").getPath());
    assertTrue(plain.exists(top + "/a"));
    assertEquals("/a", watch.poll(PATIENCE).getPath());
    world.ensemble.fault("cut", front);
    var sequential = CreateRequest.newBuilder().setPath("/job-").setSequential(true).build();
    String job = session.create(sequential).getPath();
    assertTrue(job.startsWith("/job-0"), job);
    assertEquals(job, watch.poll(PATIENCE).getPath());
    var done = session.transaction().delete(job).create("/b", "2").commit();
    assertEquals("/b", done.getResults(1).getCreate().getPath());
    assertTrue(plain.exists(top + "/b"));
    assertEquals(2, session.cache("/").children("/").size());
    var missing = assertThrows(PandoException.NoNode.class, () -> session.get("/missing"));
    assertEquals("/missing", missing.path());
    try (HeldLock lock = session.lock("/lock")) {
      assertTrue(lock.ownershipPath().startsWith("/lock/"), lock::ownershipPath);
      assertTrue(session.transaction().when(lock.guard()).commit().getComparedTrue());
      var once = LockOptions.exclusive().timeout(Duration.ZERO);
      assertThrows(PandoException.TimedOut.class, () -> plain.lock(top + "/lock", once));
    }
  }

  @Test
  void rootRefused() {
    Map.of(
            "a:1/x,b:2/y",
            "different roots",
            "a:1/x,b:2",
            "different roots",
            "a:1/x/",
            "not a valid path",
            "a:1/x/../y",
            "not a valid path",
            "a:1/" + "x".repeat(4096),
            "not a valid path",
            "a/x",
            "HOST:PORT")
        .forEach((list, says) -> {
          var error = assertThrows(IllegalArgumentException.class, () -> Options.builder(list));
          assertTrue(error.getMessage().contains(says), error::toString);
        });
    String good = world.ensemble.endpoints().get(0);
    world.connect(good + world.root).create("/a", "");
    assertEquals(List.of("a"), world.names(world.connect(good + "/")));
  }

  @Test
  void sessionName() {
    Session session = world.connect(options(world.ensemble.endpoints()).name("Zürich 1"));
    var request = GetSessionRequest.newBuilder().setSessionId(session.id()).build();
    var shown = session.call(InspectionServiceGrpc.getGetSessionMethod(), request);
    assertEquals("Zürich 1", shown.getSession().getName());
  }

  @Test
  void shutOut() {
    String front = world.ensemble.front(1);
    String closed = world.root + "/closed";
    Session session = world.connect(front);
    Registration registration = session.register(closed + "/member", "");
    HeldLock lock = session.lock(closed + "/lock");
    TreeCache cache = session.cache(closed);
    Watch watch = session.watch(Watch.node(closed));
    world.ensemble.fault("enclose", closed);
    var denied = PandoException.PermissionDenied.class;
    assertThrows(denied, () -> watch.poll(PATIENCE));
    assertInstanceOf(denied, result(lock.lost()));
    eventually(() -> cache.problem().filter(denied::isInstance).isPresent());
    var done = cache.done();
    eventually(() -> registration.problem().filter(denied::isInstance).isPresent());
    String full = world.root + "/full";
    world.ensemble.fault("ration", full);
    session.sync();
    session.watch(Watch.node(full));
    assertThrows(PandoException.NoSpace.class, () -> session.cache(full));
    world.ensemble.fault("calm", front);
    assertTrue(cache.isStale() && !done.isDone());
    assertTrue(session.exists(world.root));
  }
}
