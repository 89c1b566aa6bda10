package pando.client;

/** One address of a name, or a name that has none and the {@code problem} that says why. */
record Endpoint(String name, String address, String problem) {
  /** Identifies the endpoint over several lookups. */
  String key() {
    return address == null ? name : address;
  }

  @Override
  public String toString() {
    return key().equals(name) ? name : name + " (" + address + ")";
  }
}
