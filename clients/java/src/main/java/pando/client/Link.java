package pando.client;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import pando.v1.PipelineOperation;
import pando.v1.PipelineResult;
import pando.v1.ResponseHeader;
import pando.v1.TreeServiceGrpc;
import pando.v1.WatchManyRequest;
import pando.v1.WatchManyResponse;

/**
 * The connection of a session to one server: a Pipeline, a KeepAlive and a WatchMany stream. It
 * ends when one of the first two fails, or the third cannot be opened again. The session then
 * connects to the next server. Used by the session's thread only.
 */
final class Link {
  static final Duration REOPEN_PAUSE = Duration.ofMillis(20);
  // A WatchMany may be silent this long, or for half of the session's timeout if that is longer.
  private static final Duration WATCH_SILENCE_MAX = Duration.ofSeconds(30);
  // How long the WatchMany may owe a message before that is reported.
  private static final Duration STALL_INTERVAL = Duration.ofMillis(500);
  // The pause before it is opened again doubles up to STALL_INTERVAL. After this many failures in a
  // row, which take about four seconds, the session tries its next endpoint.
  private static final int WATCH_FAILURES_MAX = 12;

  private record Held(ResponseHeader header, Runnable told, Consumer<PandoException> lost) {}

  /** Is like System.nanoTime, but stands still while a program's interceptor runs. */
  final LongSupplier clock;

  private final ManagedChannel connection;
  private final Channel channel;
  private final Lease lease;
  private final Loop loop;
  private final Watches watches;
  private final Deque<Held> held = new ArrayDeque<>();
  private final CompletableFuture<PandoException> ended = new CompletableFuture<>();
  private final SilenceLimit watchSilence = new SilenceLimit();
  private Runnable denied = () -> {};
  private Runnable stalled = () -> {};
  private Pipeline pipeline;
  private Beat beat;
  private Stream<WatchManyRequest, WatchManyResponse> watch; // null until there is a watch
  private Loop.Timer silence = () -> {};
  private boolean watchOpened; // the stream's opening response has arrived
  private int watchFailures; // streams that have ended since the last message
  private Loop.Timer reopening; // null: the next WatchMany may be opened
  private Loop.Timer stall; // runs while the WatchMany owes a message; null otherwise

  Link(
      ManagedChannel connection,
      LongSupplier clock,
      ClientInterceptor signer,
      Lease lease,
      Loop loop,
      Watches watches) {
    this.connection = connection;
    this.clock = clock;
    channel = ClientInterceptors.intercept(connection, signer);
    this.lease = lease;
    this.loop = loop;
    this.watches = watches;
  }

  /** Completes with the reason when the link has ended. */
  CompletableFuture<PandoException> ended() {
    return ended;
  }

  /** Sets the function that is called after each PERMISSION_DENIED and UNAUTHENTICATED. */
  void onDenial(Runnable function) {
    denied = function;
  }

  /** Sets the function that is called repeatedly while the WatchMany is down or late. */
  void onStall(Runnable function) {
    stalled = function;
  }

  /** Must be called with each error that the server gives to a request. */
  void noteError(PandoException error) {
    if (error.isDenial()) {
      denied.run();
    }
  }

  /** Attaches the session. Requests sent to earlier servers no longer take effect. */
  CompletableFuture<ResponseHeader> attach(Backlog backlog, SilenceLimit limit) {
    pipeline = new Pipeline(channel, this, lease, loop, backlog, limit);
    return pipeline.attached();
  }

  void serve() {
    beat = new Beat(channel, lease, loop, this::renewed, this::fail);
    updateWatches();
    pipeline.serve();
  }

  /** Must be called after adding to the backlog. */
  void wake() {
    pipeline.send();
  }

  /** See {@link Pipeline#check}. */
  void check(PipelineOperation operation, Consumer<PipelineResult> answered) {
    pipeline.check(operation, answered);
  }

  /** Must be called after the watches have changed. */
  void updateWatches() {
    if (reopening == null) {
      sendWatches();
    }
    release();
  }

  private void sendWatches() {
    for (var next = watches.request(); next.isPresent(); next = watches.request()) {
      if (watch == null) {
        watch = stream(TreeServiceGrpc.getWatchManyMethod(), this::watched, this::watchFailed);
        next.get().setHeader(lease.header());
        watchOpened = false;
        limitSilence();
      }
      watch.send(next.get().build());
    }
  }

  /** Opens a stream. */
  <Q, A> Stream<Q, A> stream(
      MethodDescriptor<Q, A> method, Consumer<A> message, Consumer<PandoException> end) {
    return new Stream<>(channel, method, message, end.andThen(this::noteError));
  }

  /** Ends the link. */
  void fail(PandoException why) {
    if (ended.isDone()) {
      return;
    }
    if (pipeline != null) {
      pipeline.cancel();
    }
    if (beat != null) {
      beat.cancel();
    }
    if (watch != null) {
      watch.cancel();
    }
    if (reopening != null) {
      reopening.cancel();
    }
    silence.cancel();
    stopStall();
    watches.disconnected();
    connection.shutdownNow();
    ended.complete(why);
    while (!held.isEmpty()) {
      held.remove().lost().accept(why);
    }
  }

  // --- Calls ------------------------------------------------------------------------------------

  /** Makes a call with one response. Cancelling the future cancels the call. */
  <Q, A> CompletableFuture<A> unary(
      MethodDescriptor<Q, A> method,
      Q request,
      Function<A, ResponseHeader> header,
      CallOptions options) {
    var call = channel.newCall(method, options);
    var result = new Result<A>(call);
    ClientCalls.asyncUnaryCall(
        call,
        request,
        new Answers<A>(result) {
          @Override
          public void onNext(A answer) {
            hold(
                header.apply(answer),
                () -> {
                  lease.heard(header.apply(answer));
                  result.complete(answer);
                },
                result::completeExceptionally);
          }

          @Override
          public void onCompleted() {}
        });
    return result;
  }

  /** Makes a call whose response waits for no watch. */
  <Q, A> CompletableFuture<A> greet(MethodDescriptor<Q, A> method, Q request) {
    var call = channel.newCall(method, CallOptions.DEFAULT);
    var result = new Result<A>(call);
    ClientCalls.asyncUnaryCall(
        call,
        request,
        new Answers<A>(result) {
          @Override
          public void onNext(A answer) {
            if (ended.isDone()) {
              result.completeExceptionally(ended.join());
            } else {
              result.complete(answer);
            }
          }

          @Override
          public void onCompleted() {}
        });
    return result;
  }

  /**
   * Makes a call with several responses, and runs {@code heard} after each. Cancelling the future
   * cancels the call.
   */
  <Q, A> CompletableFuture<List<A>> parts(
      MethodDescriptor<Q, A> method,
      Q request,
      Function<A, ResponseHeader> header,
      Runnable heard) {
    var call = channel.newCall(method, CallOptions.DEFAULT);
    var result = new Result<List<A>>(call);
    ClientCalls.asyncServerStreamingCall(
        call,
        request,
        new Answers<A>(result) {
          private final List<A> parts = new ArrayList<>();

          @Override
          public void onNext(A part) {
            heard.run();
            hold(header.apply(part), () -> parts.add(part), result::completeExceptionally);
          }

          @Override
          public void onCompleted() {
            // After the parts.
            hold(
                ResponseHeader.getDefaultInstance(),
                () -> result.complete(parts),
                result::completeExceptionally);
          }
        });
    return result;
  }

  /**
   * Runs {@code told} once the events that precede a reply with this header are delivered, or
   * {@code lost} if the link ends first. Replies stay in order.
   */
  void hold(ResponseHeader header, Runnable told, Consumer<PandoException> lost) {
    if (ended.isDone()) {
      lost.accept(ended.join());
    } else {
      held.add(new Held(header, told, lost));
      release();
    }
  }

  private void release() {
    while (!held.isEmpty() && watches.told(held.element().header())) {
      held.remove().told().run();
    }
    limitStall();
  }

  /**
   * A heartbeat's answer is held like any other, so that even an idle session notices when the
   * WatchMany does not deliver an event.
   */
  private void renewed(ResponseHeader header) {
    if (held.isEmpty()) {
      hold(header, () -> {}, lost -> {});
    }
  }

  private void limitStall() {
    if (ended.isDone() || (held.isEmpty() && !watches.awaitServer())) {
      stopStall();
    } else if (stall == null) {
      stall = loop.schedule(STALL_INTERVAL, this::reportStall);
    }
  }

  private void stopStall() {
    if (stall != null) {
      stall.cancel();
      stall = null;
    }
  }

  private void reportStall() {
    stopStall();
    // The checks of the last report are answered first, so that they cannot pile up.
    if (!pipeline.awaitsCheck()) {
      watches.reportStall();
    }
    stalled.run();
    limitStall();
  }

  private void rewatch(Duration pause) {
    watch.cancel();
    watch = null;
    watches.disconnected();
    reopening =
        loop.schedule(
            pause,
            () -> {
              reopening = null;
              updateWatches();
            });
    reportStall();
  }

  private void limitSilence() {
    silence.cancel();
    Duration least = Collections.max(List.of(WATCH_SILENCE_MAX, lease.timeout().dividedBy(2)));
    silence = loop.schedule(watchSilence.of(least), this::watchFellSilent);
  }

  private void watchFellSilent() {
    watchSilence.reached();
    rewatch(Duration.ZERO);
  }

  private void watched(WatchManyResponse response) {
    // The opening response is small, so it does not show that large ones get through.
    if (watchOpened) {
      watchSilence.reset();
    }
    watchOpened = true;
    watchFailures = 0;
    stopStall();
    limitSilence();
    lease.heard(response.getHeader());
    watches.take(response);
    response.getEndedList().forEach(watch -> noteError(PandoException.of(watch.getError())));
    release();
  }

  private void watchFailed(PandoException error) {
    silence.cancel();
    if (error.isFinal() || watchFailures == WATCH_FAILURES_MAX) {
      fail(error);
      return;
    }
    // Behind a proxy, this stream can fail while the session's server is well. The link then stays,
    // so that holders can check their places over its Pipeline.
    Duration pause = REOPEN_PAUSE.multipliedBy(1L << watchFailures++);
    rewatch(Collections.min(List.of(pause, STALL_INTERVAL)));
  }

  /** The result of a call. */
  private static final class Result<A> extends CompletableFuture<A> {
    private final ClientCall<?, ?> call;

    private Result(ClientCall<?, ?> call) {
      this.call = call;
    }

    @Override
    public boolean cancel(boolean mayInterruptIfRunning) {
      call.cancel("given up", null);
      return super.cancel(mayInterruptIfRunning);
    }
  }

  private abstract class Answers<A> implements StreamObserver<A> {
    private final Result<?> result;

    private Answers(Result<?> result) {
      this.result = result;
    }

    @Override
    public void onError(Throwable error) {
      PandoException why = PandoException.of(error);
      noteError(why);
      result.completeExceptionally(why);
    }
  }
}
