// PathLengths: the lengths of the paths in a hash table. A path of another length need not be
// hashed, or even read. That matters because one command can change 100,000 nodes, each with a path
// of 4 KiB and 256 ancestors.
//
// Not thread-safe.
#ifndef PANDO_MODEL_PATH_LENGTHS_H_
#define PANDO_MODEL_PATH_LENGTHS_H_

#include <algorithm>
#include <cstddef>
#include <string_view>
#include <vector>

#include "base/check.h"

namespace pando::model {

class PathLengths {
 public:
  void Add(std::string_view path) {
    auto at = FirstAtMost(path.size());
    if (at == lengths_.end() || at->bytes != path.size()) at = lengths_.insert(at, {path.size()});
    ++at->paths;
  }
  // REQUIRES: a path of this length was added.
  void Remove(std::string_view path) {
    CHECK(MayHave(path));
    const auto at = FirstAtMost(path.size());
    if (--at->paths == 0) lengths_.erase(at);
  }

  // False if the table does not have `path`.
  bool MayHave(std::string_view path) const {
    const auto at = FirstAtMost(path.size());
    return at != lengths_.end() && at->bytes == path.size();
  }
  // Calls `visit` with those of `path` and its ancestors that the table may have, the longest
  // first. REQUIRES: `path` is valid.
  template <class Visit>
  void ForEachEnclosing(std::string_view path, const Visit& visit) const {
    for (auto at = FirstAtMost(path.size()); at != lengths_.end() && at->bytes > 0; ++at) {
      const size_t bytes = at->bytes;
      if (bytes == 1) {
        visit("/");  // not a part of `path`, whose first byte is often a cache miss
      } else if (bytes == path.size() || path[bytes] == '/') {
        visit(path.substr(0, bytes));
      }
    }
  }

 private:
  struct Length {
    size_t bytes = 0;
    mutable size_t paths = 0;
  };

  std::vector<Length>::const_iterator FirstAtMost(size_t bytes) const {
    return std::partition_point(lengths_.begin(), lengths_.end(),
                                [bytes](const Length& length) { return length.bytes > bytes; });
  }

  std::vector<Length> lengths_;  // descending
};

}  // namespace pando::model

#endif  // PANDO_MODEL_PATH_LENGTHS_H_
