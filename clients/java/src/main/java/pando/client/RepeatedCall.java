package pando.client;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * A call that is repeated until a server has answered it, which must be safe. Any thread may start
 * one, and cancel it by its future. After that, it is used by the session's thread only. Cancelling
 * the future of an attempt must cancel its rpc.
 */
final class RepeatedCall<A> {
  // Pause between two attempts, while the session notices that its link is broken.
  static final Duration PAUSE = Duration.ofMillis(20);

  private static final Duration QUIET_ATTEMPT_MAX = Duration.ofSeconds(20);

  private enum Kind {
    PROMPT,
    QUIET,
    OF_PROGRAM
  }

  private final Core core;
  private final Kind kind;
  private final BiFunction<Link, Runnable, CompletableFuture<A>> body;
  private final Duration timeout; // null: none
  private final CompletableFuture<A> result = new CompletableFuture<>();
  private final SilenceLimit silence = new SilenceLimit();
  private Loop.Timer deadline = () -> {};
  private Loop.Timer alarm = () -> {}; // replaces the attempt
  private CompletableFuture<A> attempt;
  private PandoException last;

  private RepeatedCall(
      Core core,
      Kind kind,
      Duration timeout,
      BiFunction<Link, Runnable, CompletableFuture<A>> body) {
    this.core = core;
    this.kind = kind;
    this.timeout = timeout;
    this.body = body;
  }

  /**
   * Starts a call that a server answers without waiting for other clients. An attempt is replaced
   * when it is silent for half of the session's timeout. A body with several responses runs its
   * second argument after each.
   */
  static <A> CompletableFuture<A> prompt(
      Core core, Duration timeout, BiFunction<Link, Runnable, CompletableFuture<A>> body) {
    return new RepeatedCall<>(core, Kind.PROMPT, timeout, body).start();
  }

  /**
   * Starts a call that waits for other clients. Its silence says nothing about its server, so each
   * attempt is replaced after 20 s.
   */
  static <A> CompletableFuture<A> quiet(Core core, Function<Link, CompletableFuture<A>> body) {
    return new RepeatedCall<A>(core, Kind.QUIET, null, (link, _) -> body.apply(link)).start();
  }

  /** Starts an rpc that the program has chosen. Only the timeout limits its attempts. */
  static <A> CompletableFuture<A> ofProgram(
      Core core, Duration timeout, Function<Link, CompletableFuture<A>> body) {
    return new RepeatedCall<A>(core, Kind.OF_PROGRAM, timeout, (link, _) -> body.apply(link))
        .start();
  }

  private CompletableFuture<A> start() {
    core.loop.execute(this::begin);
    return result;
  }

  private void begin() {
    if (timeout != null) {
      deadline = core.loop.schedule(timeout, this::expire);
    }
    result.whenComplete((answer, error) -> core.loop.execute(this::stop));
    tryOnce();
  }

  private void tryOnce() {
    if (result.isDone()) {
      return;
    }
    if (core.end() != null) {
      result.completeExceptionally(core.end());
    } else if (core.link() == null) {
      core.onceLinked(this::tryOnce);
    } else {
      attempt = body.apply(core.link(), this::limitAttempt);
      limitAttempt();
      attempt.whenComplete(this::tried);
    }
  }

  private void limitAttempt() {
    alarm.cancel();
    if (kind != Kind.OF_PROGRAM && !attempt.isDone()) {
      Duration limit =
          kind == Kind.QUIET ? QUIET_ATTEMPT_MAX : silence.of(core.timeout().dividedBy(2));
      alarm = core.loop.schedule(limit, this::replaceAttempt);
    }
  }

  private void replaceAttempt() {
    silence.reached();
    attempt.cancel(false);
  }

  private void tried(A answer, Throwable thrown) {
    alarm.cancel();
    if (thrown == null) {
      result.complete(answer);
      return;
    }
    PandoException error =
        attempt.isCancelled()
            ? PandoException.unavailable("the server has not answered")
            : PandoException.of(thrown);
    if (kind == Kind.OF_PROGRAM) {
      error = error.ofProgramsRpc();
    }
    if (mayTryAgain(error)) {
      last = error;
      core.loop.schedule(PAUSE, this::tryOnce);
    } else {
      result.completeExceptionally(error);
    }
  }

  /**
   * The attempts of a program's rpc have all the time left, so a server's TIMEOUT is the call's.
   * SESSION_MOVED has ended only the link, and the session attaches again.
   */
  private boolean mayTryAgain(PandoException error) {
    return !(kind == Kind.OF_PROGRAM && error instanceof PandoException.TimedOut)
        && (error.retriable()
            || error instanceof PandoException.Unavailable
            || error.reason().equals("SESSION_MOVED"));
  }

  private void expire() {
    String why = last == null ? "" : ": " + last.getMessage();
    result.completeExceptionally(PandoException.timedOut(timeout, why));
  }

  private void stop() {
    deadline.cancel();
    if (attempt != null) {
      attempt.cancel(false);
    }
  }
}
