package pando.client;

import io.grpc.CallOptions;
import java.util.concurrent.CompletableFuture;
import pando.v1.ElectionServiceGrpc;
import pando.v1.LockServiceGrpc;
import pando.v1.ResignRequest;
import pando.v1.ResignResponse;
import pando.v1.UnlockRequest;
import pando.v1.UnlockResponse;

/**
 * One place in the queue of a lock or an election. Until it is granted, {@code place} is empty and
 * {@code token} is 0.
 */
record Claim(Core core, String name, boolean election, long id, String place, long token) {
  Claim granted(String ownershipPath, long fencingToken) {
    return new Claim(core, name, election, id, ownershipPath, fencingToken);
  }

  /**
   * Gives up the place. It keeps trying after any error, and completes when the place is gone or
   * the session has ended. Otherwise the session's heartbeats would keep a lock that nobody holds.
   */
  CompletableFuture<Void> leave() {
    var left = new CompletableFuture<Void>();
    keepLeaving(left);
    return left;
  }

  private void keepLeaving(CompletableFuture<Void> left) {
    CompletableFuture<?> call =
        election
            ? RepeatedCall.prompt(core, null, (link, _) -> resign(link))
            : RepeatedCall.prompt(core, null, (link, _) -> unlock(link));
    call.whenComplete((response, thrown) -> {
      PandoException error = thrown == null ? null : PandoException.of(thrown);
      if (error == null
          || error.showsNoOwnNode()
          || error instanceof PandoException.SessionLost
          || core.end() != null) {
        left.complete(null);
      } else {
        core.pause(Lineage.DENIED_PAUSE, () -> keepLeaving(left));
      }
    });
  }

  private CompletableFuture<ResignResponse> resign(Link link) {
    var request = ResignRequest.newBuilder().setHeader(core.header()).setOwnershipPath(place);
    if (place.isEmpty()) {
      request.setName(name).setClaimId(id);
    }
    return link.unary(
        ElectionServiceGrpc.getResignMethod(),
        request.build(),
        ResignResponse::getHeader,
        CallOptions.DEFAULT);
  }

  private CompletableFuture<UnlockResponse> unlock(Link link) {
    var request = UnlockRequest.newBuilder().setHeader(core.header()).setOwnershipPath(place);
    if (place.isEmpty()) {
      request.setName(name).setClaimId(id);
    }
    return link.unary(
        LockServiceGrpc.getUnlockMethod(),
        request.build(),
        UnlockResponse::getHeader,
        CallOptions.DEFAULT);
  }
}
