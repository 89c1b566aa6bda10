import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;

/** Creates children of a node until that fails, and prints their number and the error. */
public final class OldClient {
  public static void main(String[] arguments) throws Exception {
    ZooKeeper client = new ZooKeeper(arguments[0], 30_000, event -> {});
    String prefix = arguments[1] + "/n";
    byte[] data = new byte[500_000];
    int count = 0;
    try {
      for (; count < 1_000; count++) {
        client.create(
            prefix, data, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL_SEQUENTIAL);
      }
    } catch (KeeperException refusal) {
      System.out.println(count + " " + refusal.code());
    } finally {
      client.close();
    }
  }
}
