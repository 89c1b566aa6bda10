package pando.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static pando.client.World.PATIENCE;
import static pando.client.World.eventually;
import static pando.client.World.options;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import pando.v1.SetRequest;
import pando.v1.WatchRequest;

/** The scenarios with many watches, many calls, and many servers at once. */
class ScaleTest {
  @RegisterExtension final World world = new World();

  private String path(int i) {
    return world.root + "/" + "x".repeat(550) + i;
  }

  @Test
  void manyWatches() throws InterruptedException {
    int count = 10_000;
    int server = world.ensemble.follower();
    Session session =
        world.connect(
            options(world.ensemble.first(server))
                .operationTimeout(PATIENCE)
                .sessionTimeout(PATIENCE));
    var targets = IntStream.range(0, count).mapToObj(i -> Watch.node(path(i))).toList();
    var starting =
        targets.stream()
            .map(target ->
                session.async().watch(WatchRequest.newBuilder().addTargets(target).build()))
            .toList();
    List<Watch> watches = starting.stream().map(World::result).toList();
    eventually(() -> world.ensemble.watches(server).equals(new Ensemble.OpenWatches(1, count)));
    watches.get(0).close();
    eventually(() -> world.ensemble.watches(server).equals(new Ensemble.OpenWatches(1, count - 1)));
    var huge = WatchRequest.newBuilder().addAllTargets(targets).build();
    assertEquals(
        "TOO_LARGE",
        assertThrows(PandoException.Invalid.class, () -> session.watch(huge)).reason());
    world.ensemble.kill(server);
    for (int i = 0; i < count; i += 101) {
      session.create(path(i), "");
    }
    for (int i = 1; i < count; i++) {
      assertEquals(i % 101 == 0 ? 1 : 0, watches.get(i).size());
    }
    assertEquals(path(101), watches.get(101).take().getPath());
    assertFalse(watches.get(0).iterator().hasNext());
  }

  @Test
  void manyCalls() {
    Session session =
        world.connect(
            options(world.ensemble.endpoints())
                .operationTimeout(PATIENCE)
                .sessionTimeout(PATIENCE));
    var set = SetRequest.newBuilder().setPath(world.root).build();
    IntStream.range(0, 5_000)
        .mapToObj(i -> session.async().set(set))
        .toList()
        .forEach(World::result);
    assertEquals(5_000, session.get(world.root).getStat().getVersion());
  }

  @Test
  void balancingProxy() {
    for (String balancer : List.of("balancer", "balancer apart")) {
      Session session = world.connect(world.ensemble.other(balancer));
      var events = session.events();
      Watch watch = session.watch(Watch.node(world.root));
      for (int writes = 1; writes <= 30; writes++) {
        session.set(world.root, "");
        assertEquals(writes, watch.size());
        session.lock(world.root + "/lock").release();
      }
      assertEquals(1, events.size()); // it has never reconnected
    }
  }
}
