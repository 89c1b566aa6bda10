package pando.client;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static pando.client.World.PATIENCE;
import static pando.client.World.ms;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The profiles of tests/conformance/profiles.py. */
@Timeout(180)
class ProfileTest {
  @RegisterExtension final World world = new World();

  private static Options.Builder from(String path) {
    return Options.fromProfile(Path.of(path)).connectTimeout(PATIENCE);
  }

  @Test
  void profile() {
    Ensemble.Profiles table = world.ensemble.profiles();
    for (var one : table.usable()) {
      Session session = assertDoesNotThrow(() -> world.connect(from(one.path())), one.path());
      assertTrue(session.get(one.node()).hasStat());
      session.close();
    }
    for (var one : table.unusable()) {
      String message =
          assertThrows(IllegalArgumentException.class, () -> from(one.path()), one.path())
              .getMessage();
      assertTrue(one.says().stream().allMatch(message::contains), message);
      assertTrue(table.secrets().stream().noneMatch(message::contains), message);
    }
    for (String path : table.distrusting()) {
      var options = from(path).connectTimeout(ms(500));
      assertThrows(PandoException.Unavailable.class, () -> world.connect(options), path);
    }

    String path = table.renewable();
    for (var other :
        List.of(
            from(path).identities(),
            from(path).identities("digest:bob:b"),
            from(path).identitiesCallback(() -> List.of("digest:bob:b")))) {
      Session session = world.connect(other);
      assertThrows(PandoException.PermissionDenied.class, () -> session.get("/private"));
      session.close();
    }

    var options = from(path).sessionTimeout(PATIENCE).operationTimeout(PATIENCE);
    Session session = world.connect(options);
    world.ensemble.fault("reissue", "");
    assertTrue(session.get("/renewed").hasStat());
    world.ensemble.fault("downgrade", "");
    var refused = assertThrows(PandoException.Invalid.class, () -> world.connect(options));
    assertTrue(refused.getMessage().contains("tls has changed"), refused::toString);
  }
}
