import java.io.BufferedReader;
import java.io.FileInputStream;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.retry.RetryForever;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.data.Stat;

/**
 * An application on Curator that knows nothing of Pando. All its settings are in shop.properties.
 * It answers each line of shop.py with one line.
 */
public final class Shop {
  private static final int SESSION_TIMEOUT_MS = 40_000;

  private final CuratorFramework client;
  private final AtomicInteger connections = new AtomicInteger();
  private final String registration;

  private Shop(String servers) throws Exception {
    int timeoutMs = Integer.getInteger("shop.sessionTimeoutMs", SESSION_TIMEOUT_MS);
    client =
        CuratorFrameworkFactory.newClient(servers, timeoutMs, timeoutMs, new RetryForever(200));
    client
        .getConnectionStateListenable()
        .addListener((source, state) -> connections.addAndGet(state.isConnected() ? 1 : 0));
    client.start();
    registration =
        client
            .create()
            .creatingParentsIfNeeded()
            .withMode(CreateMode.EPHEMERAL_SEQUENTIAL)
            .forPath("/shop/tills/till-");
  }

  /** Stores an order under a lock, and returns all orders. */
  private String order(String name) throws Exception {
    var lock = new InterProcessMutex(client, "/shop/lock");
    lock.acquire();
    try {
      client.create().idempotent().creatingParentsIfNeeded().forPath("/shop/orders/" + name);
      return String.join(" ", client.getChildren().forPath("/shop/orders"));
    } finally {
      lock.release();
    }
  }

  /** Sets up a top-level path anew, as Helix does for a cluster. Returns whether it existed. */
  private boolean resetJobs() throws Exception {
    boolean existed = client.checkExists().forPath("/shop-jobs") != null;
    if (existed) {
      client.delete().deletingChildrenIfNeeded().forPath("/shop-jobs");
    }
    client.create().creatingParentsIfNeeded().forPath("/shop-jobs/queue");
    return existed;
  }

  private boolean hasFirstSession() throws Exception {
    Stat stat = client.checkExists().forPath(registration);
    return stat != null
        && stat.getEphemeralOwner() == client.getZookeeperClient().getZooKeeper().getSessionId();
  }

  private Object answer(String[] words) throws Exception {
    return switch (words[0]) {
      case "order" -> order(words[1]);
      case "reset-jobs" -> resetJobs();
      case "has-first-session" -> hasFirstSession();
      case "servers" -> client.getZookeeperClient().getCurrentConnectionString();
      case "is-connected" -> client.getZookeeperClient().isConnected();
      case "connections" -> connections.get();
      default -> throw new IllegalArgumentException(words[0]);
    };
  }

  public static void main(String[] arguments) throws Exception {
    try (var settings = new FileInputStream("shop.properties")) {
      System.getProperties().load(settings);
    }
    var shop = new Shop(System.getProperty("zookeeper.connect"));
    var lines = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    try (shop.client) {
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        System.out.println(shop.answer(line.split(" ")));
      }
    } catch (Exception error) {
      error.printStackTrace();
      System.exit(1);
    }
    // Netty's threads would keep the process alive.
    System.exit(0);
  }
}
