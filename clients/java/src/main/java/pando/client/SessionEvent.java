package pando.client;

/**
 * An event in the life of a session, and its state since then. {@link #SUSPENDED} and {@link
 * #RECONNECTED} alternate.
 */
public enum SessionEvent {
  /** The session is open. It is the first event, and with {@code reopen} it also follows LOST. */
  CONNECTED,
  /** The server is gone or does not answer, and calls wait. Pause work that a lock protects. */
  SUSPENDED,
  /** The session continues on a server. Its ephemeral nodes still exist. */
  RECONNECTED,
  /**
   * The session has ended. Its ephemeral nodes are deleted, or will be. Without {@code reopen}, it
   * is the last event.
   */
  LOST
}
