package pando.client;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/**
 * A queue of items that threads wait for. Thread-safe.
 *
 * <p>After the last item, methods throw the {@link PandoException} that ended the feed, or {@link
 * NoSuchElementException} if it ended without one. A loop over the feed ends normally then.
 */
public class Feed<T> implements Iterable<T> {
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();
  private final Deque<T> items = new ArrayDeque<>();
  private boolean ended;
  private PandoException error;

  Feed() {}

  /** Returns the next item, waiting for it if necessary. */
  public T take() throws InterruptedException {
    return next(Long.MAX_VALUE);
  }

  /** Returns the next item, or null if none arrives in time. */
  public T poll(Duration timeout) throws InterruptedException {
    return next(timeout.toNanos());
  }

  /** Returns how many items can be taken without waiting. */
  public int size() {
    lock.lock();
    try {
      return items.size();
    } finally {
      lock.unlock();
    }
  }

  /** Returns an iterator that waits for each item. The iterator is not thread-safe. */
  @Override
  public Iterator<T> iterator() {
    return new Iterator<>() {
      @Override
      public boolean hasNext() {
        lock.lock();
        try {
          await(Long.MAX_VALUE);
          if (items.isEmpty() && error != null) {
            throw error.rethrown();
          }
          return !items.isEmpty();
        } catch (InterruptedException interrupted) {
          Thread.currentThread().interrupt();
          throw PandoException.interrupted();
        } finally {
          lock.unlock();
        }
      }

      @Override
      public T next() {
        try {
          return take();
        } catch (InterruptedException interrupted) {
          Thread.currentThread().interrupt();
          throw PandoException.interrupted();
        }
      }
    };
  }

  /** Returns whether no more items will be added. */
  final boolean hasEnded() {
    lock.lock();
    try {
      return ended;
    } finally {
      lock.unlock();
    }
  }

  /** Called after an item was taken, with the number of those that are left. */
  void taken(int left) {}

  final void put(Collection<? extends T> more) {
    lock.lock();
    try {
      if (!ended && items.addAll(more)) {
        changed.signalAll();
      }
    } finally {
      lock.unlock();
    }
  }

  /** Drops the oldest items, until at most {@code count} are left. */
  final void keepNewest(int count) {
    lock.lock();
    try {
      while (items.size() > count) {
        items.remove();
      }
    } finally {
      lock.unlock();
    }
  }

  /** Ends the feed after the present items, with an error unless that is null. */
  final void end(PandoException error) {
    lock.lock();
    try {
      if (!ended) {
        ended = true;
        this.error = error;
        changed.signalAll();
      }
    } finally {
      lock.unlock();
    }
  }

  private T next(long nanos) throws InterruptedException {
    T item;
    int left;
    lock.lockInterruptibly();
    try {
      await(nanos);
      item = items.poll();
      left = items.size();
      if (item == null && error != null) {
        throw error.rethrown();
      }
      if (item == null && ended) {
        throw new NoSuchElementException("the feed has ended");
      }
    } finally {
      lock.unlock();
    }
    if (item != null) {
      taken(left);
    }
    return item;
  }

  /** Waits until there is an item, the feed has ended, or the time has passed. */
  private void await(long nanos) throws InterruptedException {
    while (items.isEmpty() && !ended && nanos > 0) {
      nanos = changed.awaitNanos(nanos);
    }
  }
}
