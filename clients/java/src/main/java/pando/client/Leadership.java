package pando.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.concurrent.CompletableFuture;

/** An election that was won. It is held, and can be lost, like a lock. Thread-safe. */
public final class Leadership extends HeldLock {
  Leadership(Claim claim) {
    super(claim);
  }

  /**
   * Replaces the data that others see. Throws {@link PandoException.NoNode} if the leadership has
   * ended.
   */
  public void proclaim(byte[] data) {
    Tree.refuseIfInterrupted();
    Tree.await(proclaimAsync(data));
  }

  /** Proclaims text, as UTF-8. */
  public void proclaim(String data) {
    proclaim(data.getBytes(UTF_8));
  }

  /** Is the same as {@link #proclaim(byte[])}, without blocking. */
  public CompletableFuture<Void> proclaimAsync(byte[] data) {
    return new Transaction(new AsyncTree(claim.core().lineage, claim::core))
        .when(guard())
        .set(ownershipPath(), data)
        .send()
        .thenAccept(response -> {
          if (!response.getComparedTrue()) {
            throw deleted();
          }
        });
  }

  /** Steps down. Is the same as {@link #release}. */
  public void resign() {
    release();
  }
}
