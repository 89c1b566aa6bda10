// This file finds out how much memory the process may use. The default of --max-tree-bytes is
// derived from that.
#ifndef PANDO_PROCESS_MEMORY_LIMIT_H_
#define PANDO_PROCESS_MEMORY_LIMIT_H_

#include <atomic>
#include <cstdint>
#include <optional>
#include <string>

#include "base/time.h"

namespace pando::server {

struct MemoryLimit {
  uint64_t bytes = 0;
  // This names the limit in messages, for example "the cgroup's memory limit".
  std::string source;
};

// MappedBytes is what the process has mapped apart from its tree. That is mostly the stacks of
// threads, which count against the resource limits although they take next to no memory.
struct MappedBytes {
  uint64_t data = 0;  // against RLIMIT_DATA
  uint64_t all = 0;   // against RLIMIT_AS
};

// Returns the smallest of the cgroup's limit, the machine's memory, and what RLIMIT_DATA and
// RLIMIT_AS leave beyond `mapped`.
MemoryLimit FindMemoryLimit(MappedBytes mapped = {});

// Returns the smallest limit of this process's cgroup and its visible parents, in version 1 or 2;
// nothing if there is none or it cannot be read. `root` is put before every path.
std::optional<uint64_t> CgroupMemoryLimit(const std::string& root = "");

// Returns how large the tree may grow in a process that may use `memory_bytes`.
uint64_t DefaultTreeBytes(uint64_t memory_bytes);

// TreeLimit is the limit on the size of the tree that is in force. If it was derived from the
// memory limit, it follows that limit, which prlimit or the resizing of a pod can change while the
// server runs.
//
// Server owns it. The thread that has the core's turn calls Update, and any thread may call
// bytes().
//
// Invariant: a limit that was not derived never changes.
class TreeLimit {
 public:
  TreeLimit(uint64_t bytes, bool derived) : bytes_(bytes), derived_(derived) {}

  // Derives the limit again, if it is a derived one and a second has passed since the last time.
  // `tree_bytes` is the tree's present size. Only one thread at a time may call this.
  void Update(base::Instant now, uint64_t tree_bytes);

  // Thread-safe.
  uint64_t bytes() const { return bytes_.load(); }

 private:
  std::atomic<uint64_t> bytes_;
  const bool derived_;
  std::optional<base::Instant> updated_;
  // This counts how often `mapped_` has been measured, which is at most twice.
  int measurements_ = 0;
  MappedBytes mapped_;
};

}  // namespace pando::server

#endif  // PANDO_PROCESS_MEMORY_LIMIT_H_
