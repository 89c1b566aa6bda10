import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.retry.RetryForever;

/** Holds a lock with one client, and answers the commands of curator.py with another. */
public final class Driver {
  private static CuratorFramework connect(String servers) throws InterruptedException {
    CuratorFramework client = CuratorFrameworkFactory.newClient(servers, new RetryForever(200));
    client.start();
    client.blockUntilConnected();
    return client;
  }

  public static void main(String[] arguments) throws Exception {
    CuratorFramework holder = connect(arguments[0]);
    CuratorFramework rival = connect(arguments[0]);
    InterProcessMutex lock = new InterProcessMutex(holder, "/lock");
    lock.acquire();
    var lines = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line = lines.readLine(); line != null; line = lines.readLine()) {
      System.out.println(
          switch (line) {
            case "held" -> lock.getParticipantNodes().iterator().next();
            case "servers" -> rival.getZookeeperClient().getCurrentConnectionString();
            case "records" -> String.join(" ", rival.getChildren().forPath("/records"));
            case "acquire" -> new InterProcessMutex(rival, "/lock").acquire(1, TimeUnit.SECONDS);
            case "release" -> {
              lock.release();
              yield "released";
            }
            default -> rival.create().idempotent().creatingParentsIfNeeded().forPath(line);
          });
    }
  }
}
