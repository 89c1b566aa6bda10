package pando.client;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Logger;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Keeps what the client logs during a test. */
final class Warnings implements BeforeEachCallback, AfterEachCallback {
  private final Logger logger = Logger.getLogger("pando");
  private final List<String> lines = new CopyOnWriteArrayList<>();

  @Override
  public void beforeEach(ExtensionContext context) {
    logger.setFilter(record -> lines.add(record.getMessage()));
  }

  @Override
  public void afterEach(ExtensionContext context) {
    logger.setFilter(null);
  }

  /** Returns how many messages have all of these parts. */
  long count(String... parts) {
    return lines.stream().filter(line -> List.of(parts).stream().allMatch(line::contains)).count();
  }

  void await(String... parts) {
    World.eventually(() -> count(parts) > 0);
  }
}
