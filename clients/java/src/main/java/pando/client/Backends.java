package pando.client;

import com.google.protobuf.ByteString;
import io.grpc.EquivalentAddressGroup;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnknownHostException;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The backends that the children of a node name.
 *
 * @param addresses one group for each backend, with all addresses of its host
 * @param skipped for the name of each child that is not a backend, the reason
 * @param hasUnknownHost whether a child was skipped because its host has no address now
 */
record Backends(
    List<EquivalentAddressGroup> addresses, Map<String, String> skipped, boolean hasUnknownHost) {
  static final Backends NONE = new Backends(List.of(), Map.of(), false);

  private static final Pattern HOST_AND_PORT =
      Pattern.compile("(\\[[\\w:.%-]+\\]|[\\w.-]+):([0-9]{1,5})");
  private static final int PORT_MAX = 65_535;

  /** Reads the data of each child, by its name. Blocks while it looks up the names of hosts. */
  static Backends lookUp(Map<String, ByteString> children) {
    Set<EquivalentAddressGroup> addresses = new LinkedHashSet<>();
    Map<String, String> skipped = new LinkedHashMap<>();
    boolean hasUnknownHost = false;
    for (var child : children.entrySet()) {
      Matcher found = HOST_AND_PORT.matcher(child.getValue().toStringUtf8().strip());
      int port = found.matches() ? Integer.parseInt(found.group(2)) : 0;
      if (port == 0 || port > PORT_MAX) {
        skipped.put(child.getKey(), "its data is not HOST:PORT");
        continue;
      }
      try {
        addresses.add(lookUp(found.group(1), port));
      } catch (UnknownHostException unknown) {
        skipped.put(child.getKey(), "its host " + found.group(1) + " has no address");
        hasUnknownHost = true;
      }
    }
    return new Backends(List.copyOf(addresses), skipped, hasUnknownHost);
  }

  private static EquivalentAddressGroup lookUp(String host, int port) throws UnknownHostException {
    return new EquivalentAddressGroup(
        Arrays.stream(InetAddress.getAllByName(host))
            .<SocketAddress>map(ip -> new InetSocketAddress(ip, port))
            .toList());
  }
}
