package pando.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static pando.client.World.ms;

import org.junit.jupiter.api.Test;

class SilenceLimitTest {
  @Test
  void growsToEightTimesItsSize() {
    var limit = new SilenceLimit();
    for (int expected : new int[] {1, 2, 4, 8, 8}) {
      assertEquals(ms(expected), limit.of(ms(1)));
      limit.reached();
    }
    limit.reset();
    assertEquals(ms(1), limit.of(ms(1)));
  }
}
