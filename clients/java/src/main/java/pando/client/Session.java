package pando.client;

import java.time.Duration;

/**
 * A session with the ensemble, attached to one server at a time. Thread-safe.
 *
 * <p>Calls wait while there is no server. After their timeout they throw {@link
 * PandoException.TimedOut}, whose {@code maybeApplied} tells whether a write had been sent. Calls
 * that a broken connection leaves unanswered are resent to the next server, and applied exactly
 * once. After {@link PandoException.SessionLost}, all calls fail, but registrations, caches and
 * observers continue on a successor. With {@link Options.Builder#reopen}, so do all later calls.
 */
public final class Session extends Tree implements AutoCloseable {
  private final Lineage lineage;

  private Session(Lineage lineage) {
    super(new AsyncTree(lineage, lineage.options.reopen ? lineage::current : () -> lineage.first));
    this.lineage = lineage;
  }

  /** Opens a session with the default options. See {@link #connect(Options)}. */
  public static Session connect(String endpoints) {
    return connect(Options.builder(endpoints).build());
  }

  /**
   * Opens a session on the first endpoint that answers. Throws {@link PandoException.Unavailable}
   * if none answers in time, with the problem of each endpoint in the message, and {@link
   * PandoException.Unauthenticated} if a credential is not accepted. Throws {@link
   * PandoException.Invalid} at once if a file of credentials cannot be used.
   */
  public static Session connect(Options options) {
    WarmUp.run(options);
    Lineage lineage = new Lineage(options);
    try {
      await(lineage.first.open());
    } catch (PandoException failed) {
      lineage.close().join();
      throw failed;
    }
    return new Session(lineage);
  }

  /**
   * Returns the id of the session. With {@code reopen}, it is that of the last one that was opened.
   */
  public long id() {
    return lineage.shown().id();
  }

  /** Returns the session timeout, as granted by the ensemble. */
  public Duration timeout() {
    return lineage.shown().timeout();
  }

  /** Returns the latest event. */
  public SessionEvent state() {
    return lineage.events.last();
  }

  /**
   * Returns a feed of events that begins with the latest one and ends with the session. With {@code
   * reopen}, it ends at {@link #close}, or with the error that denies a new session.
   */
  public Feed<SessionEvent> events() {
    return lineage.events.feed();
  }

  /**
   * Ends the session and deletes its ephemeral nodes. If no server is connected, the ensemble does
   * so after the session timeout. Also ends its registrations, caches and observers, which outlive
   * a loss: call it after LOST, too.
   */
  @Override
  public void close() {
    lineage.close().join();
  }
}
