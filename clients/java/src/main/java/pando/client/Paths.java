package pando.client;

/** The parts of a node's path. */
final class Paths {
  private Paths() {}

  /** Returns the path of the parent; for the root, an empty string. */
  static String parent(String path) {
    return path.length() <= 1 ? "" : path.substring(0, Math.max(path.lastIndexOf('/'), 1));
  }

  static String name(String path) {
    return path.substring(path.lastIndexOf('/') + 1);
  }
}
