package pando.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import pando.client.quickstart.Quickstart;

/** The quickstart in README.md. */
class QuickstartTest {
  private static final int LINES_MAX = 20;

  @RegisterExtension final World world = new World();

  /** Returns the code without its indentation. */
  private static String plain(String code) {
    return code.lines().map(String::strip).collect(Collectors.joining("\n"));
  }

  @Test
  void quickstart() throws IOException, InterruptedException {
    var blocks =
        Pattern.compile("```java\n(.*?)```", Pattern.DOTALL)
            .matcher(Files.readString(Path.of("README.md")))
            .results()
            .map((MatchResult block) -> block.group(1))
            .toList();
    assertEquals(4, blocks.size());
    assertTrue(blocks.get(0).lines().count() <= LINES_MAX);
    String own =
        Files.readString(Path.of("src/test/java/pando/client/quickstart/Quickstart.java"))
            + Files.readString(
                Path.of("src/test/java/pando/client/quickstart/ApplicationTest.java"));
    for (String block : blocks) {
      assertTrue(plain(own).contains(plain(block)), "this is not what README.md prints");
    }

    var printed = new ByteArrayOutputStream();
    PrintStream out = System.out;
    System.setOut(new PrintStream(printed, true, StandardCharsets.UTF_8));
    try {
      Quickstart.main(world.ensemble.endpoints().toArray(String[]::new));
      Quickstart.objects(world.connect());
    } finally {
      System.setOut(out);
    }
    var lines = printed.toString(StandardCharsets.UTF_8).lines().toList();
    assertEquals("somebody was faster: /color", lines.get(0));
    assertTrue(lines.contains("child: color"));
    assertEquals(
        List.of("event: /color", "10.0.0.7:80"), lines.subList(lines.size() - 2, lines.size()));
  }
}
