package pando.client;

import java.util.function.Consumer;
import pando.v1.GetRequest;
import pando.v1.PipelineOperation;
import pando.v1.PipelineResult;
import pando.v1.Reason;
import pando.v1.TransactRequest;

/**
 * Asks over the Pipeline whether a session still has its ephemeral node, while no watch would
 * report the deletion. It works even if an ACL hides the node. {@code exists} gets the answer, and
 * is not called if no server gives one. Used by the session's thread only.
 */
record NodeCheck(Core core, String path, long createRevision, Consumer<Boolean> exists) {
  void run() {
    var get = GetRequest.newBuilder().setPath(path).setWithoutData(true);
    send(PipelineOperation.newBuilder().setGet(get), this::read);
  }

  private void read(PipelineResult result) {
    if (result.hasGet()) {
      exists.accept(result.getGet().getStat().getCreateRevision() == createRevision);
    } else if (result.getError().getReason() == Reason.REASON_NO_NODE) {
      exists.accept(false);
    } else if (result.getError().getReason() == Reason.REASON_PERMISSION_DENIED) {
      // A session may compare the Stat of its own node without the permission READ. That costs an
      // entry in the servers' log, so the read was tried first.
      var compare =
          TransactRequest.newBuilder()
              .addCompares(Transaction.createRevision(path, createRevision));
      send(PipelineOperation.newBuilder().setTransact(compare), this::compared);
    }
  }

  private void compared(PipelineResult result) {
    if (result.hasTransact()) {
      exists.accept(result.getTransact().getComparedTrue());
    } else if (result.getError().getReason() == Reason.REASON_PERMISSION_DENIED) {
      exists.accept(false);
    }
  }

  private void send(PipelineOperation.Builder operation, Consumer<PipelineResult> answered) {
    if (core.link() != null) {
      core.link().check(operation.build(), answered);
    }
  }
}
