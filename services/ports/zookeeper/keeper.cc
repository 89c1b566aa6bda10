#include "zookeeper/keeper.h"

#include <algorithm>
#include <cstddef>
#include <variant>

namespace pando::zookeeper {
namespace {

using jute::Opcode;

constexpr char kFeatureFlagsPath[] = "/keeper/feature_flags";
constexpr char kApiVersionPath[] = "/keeper/api_version";
// The API version that preceded the feature flags. It stands for FilteredList and MultiRead.
constexpr char kApiVersion[] = "2";

// The bits of the feature flags, counted from the highest bit of the first byte.
constexpr size_t kFeatureBits[] = {
    0,   // FILTERED_LIST
    1,   // MULTI_READ
    2,   // CHECK_NOT_EXISTS
    3,   // CREATE_IF_NOT_EXISTS
    4,   // REMOVE_RECURSIVE
    5,   // MULTI_WATCHES
    6,   // CHECK_STAT
    8,   // CREATE_WITH_STATS
    9,   // TRY_REMOVE
    10,  // LIST_WITH_STAT_AND_DATA
};

std::string FeatureFlags() {
  std::string flags(2, '\0');
  for (const size_t bit : kFeatureBits) {
    char& byte = flags[bit / 8];
    byte = static_cast<char>(byte | 1 << (7 - bit % 8));
  }
  return flags;
}

struct KeeperExtensionVisitor {
  bool operator()(const jute::Create& in) const { return in.type == Opcode::kCreateIfNotExists; }
  bool operator()(const jute::Read& in) const {
    return in.type == Opcode::kFilteredList || in.type == Opcode::kDetailedList;
  }
  bool operator()(const jute::Delete& in) const { return in.type == Opcode::kTryRemove; }
  bool operator()(const jute::Check& in) const { return in.stat.has_value(); }
  bool operator()(const jute::MultiRead& in) const {
    return std::any_of(in.parts.begin(), in.parts.end(), [](const jute::Read& part) {
      return part.type != Opcode::kGetData && part.type != Opcode::kGetChildren;
    });
  }
  bool operator()(const jute::CheckNotExists&) const { return true; }
  bool operator()(const jute::RemoveRecursive&) const { return true; }
  bool operator()(const jute::Multi& in) const {
    return std::any_of(in.parts.begin(), in.parts.end(),
                       [this](const auto& part) { return std::visit(*this, part); });
  }
  template <class ZooKeepers>
  bool operator()(const ZooKeepers&) const {
    return false;
  }
};

}  // namespace

bool IsKeeperExtension(const jute::Request& request) {
  return std::visit(KeeperExtensionVisitor(), request);
}

bool ReadsKeeperNode(const jute::Request& request) {
  const auto* read = std::get_if<jute::Read>(&request);
  return read != nullptr && (read->type == Opcode::kGetData || read->type == Opcode::kExists) &&
         (read->path == kFeatureFlagsPath || read->path == kApiVersionPath);
}

std::string KeeperNode(const jute::Request& request) {
  return std::get<jute::Read>(request).path == kApiVersionPath ? kApiVersion : FeatureFlags();
}

}  // namespace pando::zookeeper
