package pando.client;

import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** The threads on which a program's code runs, so that it can block and call the session. */
final class Callbacks {
  private static final long THREAD_IDLE_SECONDS_MAX = 5;
  private static final long SERIAL_IDLE_MS_MAX = 200;

  static final Executor THREADS =
      new ThreadPoolExecutor(
          0,
          Integer.MAX_VALUE,
          THREAD_IDLE_SECONDS_MAX,
          TimeUnit.SECONDS,
          new SynchronousQueue<>(),
          Callbacks::makeThread);

  private Callbacks() {}

  /** Returns an executor that runs its tasks in order, and drops those beyond a number. */
  static Executor serial(int waitingMax) {
    return new ThreadPoolExecutor(
        0,
        1,
        SERIAL_IDLE_MS_MAX,
        TimeUnit.MILLISECONDS,
        new LinkedBlockingQueue<>(waitingMax),
        Callbacks::makeThread,
        new ThreadPoolExecutor.DiscardPolicy());
  }

  private static Thread makeThread(Runnable body) {
    Thread thread = new Thread(body, "pando-listener");
    thread.setDaemon(true);
    return thread;
  }
}
