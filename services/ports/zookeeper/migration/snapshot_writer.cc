#include "migration/snapshot_writer.h"

#include <algorithm>
#include <string>
#include <vector>

#include "migration/input.h"
#include "migration/source.h"

namespace pando::migration {
namespace {

class SnapshotWriter {
 public:
  explicit SnapshotWriter(const std::function<absl::Status(std::string_view)>& sink)
      : sink_(sink) {}

  absl::Status Write(const DataTree& tree) {
    piece_ = "ZKSN";
    PutNumber(int32_t{2});   // the version of the format
    PutNumber(int64_t{-1});  // the database id
    PutNumber(static_cast<int32_t>(tree.sessions().size()));
    for (const auto& [id, timeout_ms] : tree.sessions()) {
      PutNumber(id);
      PutNumber(timeout_ms);
    }
    PutAcls(tree.acls());
    PutNode("", tree.root());
    std::string path;
    // A path sorts before all that begin with it, so parents come before their children.
    for (const auto* const siblings : SortedByKey(tree.children())) {
      for (const auto* const child : SortedByKey(siblings->second)) {
        PutNode(path.assign(siblings->first).append("/").append(child->first), child->second);
        if (piece_.size() >= kPieceBytes) PANDO_RETURN_IF_ERROR(Flush());
      }
    }
    PutString("/");
    PANDO_RETURN_IF_ERROR(Flush());
    PutNumber(uint64_t{checksum_});
    PutString("/");
    return sink_(piece_);
  }

 private:
  template <typename Map>
  static std::vector<const typename Map::value_type*> SortedByKey(const Map& map) {
    std::vector<const typename Map::value_type*> entries;
    entries.reserve(map.size());
    for (const auto& entry : map) entries.push_back(&entry);
    std::sort(entries.begin(), entries.end(),
              [](const auto* a, const auto* b) { return a->first < b->first; });
    return entries;
  }

  template <typename Number>
  void PutNumber(Number number) {
    for (size_t shift = 8 * sizeof(number); shift > 0; shift -= 8) {
      piece_ += static_cast<char>(static_cast<uint64_t>(number) >> (shift - 8));
    }
  }

  void PutString(std::string_view bytes) {
    PutNumber(static_cast<int32_t>(bytes.size()));
    piece_ += bytes;
  }

  // The id of an ACL is its index. The open one is not listed, and has the id -1.
  void PutAcls(const std::vector<model::Acl>& acls) {
    PutNumber(static_cast<int32_t>(acls.size() - 1));
    for (size_t index = kOpenAclIndex + 1; index < acls.size(); ++index) {
      PutNumber(static_cast<int64_t>(index));
      PutNumber(static_cast<int32_t>(acls[index].size()));
      for (const auto& [permissions, identity] : acls[index]) {
        PutNumber(permissions);
        PutString(identity.scheme);
        PutString(identity.id);
      }
    }
  }

  void PutNode(std::string_view path, const Node& node) {
    PutString(path);
    if (node.data) {
      PutString(*node.data);
    } else {
      PutNumber(int32_t{-1});
    }
    PutNumber(node.acl == kOpenAclIndex ? int64_t{-1} : int64_t{node.acl});
    for (const int64_t number : {node.czxid, node.mzxid, node.ctime_ms, node.mtime_ms}) {
      PutNumber(number);
    }
    for (const int32_t number : {node.version, node.creates, node.acl_version}) PutNumber(number);
    PutNumber(node.owner);
    PutNumber(node.pzxid);
  }

  absl::Status Flush() {
    checksum_ = Adler32(piece_, checksum_);
    absl::Status written = sink_(piece_);
    piece_.clear();
    return written;
  }

  const std::function<absl::Status(std::string_view)>& sink_;
  std::string piece_;
  uint32_t checksum_ = 1;  // Adler-32 of all that was flushed
};

}  // namespace

absl::Status WriteSnapshot(const DataTree& tree,
                           const std::function<absl::Status(std::string_view bytes)>& sink) {
  return SnapshotWriter(sink).Write(tree);
}

}  // namespace pando::migration
