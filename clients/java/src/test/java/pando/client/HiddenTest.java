package pando.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static pando.client.World.PATIENCE;
import static pando.client.World.eventually;
import static pando.client.World.ms;
import static pando.client.World.options;
import static pando.client.World.pass;
import static pando.client.World.result;

import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import pando.v1.NodeKind;

/** Watches, caches, registrations and locks that meet nodes which their session may not read. */
class HiddenTest {
  private static final String HIDDEN = "world:anyone:cdwa";
  private static final String VISIBLE = "world:anyone:cdrwa";

  @RegisterExtension final World world = new World();

  @Test
  void hiddenNode() throws InterruptedException {
    Session session = world.connect();
    String node = world.root + "/a";
    session.transaction().create(node, "1").create(node + "/b", "2").commit();
    Watch watch = session.watch(Watch.subtree(world.root));
    TreeCache cache = session.cache(world.root);
    var changes = new Changes();
    cache.listen(changes);

    session.setAcl(node, HIDDEN);
    assertTrue(cache.isStale() || cache.get(node).isEmpty());
    assertEquals(Optional.empty(), cache.problem());
    var denial = assertThrows(PandoException.PermissionDenied.class, () -> watch.poll(PATIENCE));
    assertEquals(node, denial.path());
    assertThrows(PandoException.PermissionDenied.class, () -> session.watch(Watch.node(node)));
    assertThrows(PandoException.PermissionDenied.class, () -> session.cache(node));
    changes.expect("DELETED a 1");
    eventually(() -> !cache.isStale());
    session.set(node, "3");
    session.setAcl(node, VISIBLE);
    changes.expect("CREATED a 3");
    assertEquals("2", cache.get(node + "/b").orElseThrow().text());

    session.setAcl(world.root, HIDDEN);
    assertTrue(cache.isStale());
    eventually(() -> cache.problem().isPresent());
    assertInstanceOf(PandoException.PermissionDenied.class, cache.problem().orElseThrow());
    session.set(node, "4");
    session.setAcl(world.root, VISIBLE);
    changes.expect("CHANGED a 4");
    eventually(() -> !cache.isStale() && cache.problem().isEmpty());
  }

  @Test
  void registerBehindHiddenNode() {
    Session other = world.connect();
    String path = world.create(other, "ann", NodeKind.NODE_KIND_EPHEMERAL);
    other.setAcl(path, HIDDEN);
    Session session = world.connect(options(world.ensemble.endpoints()).defaultAcl(HIDDEN));
    assertThrows(PandoException.NodeExists.class, () -> session.register(path, ""));
    var waiting = session.async().registerWhenFree(path, new byte[0]);
    pass(ms(1000));
    assertFalse(waiting.isDone());
    other.close();
    Registration registration = result(waiting);

    // It follows its own node, although it may not read it.
    for (int round = 0; round < 2; round++) {
      session.delete(path);
      eventually(() -> world.names(session).size() == 1 && registration.isRegistered());
    }
  }

  @Test
  void hiddenPlace() {
    Session holder = world.connect();
    HeldLock held = holder.lock(world.root);
    var waiting = world.connect().async().lock(world.root, LockOptions.exclusive());
    eventually(() -> world.names(holder).size() == 2);
    world.names(holder).forEach(name -> holder.setAcl(world.root + "/" + name, HIDDEN));
    assertTrue(held.isHeld());
    holder.delete(held.ownershipPath());
    assertInstanceOf(PandoException.NoNode.class, result(held.lost()));
    HeldLock next = result(waiting);
    assertTrue(next.isHeld());
    holder.delete(next.ownershipPath());
    assertInstanceOf(PandoException.NoNode.class, result(next.lost()));
  }
}
