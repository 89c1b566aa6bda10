package pando.client;

import com.google.protobuf.ByteString;
import java.time.Duration;
import pando.v1.LockMode;
import pando.v1.LockRequest;

/** How to take a lock: {@code LockOptions.shared().timeout(ofSeconds(5))}. Immutable. */
public final class LockOptions {
  final LockRequest request;
  final Duration timeout; // null: none

  private LockOptions(LockRequest.Builder request, Duration timeout) {
    this.request = request.build();
    this.timeout = timeout;
  }

  /** Nobody else may hold the lock at the same time. */
  public static LockOptions exclusive() {
    return new LockOptions(LockRequest.newBuilder(), null);
  }

  /** Other shared holders may hold the lock at the same time: a read lock. */
  public static LockOptions shared() {
    return new LockOptions(LockRequest.newBuilder().setMode(LockMode.LOCK_MODE_SHARED), null);
  }

  /** So many may hold the lock, from 1 to 1,000: a semaphore. All must ask for the same number. */
  public static LockOptions permits(int permits) {
    return new LockOptions(
        LockRequest.newBuilder().setMode(LockMode.LOCK_MODE_SEMAPHORE).setPermits(permits), null);
  }

  /** Sets what others see of the holder, such as its address. At most 64 KiB. */
  public LockOptions data(byte[] data) {
    return new LockOptions(request.toBuilder().setData(ByteString.copyFrom(data)), timeout);
  }

  /** Sets the data as UTF-8. */
  public LockOptions data(String data) {
    return new LockOptions(request.toBuilder().setData(ByteString.copyFromUtf8(data)), timeout);
  }

  /**
   * Limits the wait. It then fails with {@link PandoException.LockBusy} if others hold the lock,
   * and with {@link PandoException.Unavailable} if no server has said so. Zero: try once. Default:
   * no limit.
   */
  public LockOptions timeout(Duration timeout) {
    return new LockOptions(request.toBuilder(), Acquisition.limit(timeout));
  }
}
