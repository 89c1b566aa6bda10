import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import pando.client.CachedNode;
import pando.client.HeldLock;
import pando.client.LockOptions;
import pando.client.PandoException;
import pando.client.Session;
import pando.client.TreeCache;
import pando.client.TreeSnapshot;
import pando.client.Watch;
import pando.v1.ElectionLeader;
import pando.v1.ListEntry;
import pando.v1.TransactResponse;
import pando.v1.WatchEvent;
import pando.v1.WatchRequest;

/** Drives the Java package with the commands of ../README.md. */
final class JavaDriver {
  // The keys are the ids of the commands that made the objects.
  private final Map<String, Session> sessions = new ConcurrentHashMap<>();
  private final Map<String, HeldLock> locks = new ConcurrentHashMap<>();
  private final Map<String, TreeCache> caches = new ConcurrentHashMap<>();

  void main() {
    for (String line = IO.readln(); line != null; line = IO.readln()) {
      String[] words = (line + "  ").split(" ", -1);
      Thread.ofPlatform().daemon().start(() -> answer(words));
    }
  }

  private void answer(String[] words) {
    try {
      say(words[0], "ok", run(words[0], words[1], words[2], words[3], words[4]));
    } catch (PandoException error) {
      String reason = error.reason().isEmpty() ? "NO_SERVER" : error.reason();
      say(words[0], "error", reason + " " + error.maybeApplied() + " " + error);
    } catch (RuntimeException error) {
      say(words[0], "error", "EXCEPTION true " + error);
    }
  }

  private String run(String call, String command, String target, String path, String argument) {
    Session session = sessions.get(target);
    switch (command) {
      case "connect" -> sessions.put(call, Session.connect(target));
      case "put" -> session.put(path, call);
      case "get" -> {
        return session.get(path).getData().toStringUtf8();
      }
      case "take" -> {
        TransactResponse response = session.transaction().get(path).delete(path).commit();
        return response.getResults(0).getGet().getData().toStringUtf8();
      }
      case "list" -> {
        return String.join(" ", session.children(path).stream().map(ListEntry::getName).toList());
      }
      case "leader" -> {
        return tokenOf(session.leader(path));
      }
      case "lock", "campaign" -> {
        locks.put(call, acquire(session, call, command, path, argument));
        return Long.toString(locks.get(call).fencingToken());
      }
      case "guarded" ->
          session.transaction().when(locks.get(argument).guard()).set(path, call).commit();
      case "held" -> {
        return Boolean.toString(locks.get(target).isHeld());
      }
      case "release" -> locks.get(target).release();
      case "cache" -> caches.put(call, session.cache(path));
      case "snapshot" -> {
        return describe(caches.get(target));
      }
      case "watch" -> {
        WatchRequest.Builder request = WatchRequest.newBuilder().addTargets(Watch.subtree(path));
        request.setStartRevision(Long.parseLong(argument));
        for (WatchEvent event : session.watch(request.build())) {
          String node = event.getPath() + "=" + event.getData().toStringUtf8();
          say(call, "event", event.getRevision() + " " + node);
        }
      }
      case "observe" ->
          session.observe(path).forEach(leader -> say(call, "event", tokenOf(leader)));
      default -> throw new IllegalArgumentException("there is no command " + command);
    }
    return "";
  }

  private static HeldLock acquire(
      Session session, String call, String command, String path, String waitMs) {
    LockOptions options = LockOptions.exclusive().data(call);
    if (waitMs.isEmpty()) {
      return command.equals("lock") ? session.lock(path, options) : session.campaign(path, call);
    }
    Duration wait = Duration.ofMillis(Long.parseLong(waitMs));
    return command.equals("lock")
        ? session.lock(path, options.timeout(wait))
        : session.campaign(path, call, wait);
  }

  private static String describe(TreeCache cache) {
    List<String> words = new ArrayList<>(List.of(Boolean.toString(cache.isStale())));
    TreeSnapshot snapshot = cache.snapshot();
    words.add(Long.toString(snapshot.revision()));
    for (CachedNode node : snapshot.nodes()) {
      words.add(node.path() + "=" + (node.data() == null ? "" : node.text()));
    }
    return String.join(" ", words);
  }

  private static String tokenOf(Optional<ElectionLeader> leader) {
    return leader.map(one -> Long.toString(one.getFencingToken())).orElse("");
  }

  private static void say(String call, String kind, String words) {
    IO.println(call + " " + kind + " " + words.replace('\n', ' '));
  }
}
