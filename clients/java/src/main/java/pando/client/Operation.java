package pando.client;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import pando.v1.Consistency;
import pando.v1.PipelineOperation;
import pando.v1.PipelineResult;
import pando.v1.ResponseHeader;

/**
 * One request on the Pipeline, until it is answered. Created by the caller's thread, then used by
 * the session's thread only, except as a future.
 */
final class Operation<A> extends CompletableFuture<A> {
  final boolean isWrite;
  final Consistency consistency;
  final Duration timeout;
  boolean sent; // a server may have received it
  Loop.Timer deadline;

  private final BiFunction<PipelineResult, ResponseHeader, A> answer;
  private PipelineOperation message;

  Operation(
      PipelineOperation message,
      boolean isWrite,
      Consistency consistency,
      Duration timeout,
      BiFunction<PipelineResult, ResponseHeader, A> answer) {
    this.message = message;
    this.isWrite = isWrite;
    this.consistency = consistency;
    this.timeout = timeout;
    this.answer = answer;
  }

  PipelineOperation message() {
    return message;
  }

  long requestId() {
    return message.getRequestId();
  }

  void number(long requestId) {
    message = message.toBuilder().setRequestId(requestId).build();
  }

  void finish(PipelineResult result, ResponseHeader header) {
    stop();
    complete(answer.apply(result, header));
  }

  void fail(PandoException error) {
    stop();
    completeExceptionally(error);
  }

  private void stop() {
    if (deadline != null) {
      deadline.cancel();
    }
  }
}
