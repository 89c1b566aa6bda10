package pando.client;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.function.Consumer;

/** A listener that keeps its changes, as text. */
final class Changes implements Consumer<TreeChange> {
  private final Feed<String> told = new Feed<>();

  @Override
  public void accept(TreeChange change) {
    told.put(List.of(change.kind() + " " + change.node().name() + " " + change.node().text()));
  }

  void expect(String... expected) throws InterruptedException {
    for (String change : expected) {
      assertEquals(change, told.poll(World.PATIENCE));
    }
  }
}
