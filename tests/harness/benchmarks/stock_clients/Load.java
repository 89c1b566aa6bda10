import com.google.protobuf.ByteString;
import com.sun.management.OperatingSystemMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Scanner;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import pando.client.Session;
import pando.v1.CreateRequest;
import pando.v1.GetRequest;
import pando.v1.SetRequest;

/**
 * The load of `scripts/bench clients` in Java, with Pando's client or ZooKeeper's. Its arguments,
 * input and output are those of main.go. With one call outstanding, a thread makes blocking calls
 * on each connection; with more, each answer of the asynchronous API starts the next call.
 */
public final class Load {
  private interface Client {
    void create(String path, Runnable done);

    void call(boolean write, String path) throws Exception;

    void start(boolean write, String path, Runnable done);
  }

  private record PandoClient(Session session, byte[] data) implements Client {
    @Override
    public void create(String path, Runnable done) {
      var request = CreateRequest.newBuilder().setPath(path).setData(ByteString.copyFrom(data));
      session.async().create(request.build()).whenComplete((made, error) -> finish(error, done));
    }

    @Override
    public void call(boolean write, String path) {
      if (write) {
        session.set(path, data);
      } else {
        session.get(path);
      }
    }

    @Override
    public void start(boolean write, String path, Runnable done) {
      var tree = session.async();
      (write
              ? tree.set(
                  SetRequest.newBuilder().setPath(path).setData(ByteString.copyFrom(data)).build())
              : tree.get(GetRequest.newBuilder().setPath(path).build()))
          .whenComplete((answer, error) -> finish(error, done));
    }
  }

  private record ZooKeeperClient(ZooKeeper session, byte[] data) implements Client {
    @Override
    public void create(String path, Runnable done) {
      session.create(
          path,
          data,
          ZooDefs.Ids.OPEN_ACL_UNSAFE,
          CreateMode.PERSISTENT,
          (code, node, context, name) -> finish(failure(code), done),
          null);
    }

    @Override
    public void call(boolean write, String path) throws KeeperException, InterruptedException {
      if (write) {
        session.setData(path, data, -1);
      } else {
        session.getData(path, false, null);
      }
    }

    @Override
    public void start(boolean write, String path, Runnable done) {
      if (write) {
        session.setData(
            path, data, -1, (code, node, context, stat) -> finish(failure(code), done), null);
      } else {
        session.getData(
            path, false, (code, node, context, read, stat) -> finish(failure(code), done), null);
      }
    }

    private static Throwable failure(int code) {
      return code == 0 ? null : KeeperException.create(KeeperException.Code.get(code));
    }
  }

  /** Makes one call after another until {@code end}, and keeps the latencies from {@code begin}. */
  private record Caller(
      Client client,
      boolean write,
      List<String> paths,
      long begin,
      long end,
      LongStream.Builder latencies,
      CountDownLatch running) {
    void block() {
      try {
        for (long sent = System.nanoTime(); sent < end; sent = record(sent)) {
          client.call(write, path());
        }
        running.countDown();
      } catch (Exception failed) {
        finish(failed, null);
      }
    }

    void chain(long sent) {
      if (sent < end) {
        client.start(write, path(), () -> chain(record(sent)));
      } else {
        running.countDown();
      }
    }

    private String path() {
      return paths.get(ThreadLocalRandom.current().nextInt(paths.size()));
    }

    private long record(long sent) {
      long answered = System.nanoTime();
      if (begin < answered && answered < end) {
        latencies.add(answered - sent);
      }
      return answered;
    }
  }

  private Load() {}

  public static void main(String[] arguments) throws IOException, InterruptedException {
    String[] endpoints = arguments[1].split(",");
    byte[] data = new byte[Integer.parseInt(arguments[4])];
    List<Client> clients = new ArrayList<>();
    for (int i = 0; i < Integer.parseInt(arguments[2]); i++) {
      String endpoint = endpoints[i % endpoints.length];
      clients.add(
          arguments[0].equals("pando")
              ? new PandoClient(Session.connect(endpoint), data)
              : new ZooKeeperClient(new ZooKeeper(endpoint, 30_000, event -> {}), data));
    }
    var paths =
        IntStream.range(0, Integer.parseInt(arguments[3])).mapToObj(i -> "/java-" + i).toList();
    var creating = new CountDownLatch(paths.size());
    for (int i = 0; i < paths.size(); i++) {
      clients.get(i % clients.size()).create(paths.get(i), creating::countDown);
    }
    creating.await();
    for (var in = new Scanner(System.in, StandardCharsets.UTF_8); in.hasNext(); ) {
      System.out.println(
          measure(
              clients, paths, in.next().equals("set"), in.nextInt(), in.nextLong(), in.nextLong()));
    }
    System.exit(0);
  }

  private static String measure(
      List<Client> clients,
      List<String> paths,
      boolean write,
      int outstanding,
      long warmupMs,
      long durationMs)
      throws InterruptedException {
    long begin = System.nanoTime() + warmupMs * 1_000_000;
    long end = begin + durationMs * 1_000_000;
    var running = new CountDownLatch(clients.size() * outstanding);
    List<Caller> callers = new ArrayList<>();
    for (int i = 0; i < clients.size() * outstanding; i++) {
      var caller =
          new Caller(
              clients.get(i % clients.size()),
              write,
              paths,
              begin,
              end,
              LongStream.builder(),
              running);
      callers.add(caller);
      if (outstanding == 1) {
        new Thread(caller::block).start();
      } else {
        caller.chain(System.nanoTime());
      }
    }
    var process = (OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
    TimeUnit.NANOSECONDS.sleep(begin - System.nanoTime());
    long before = process.getProcessCpuTime();
    TimeUnit.NANOSECONDS.sleep(end - System.nanoTime());
    long spent = process.getProcessCpuTime() - before;
    running.await();
    long[] all =
        callers.stream().flatMapToLong(caller -> caller.latencies.build()).sorted().toArray();
    return String.format(
        Locale.ROOT,
        "{\"operations_per_second\": %f, \"operation_p50_ms\": %f, \"operation_p99_ms\": %f,"
            + " \"client_cpu_us_per_operation\": %f}",
        all.length * 1e3 / durationMs,
        all[all.length / 2] / 1e6,
        all[(int) (all.length * 0.99)] / 1e6,
        spent / 1e3 / all.length);
  }

  private static void finish(Throwable error, Runnable done) {
    if (error != null) {
      error.printStackTrace();
      System.exit(1);
    }
    done.run();
  }
}
