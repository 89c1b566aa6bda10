package pando.client.quickstart;

import static org.junit.jupiter.api.Assertions.assertFalse;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import pando.client.HeldLock;
import pando.client.Session;
import pando.client.testing.PandoExtension;

/** The test in README.md. */
@Timeout(60)
class ApplicationTest {
  @RegisterExtension final PandoExtension server = new PandoExtension();

  @Test
  void aLockIsLostWithItsSession() {
    Session session = server.connect();
    try (HeldLock lock = session.mutex("/locks/report").acquire()) {
      server.expire(session); // or breakConnections(), stop() and start()
      lock.lost().join();
      assertFalse(lock.isHeld());
    }
  }
}
