package pando.client;

import com.google.protobuf.ByteString;
import pando.v1.Stat;

/**
 * A node of a {@link TreeCache}. The numbers are those of its Stat. Null data is shown as empty.
 */
public record CachedNode(
    String path,
    ByteString data,
    long createRevision,
    long modifyRevision,
    long version,
    long ephemeralOwner) {
  static CachedNode of(String path, ByteString data, Stat stat) {
    return new CachedNode(
        path,
        data,
        stat.getCreateRevision(),
        stat.getModifyRevision(),
        stat.getVersion(),
        stat.getEphemeralOwner());
  }

  /** Returns the last component of the path. */
  public String name() {
    return Paths.name(path);
  }

  /** Returns the data, read as UTF-8. */
  public String text() {
    return data.toStringUtf8();
  }
}
