package test.pando.recipes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Map;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.locks.InterProcessLock;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.framework.recipes.locks.InterProcessReadWriteLock;
import org.apache.curator.framework.recipes.locks.InterProcessSemaphoreMutex;
import org.apache.zookeeper.KeeperException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfEnvironmentVariable;

/** Curator's recipes and `pando lock` on one path: whichever comes second is refused. */
@EnabledIfEnvironmentVariable(named = "PANDO_ENDPOINTS", matches = ".+")
class BesidePandoLocksTest {
  private CuratorFramework client;

  @BeforeEach
  void start() throws Exception {
    Servers.startAll();
    client = Servers.client();
  }

  @AfterEach
  void stop() {
    client.close();
  }

  @Test
  void locks() throws Exception {
    Map<String, InterProcessLock> recipes =
        Map.of(
            "/mutex", new InterProcessMutex(client, "/mutex"),
            "/read", new InterProcessReadWriteLock(client, "/read").readLock(),
            "/write", new InterProcessReadWriteLock(client, "/write").writeLock(),
            "/semaphore", new InterProcessSemaphoreMutex(client, "/semaphore"));
    for (Map.Entry<String, InterProcessLock> recipe : recipes.entrySet()) {
      InterProcessLock theirs = recipe.getValue();
      theirs.acquire();
      assertPandoIsRefused(recipe.getKey());
      theirs.release();
      Process ours = hold(recipe.getKey());
      assertThrows(KeeperException.BadArgumentsException.class, () -> theirs.acquire(20, SECONDS));
      release(ours);
      assertTrue(theirs.acquire(20, SECONDS));
    }
  }

  @Test
  void latch() throws Exception {
    try (LeaderLatch first = new LeaderLatch(client, "/latch")) {
      first.start();
      first.await();
      assertPandoIsRefused("/latch");
    }
    client.checkExists().forPath("/latch"); // answered after the latch's delete
    Process ours = hold("/latch");
    int changes = client.checkExists().forPath("/latch").getCversion();
    try (LeaderLatch second = new LeaderLatch(client, "/latch")) {
      second.start();
      Await.until(
          "its node is withdrawn",
          () -> client.checkExists().forPath("/latch").getCversion() >= changes + 2);
      assertFalse(second.hasLeadership());
    }
    release(ours);
  }

  private static Process lock(String path) throws Exception {
    String pando = System.getProperty("pando");
    return new ProcessBuilder(pando, "lock", path, "--", "sh", "-c", "echo; cat")
        .redirectErrorStream(true)
        .start();
  }

  private Process hold(String path) throws Exception {
    Process process = lock(path);
    assertEquals('\n', process.getInputStream().read());
    Await.until(
        "this client sees the place",
        () ->
            client.checkExists().forPath(path) != null
                && client.getChildren().forPath(path).toString().contains("session-"));
    return process;
  }

  private static void release(Process process) throws Exception {
    process.getOutputStream().close();
    assertEquals(0, process.waitFor());
  }

  private static void assertPandoIsRefused(String path) throws Exception {
    Process process = lock(path);
    process.getOutputStream().close();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertTrue(output.contains("a recipe of Curator or kazoo uses this path"), output);
  }
}
