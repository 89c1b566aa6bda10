package pando.client;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import pando.v1.RequestHeader;
import pando.v1.SyncRequest;
import pando.v1.TreeServiceGrpc;

/** A trial connection, before a session leaves a link that works. Used by its thread only. */
final class Probe {
  private Probe() {}

  /** Succeeds if a server of the session's ensemble serves these credentials at the endpoint. */
  static CompletableFuture<?> run(
      Core core, Endpoint endpoint, Credentials credentials, Duration timeout) {
    Link trial;
    try {
      trial = core.dial(endpoint, credentials, new Watches(() -> {}));
    } catch (PandoException unusable) {
      return CompletableFuture.failedFuture(unusable);
    }
    var header = RequestHeader.newBuilder().setClusterId(core.header().getClusterId());
    var request = SyncRequest.newBuilder().setHeader(header).build();
    return core.loop
        .within(timeout, () -> trial.greet(TreeServiceGrpc.getSyncMethod(), request))
        .whenComplete((response, thrown) -> trial.fail(PandoException.closed("the probe is over")));
  }
}
