package pando.client;

import java.io.IOException;
import java.util.List;

/** Finds the addresses of an endpoint, for example in a service registry. It may block. */
@FunctionalInterface
public interface Resolver {
  /** Takes an endpoint as HOST:PORT, and returns its addresses as IP:PORT. */
  List<String> resolve(String endpoint) throws IOException;
}
