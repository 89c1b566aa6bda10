package pando.client.testing;

import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Gives each test of JUnit 5 or newer a running server with an empty tree.
 *
 * <pre>
 * &#64;RegisterExtension final PandoExtension server = new PandoExtension();
 * </pre>
 */
public final class PandoExtension extends TestServer
    implements BeforeEachCallback, AfterEachCallback {
  /** Takes flags of pandod, each as {@code --name=value}. */
  public PandoExtension(String... flags) {
    super(flags);
  }

  @Override
  public void beforeEach(ExtensionContext context) {
    start();
  }

  @Override
  public void afterEach(ExtensionContext context) {
    close();
  }
}
