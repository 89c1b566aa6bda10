package pando.client;

/** One address of a name, or a name that has none and the {@code problem} that says why. */
record Endpoint(String name, String address, String problem) {
  /** Identifies the endpoint over several lookups. It has the name, by which a proxy may route. */
  String key() {
    return toString();
  }

  @Override
  public String toString() {
    return address == null || address.equals(name) ? name : name + " (" + address + ")";
  }
}
