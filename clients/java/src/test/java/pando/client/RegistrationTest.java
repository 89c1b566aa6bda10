package pando.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static pando.client.World.eventually;
import static pando.client.World.result;

import com.google.protobuf.ByteString;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import pando.v1.NodeKind;

/** The scenarios of registrations and discovery. */
class RegistrationTest {
  @RegisterExtension final World world = new World();

  private static long owner(Session session, String path) {
    return session.get(path).getStat().getEphemeralOwner();
  }

  @Test
  void registration() throws InterruptedException {
    Session other = world.connect();
    World.Fragile fragile = world.fragile();
    Session session = fragile.session();
    String path = world.root + "/web/ann";
    String second = world.root + "/second";
    Discovery discovery = other.discover(world.root + "/web");
    Changes changes = new Changes();
    discovery.listen(changes);
    Registration registration = session.register(path, "1");
    session.register(second, "");
    assertTrue(registration.isRegistered());
    changes.expect("CREATED ann 1");
    assertThrows(PandoException.NodeExists.class, () -> other.register(path, ""));
    registration.setData("2");
    changes.expect("CHANGED ann 2");
    other.delete(path);
    changes.expect("DELETED ann 2", "CREATED ann 2");

    fragile.lose();
    assertFalse(registration.isRegistered());
    registration.setData("3");
    fragile.mend();
    changes.expect("DELETED ann 2", "CREATED ann 3");
    assertEquals(Map.of("ann", ByteString.copyFromUtf8("3")), discovery.members());
    eventually(registration::isRegistered);
    assertNotEquals(session.id(), owner(other, path));
    eventually(() -> owner(other, second) == owner(other, path));
    registration.close();
    registration.close();
    changes.expect("DELETED ann 3");
    assertThrows(PandoException.SessionClosed.class, () -> registration.setData("4"));
    session.close();
    eventually(() -> !other.exists(second));
  }

  @Test
  void aNewRegistrationTakesOverTheNodeOfALostSession() {
    World.Fragile fragile = world.fragile();
    Session session = fragile.session();
    String path = world.root + "/ann";
    Registration old = session.register(path, "old");
    String left = world.create(session, "left", NodeKind.NODE_KIND_EPHEMERAL);
    fragile.lose();
    // Both wait for the successor.
    var closed = old.closeAsync();
    var again = session.async().register(path, "new".getBytes(UTF_8));
    fragile.mend();
    result(again);
    result(closed);
    assertEquals("new", world.connect().linearizable().get(path).getData().toStringUtf8());
    assertThrows(PandoException.NodeExists.class, () -> session.register(path, ""));
    // Nothing deletes this node, as if the deletion above came last.
    assertTrue(session.register(left, "").isRegistered());
  }

  @Test
  void aRegistrationLeavesAnothersNodeAlone() {
    Session session = world.connect();
    // Its nodes, and so their deletion, are hidden from the session.
    Session other =
        world.connect(
            World.options(world.ensemble.endpoints())
                .identities("digest:bob:secret")
                .defaultAcl("auth::cdrwa"));
    String path = world.root + "/ann";
    Registration registration = session.register(path, "");
    assertThrows(PandoException.Invalid.class, () -> registration.setData(new byte[2 << 20]));
    Runnable take =
        () -> {
          other.transaction().delete(path).create(path, "").commit();
          eventually(
              () -> registration.problem().orElse(null) instanceof PandoException.NodeExists);
        };
    take.run();
    assertFalse(registration.isRegistered());
    other.delete(path);
    eventually(registration::isRegistered);
    take.run();
    registration.close();
    assertTrue(other.linearizable().exists(path));
    assertThrows(PandoException.Invalid.class, () -> session.register("no-slash", ""));
  }
}
