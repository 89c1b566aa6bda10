package pando.client;

import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import pando.v1.RequestHeader;
import pando.v1.SyncRequest;
import pando.v1.TreeServiceGrpc;

/**
 * Finds out when a server that the session prefers to that of its link serves again. Without that,
 * the last server of a rolling restart would stay without clients. Used by the session's thread
 * only.
 */
final class Rebalancer {
  private final Core core;
  private final Link link;
  private final Endpoints endpoints;
  private Loop.Timer next;

  private Rebalancer(Core core, Link link, Endpoints endpoints) {
    this.core = core;
    this.link = link;
    this.endpoints = endpoints;
  }

  /** Checks every one to two session timeouts, until the link ends. */
  static void start(Core core, Link link, Endpoints endpoints) {
    var self = new Rebalancer(core, link, endpoints);
    self.checkLater();
    link.ended().thenRun(() -> self.next.cancel());
  }

  private void checkLater() {
    long nanos = core.timeout().toNanos();
    next =
        core.loop.schedule(
            Duration.ofNanos(ThreadLocalRandom.current().nextLong(nanos, 2 * nanos)),
            () -> core.lineage.names.resolve().thenAccept(this::check));
  }

  private void check(List<Endpoint> found) {
    if (core.link() == link) {
      tryNext(endpoints.update(found).iterator());
    }
  }

  private void tryNext(Iterator<Endpoint> preferred) {
    if (!preferred.hasNext()) {
      checkLater();
      return;
    }
    Endpoint endpoint = preferred.next();
    probe(endpoint)
        .whenComplete(
            (response, thrown) -> {
              if (core.link() == link && (thrown != null || !core.tryMove(endpoint))) {
                tryNext(preferred);
              }
            });
  }

  /** Succeeds if a server of the session's ensemble serves at the endpoint. */
  private CompletableFuture<?> probe(Endpoint endpoint) {
    Link trial;
    try {
      trial = core.dial(endpoint, new Watches(() -> {}));
    } catch (PandoException unusable) {
      return CompletableFuture.failedFuture(unusable);
    }
    var header = RequestHeader.newBuilder().setClusterId(core.header().getClusterId());
    var request = SyncRequest.newBuilder().setHeader(header).build();
    return core.loop
        .within(
            core.options.attemptTimeout,
            () -> trial.greet(TreeServiceGrpc.getSyncMethod(), request))
        .whenComplete((response, thrown) -> trial.fail(PandoException.closed("the probe is over")));
  }
}
