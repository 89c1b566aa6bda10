package pando.client;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The change of one node of a {@link TreeCache}.
 *
 * @param before the node before the change; null if it was created
 * @param after the node after the change; null if it was deleted
 */
public record TreeChange(CachedNode before, CachedNode after) {
  /** What has happened to a node. */
  public enum Kind {
    CREATED,
    CHANGED,
    DELETED
  }

  /** Returns what has happened. */
  public Kind kind() {
    return before == null ? Kind.CREATED : after == null ? Kind.DELETED : Kind.CHANGED;
  }

  /** Returns the node after the change, or, if it was deleted, before it. */
  public CachedNode node() {
    return after == null ? before : after;
  }

  /**
   * Returns the changes that lead from one state to another: deletions, children first, and then
   * the others, parents first.
   */
  static List<TreeChange> between(
      SortedMap<String, CachedNode> before, SortedMap<String, CachedNode> after) {
    List<TreeChange> changes = new ArrayList<>();
    before.values().forEach(old -> addDeparture(changes, old, after.get(old.path())));
    Collections.reverse(changes);
    after.values().forEach(node -> addArrival(changes, before.get(node.path()), node));
    return changes;
  }

  /** Returns the fewest changes with the same effect. */
  static List<TreeChange> merge(Iterable<TreeChange> changes) {
    SortedMap<String, CachedNode> before = new TreeMap<>();
    SortedMap<String, CachedNode> after = new TreeMap<>();
    Set<String> seen = new HashSet<>();
    for (TreeChange change : changes) {
      String path = change.node().path();
      if (seen.add(path) && change.before != null) {
        before.put(path, change.before);
      }
      after.compute(path, (key, earlier) -> change.after);
    }
    return between(before, after);
  }

  /** Adds the deletion of {@code old}, unless {@code node} is the same node. Both may be null. */
  static void addDeparture(List<TreeChange> changes, CachedNode old, CachedNode node) {
    if (old != null && (node == null || node.createRevision() != old.createRevision())) {
      changes.add(new TreeChange(old, null));
    }
  }

  /** Adds the creation or the change of {@code node}, if any. {@code old} may be null. */
  static void addArrival(List<TreeChange> changes, CachedNode old, CachedNode node) {
    if (old == null || old.createRevision() != node.createRevision()) {
      changes.add(new TreeChange(null, node));
    } else if (!old.equals(node)) {
      changes.add(new TreeChange(old, node));
    }
  }
}
