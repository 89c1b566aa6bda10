package pando.client;

import java.time.Duration;

/**
 * Says how long a call may be silent before it is replaced. Heartbeats do not show that other calls
 * are served, because a proxy may send each call to another server. The limit doubles each time it
 * is reached, so that a large message still gets through a slow network. Used by the session's
 * thread only.
 */
final class SilenceLimit {
  private static final int FACTOR_MAX = 8;

  private int factor = 1;

  Duration of(Duration least) {
    return least.multipliedBy(factor);
  }

  /** Notes that a call was silent for the whole limit. */
  void reached() {
    factor = Math.min(2 * factor, FACTOR_MAX);
  }

  /** Notes that messages get through. */
  void reset() {
    factor = 1;
  }
}
