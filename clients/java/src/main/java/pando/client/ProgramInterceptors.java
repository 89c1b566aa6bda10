package pando.client;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import pando.v1.SessionServiceGrpc;

/**
 * Runs a program's interceptors for one connection. They may block, so they have a thread of their
 * own, and heartbeats bypass them.
 */
final class ProgramInterceptors implements ClientInterceptor {
  private final List<ClientInterceptor> interceptors;
  private final Executor responses;
  // The session's limits on calls and on messages in flight bound its queue.
  private final Executor serial = Callbacks.serial(Integer.MAX_VALUE);
  private final Executor thread = task -> serial.execute(() -> runTimed(task));
  // Guarded by this.
  private long spentNanos; // in the tasks that have ended
  private Long runningSince; // a time of System.nanoTime; null: no task runs

  ProgramInterceptors(List<ClientInterceptor> interceptors, Executor responses) {
    this.interceptors = interceptors;
    this.responses = responses;
  }

  @Override
  public <Q, A> ClientCall<Q, A> interceptCall(
      MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
    if (interceptors.isEmpty()
        || method
            .getFullMethodName()
            .equals(SessionServiceGrpc.getKeepAliveMethod().getFullMethodName())) {
      return next.newCall(method, options);
    }
    Channel intercepted = ClientInterceptors.interceptForward(next, interceptors);
    return new Call<>(() -> intercepted.newCall(method, options.withExecutor(thread)));
  }

  /**
   * Returns a time that stands still while an interceptor runs. One that blocks must not look like
   * a silent server, because it would also block the next link, which would cost the session.
   */
  synchronized long unhinderedNanos() {
    return (runningSince == null ? System.nanoTime() : runningSince) - spentNanos;
  }

  private void runTimed(Runnable task) {
    synchronized (this) {
      runningSince = System.nanoTime();
    }
    try {
      task.run();
    } finally {
      synchronized (this) {
        spentNanos += System.nanoTime() - runningSince;
        runningSince = null;
      }
    }
  }

  /** Its fields are used by the interceptors' thread only. */
  private final class Call<Q, A> extends ClientCall<Q, A> {
    private final Supplier<ClientCall<Q, A>> make;
    private ClientCall<Q, A> call;
    private Relay<A> relay;
    private boolean failed;

    Call(Supplier<ClientCall<Q, A>> make) {
      this.make = make;
    }

    @Override
    public void start(Listener<A> listener, Metadata headers) {
      run(() -> {
        relay = new Relay<>(listener);
        call = make.get();
        call.start(relay, headers);
      });
    }

    @Override
    public void request(int count) {
      run(() -> call.request(count));
    }

    @Override
    public void sendMessage(Q message) {
      run(() -> call.sendMessage(message));
    }

    @Override
    public void halfClose() {
      run(() -> call.halfClose());
    }

    @Override
    public void cancel(String message, Throwable cause) {
      run(() -> call.cancel(message, cause));
    }

    private void run(Runnable step) {
      thread.execute(() -> {
        try {
          if (!failed) {
            step.run();
          }
        } catch (RuntimeException thrown) {
          failed = true;
          Status status = Status.INTERNAL.withDescription("an interceptor has failed");
          relay.onClose(status.withCause(thrown), new Metadata());
          if (call != null) {
            call.cancel(status.getDescription(), thrown);
          }
        }
      });
    }
  }

  /** Passes the responses of a call back to the session's thread. */
  private final class Relay<A> extends ClientCall.Listener<A> {
    private final ClientCall.Listener<A> listener;
    private final AtomicBoolean closed = new AtomicBoolean();

    Relay(ClientCall.Listener<A> listener) {
      this.listener = listener;
    }

    @Override
    public void onMessage(A message) {
      if (!closed.get()) {
        responses.execute(() -> listener.onMessage(message));
      }
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      if (!closed.getAndSet(true)) {
        responses.execute(() -> listener.onClose(status, trailers));
      }
    }
  }
}
