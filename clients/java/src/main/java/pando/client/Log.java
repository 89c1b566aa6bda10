package pando.client;

import java.lang.System.Logger.Level;
import java.util.concurrent.Executor;

/** Writes to the logger "pando", on a thread of its own, because a handler may block. */
final class Log {
  // With so many messages waiting for a handler, further ones are dropped.
  private static final int MESSAGES_MAX = 1000;
  private static final Executor WRITER = Callbacks.serial(MESSAGES_MAX);

  private Log() {}

  static void write(Level level, String message) {
    WRITER.execute(() -> print(level, message));
  }

  private static void print(Level level, String message) {
    System.getLogger("pando").log(level, message.replaceAll("\\p{Cntrl}", " "));
  }
}
