package pando.client;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;

/** Which endpoint to try next, and why the others failed. */
final class Endpoints {
  // Pause after a round in which no endpoint worked. Doubles each time.
  private static final Duration PAUSE_MIN = Duration.ofMillis(20);
  private static final Duration PAUSE_MAX = Duration.ofMillis(500);

  private final Map<String, PandoException> failures = new HashMap<>(); // by key
  private List<Endpoint> all; // in order of preference
  private Endpoint current;
  private int tried; // in this round
  private Duration pause = PAUSE_MIN;
  private boolean someWereSlow; // in this round
  private int slowRounds; // since an attempt last succeeded

  Endpoints(List<String> names) {
    beginRound(names.stream().map(name -> new Endpoint(name, null, "not resolved yet")).toList());
  }

  Endpoint current() {
    return current;
  }

  void choose(Endpoint next) {
    current = next;
  }

  /** Takes the result of a lookup while the session has no server. */
  void beginRound(List<Endpoint> found) {
    update(found);
    current = current != null && all.contains(current) ? current : all.get(0);
  }

  /**
   * Takes the result of a lookup, and returns the endpoints that rank before the current one. If
   * that is no longer listed, they all do.
   */
  List<Endpoint> update(List<Endpoint> found) {
    all = found;
    failures.keySet().retainAll(all.stream().map(Endpoint::key).toList());
    return all.stream().takeWhile(endpoint -> !endpoint.equals(current)).toList();
  }

  /** Returns the id of an ensemble that was restored from the session's, if a server named one. */
  Optional<String> restoredClusterId() {
    return failures.values().stream()
        .map(failure -> failure.metadata().get("restored_cluster_id"))
        .filter(Objects::nonNull)
        .findAny();
  }

  /** Returns whether at least half of the endpoints belong to another ensemble. */
  boolean mostlyForeign() {
    return 2
            * failures.values().stream()
                .filter(PandoException.WrongCluster.class::isInstance)
                .count()
        >= all.size();
  }

  /** Notes that the attempt at the current endpoint has timed out. */
  void markSlow() {
    someWereSlow = true;
  }

  /** Notes that an attempt has succeeded. */
  void markReached() {
    someWereSlow = false;
    slowRounds = 0;
  }

  /**
   * Returns the time for an attempt: {@code least}, doubled up to {@code most} for each round in
   * which no endpoint worked and an attempt timed out.
   */
  Duration attemptTimeout(Duration least, Duration most) {
    Duration timeout = least;
    for (int round = 0; round < slowRounds && timeout.compareTo(most) < 0; round++) {
      Duration doubled = timeout.multipliedBy(2);
      timeout = doubled.compareTo(most) < 0 ? doubled : most;
    }
    return timeout;
  }

  /** Resets the pause. */
  void wasGood() {
    failures.clear();
    tried = 0;
    pause = PAUSE_MIN;
  }

  /** Moves on to the next endpoint. Returns the pause before it. */
  Duration leave(PandoException why) {
    failures.put(current.key(), why);
    current = all.get((all.indexOf(current) + 1) % all.size());
    if (++tried < all.size()) {
      return Duration.ZERO;
    }
    tried = 0;
    slowRounds += someWereSlow ? 1 : 0;
    someWereSlow = false;
    Duration due = pause;
    pause = pause.multipliedBy(2).compareTo(PAUSE_MAX) < 0 ? pause.multipliedBy(2) : PAUSE_MAX;
    return due;
  }

  /** Returns a message with the problem of each endpoint that was tried. */
  String failures() {
    return all.stream()
        .filter(endpoint -> failures.containsKey(endpoint.key()) || endpoint.equals(current()))
        .map(endpoint -> endpoint + ": " + failure(endpoint))
        .collect(Collectors.joining("; "));
  }

  private String failure(Endpoint endpoint) {
    PandoException failure = failures.get(endpoint.key());
    return failure == null ? "has not answered yet" : failure.getMessage();
  }
}
