package pando.client;

import java.util.concurrent.Executor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** The threads on which listeners run, so that they can block and call the session. */
final class Callbacks {
  private static final long THREAD_IDLE_SECONDS_MAX = 5;

  static final Executor THREADS =
      new ThreadPoolExecutor(
          0,
          Integer.MAX_VALUE,
          THREAD_IDLE_SECONDS_MAX,
          TimeUnit.SECONDS,
          new SynchronousQueue<>(),
          Callbacks::makeThread);

  private Callbacks() {}

  private static Thread makeThread(Runnable body) {
    Thread thread = new Thread(body, "pando-listener");
    thread.setDaemon(true);
    return thread;
  }
}
