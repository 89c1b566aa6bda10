#include "migration/data_tree.h"

#define ZLIB_CONST
#include <zlib.h>

#include <algorithm>
#include <array>
#include <future>
#include <utility>

#include "absl/strings/str_cat.h"
#include "acl/scheme.h"
#include "base/status.h"
#include "model/path.h"
#include "model/zookeeper.h"

namespace pando::migration {
namespace {

// The key of `path` and its siblings in DataTree::children().
absl::string_view SiblingsKey(std::string_view path) {
  return base::View(path.substr(0, path.rfind('/')));
}

// As ZooKeeper's DigestCalculator: the CRC-32 of the path, the data and the Stat. `bytes` has the
// path, and gets the rest appended, because zlib is slow on short pieces.
uint64_t NodeDigest(std::string* bytes, const Node& node) {
  std::array<char, 60> stat = {};
  size_t size = 0;
  const auto append = [&](auto number) {
    for (size_t shift = 8 * sizeof(number); shift > 0; shift -= 8) {
      stat[size++] = static_cast<char>(static_cast<uint64_t>(number) >> (shift - 8));
    }
  };
  for (const int64_t number : {node.czxid, node.mzxid, node.pzxid, node.ctime_ms, node.mtime_ms}) {
    append(number);
  }
  for (const int32_t number : {node.version, node.creates, node.acl_version}) append(number);
  append(node.owner);
  if (node.data) *bytes += *node.data;
  bytes->append(stat.data(), size);
  return ::crc32_z(0, reinterpret_cast<const Bytef*>(bytes->data()), bytes->size());
}

}  // namespace

std::string ZxidText(Zxid zxid) { return absl::StrCat("0x", absl::Hex(zxid)); }

DataTree::DataTree() {
  root_.data = "";
  InternAcl(model::OpenAcl());
}

AclIndex DataTree::InternAcl(const model::Acl& acl) {
  const auto [entry, added] = acl_indexes_.try_emplace(acl, static_cast<AclIndex>(acls_.size()));
  if (added) acls_.push_back(acl);
  return entry->second;
}

void DataTree::Put(std::string_view path, Node node) {
  if (path == "/") {
    root_ = std::move(node);
    return;
  }
  if (node.owner != 0 && node.owner != kContainerOwner) owned_[node.owner].emplace_back(path);
  Children& siblings = children_[SiblingsKey(path)];
  const auto [entry, added] = siblings.try_emplace(base::View(model::LastName(path)));
  entry->second = std::move(node);
  if (added) ++nodes_;
}

void DataTree::AddPredefinedNodes() {
  for (const char* path : {model::kZooKeeperPath, model::kQuotaPath}) {
    if (Find(path) == nullptr) Put(path, {.data = ""});
  }
  if (Find(model::kConfigPath) != nullptr) return;
  Put(model::kConfigPath,
      {.data = "", .acl_version = -1, .acl = InternAcl({{model::kRead, acl::kAnyone}})});
}

bool DataTree::Create(std::string_view path, Node node, int32_t parent_creates) {
  Node* const parent = Find(model::ParentPath(path));
  if (parent == nullptr || path == "/") return false;
  if (parent_creates == -1) {
    parent_creates = static_cast<int32_t>(static_cast<uint32_t>(parent->creates) + 1);
  }
  if (parent_creates > parent->creates) {
    parent->creates = parent_creates;
    parent->pzxid = node.czxid;
  }
  const size_t before = nodes_;
  Put(path, std::move(node));
  return nodes_ > before;
}

bool DataTree::Delete(std::string_view path, Zxid zxid) {
  // Even if the node is gone: the snapshot may have its parent from before that.
  if (Node* const parent = Find(model::ParentPath(path))) {
    parent->pzxid = std::max(parent->pzxid, zxid);
  }
  const auto siblings = children_.find(SiblingsKey(path));
  if (siblings == children_.end()) return false;
  if (siblings->second.erase(base::View(model::LastName(path))) == 0) return false;
  if (siblings->second.empty()) children_.erase(siblings);
  --nodes_;
  return true;
}

void DataTree::CloseSession(uint64_t id, Zxid zxid) {
  sessions_.erase(id);
  const auto owned = owned_.extract(id);
  if (owned.empty()) return;
  for (const std::string& path : owned.mapped()) {
    const Node* const node = Find(path);
    if (node != nullptr && node->owner == id) Delete(path, zxid);
  }
}

const Node* DataTree::Find(std::string_view path) const {
  if (path == "/") return &root_;
  const auto siblings = children_.find(SiblingsKey(path));
  if (siblings == children_.end()) return nullptr;
  const auto found = siblings->second.find(base::View(model::LastName(path)));
  return found == siblings->second.end() ? nullptr : &found->second;
}

uint64_t DataTree::Digest() const {
  // Clients wait for this during a takeover, so each of two threads takes every other node.
  const auto half = [this](bool take) {
    uint64_t digest = 0;
    std::string bytes;
    for (const auto& [parent, children] : children_) {
      if (model::IsWithin(parent, model::kZooKeeperPath)) continue;
      for (const auto& [name, node] : children) {
        take = !take;
        if (take) digest += NodeDigest(&bytes.assign(parent).append("/").append(name), node);
      }
    }
    return digest;
  };
  std::future<uint64_t> other_half = std::async(half, true);
  std::string root_path;  // it counts as empty
  const uint64_t digest = NodeDigest(&root_path, root_) + half(false);
  return digest + other_half.get();
}

}  // namespace pando::migration
