#include "process/memory_limit.h"

#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_split.h"
#include "admin/process.h"
#include "base/log.h"
#include "base/quantity.h"
#include "base/read_file.h"
#include "model/memory.h"

namespace pando::server {
namespace {

// Returns no lines if the file cannot be read.
std::vector<std::string> KernelFileLines(const std::string& path) {
  constexpr size_t kBytesMax = size_t{16} << 20;  // mountinfo on a host with many containers
  const std::string text = base::ReadFileBytes(path, kBytesMax).value_or("");
  return absl::StrSplit(text, '\n', absl::SkipEmpty());
}

bool NamesMemoryController(const std::string& list) {
  const std::vector<std::string> names = absl::StrSplit(list, ',');
  return std::find(names.begin(), names.end(), "memory") != names.end();
}

// A CgroupMount is a mounted cgroup hierarchy that may limit memory.
struct CgroupMount {
  bool is_v2 = false;
  std::string top;  // the cgroup that appears at `directory`; "" for the root
  std::string directory;
};

// Parses a line of /proc/self/mountinfo. Returns nothing unless it mounts a hierarchy that may
// limit memory, as this one does:
//
// 36 35 0:30 /docker/1f /sys/fs/cgroup/memory rw shared:1 - cgroup cgroup rw,memory
std::optional<CgroupMount> ParseCgroupMount(const std::string& line) {
  const std::pair<std::string, std::string> halves = absl::StrSplit(line, " - ");
  const std::vector<std::string> mount = absl::StrSplit(halves.first, ' ');
  const std::vector<std::string> system = absl::StrSplit(halves.second, ' ');
  if (mount.size() < 5 || system.size() < 3) return std::nullopt;
  CgroupMount found;
  found.is_v2 = system[0] == "cgroup2";
  if (!found.is_v2 && (system[0] != "cgroup" || !NamesMemoryController(system[2]))) {
    return std::nullopt;
  }
  // The kernel writes blanks and backslashes in octal.
  if (!absl::CUnescape(mount[3], &found.top) || !absl::CUnescape(mount[4], &found.directory)) {
    return std::nullopt;
  }
  if (found.top == "/") found.top.clear();
  return found;
}

// Returns the path of this process's cgroup below the mount's directory. `memberships` are lines
// like "0::/system.slice/pandod.service" or "9:memory:/docker/1f".
std::string OwnCgroup(const CgroupMount& mount, const std::vector<std::string>& memberships) {
  for (const std::string& line : memberships) {
    const std::vector<std::string> fields = absl::StrSplit(line, absl::MaxSplits(':', 2));
    if (fields.size() != 3) continue;
    const bool is_of_mount = mount.is_v2 ? fields[1].empty() : NamesMemoryController(fields[1]);
    if (is_of_mount && fields[2].starts_with(mount.top + "/")) {
      return fields[2].substr(mount.top.size());
    }
  }
  return "";
}

uint64_t SubtractOrZero(uint64_t bytes, uint64_t used) { return bytes - std::min(bytes, used); }

}  // namespace

std::optional<uint64_t> CgroupMemoryLimit(const std::string& root) {
  const std::vector<std::string> memberships = KernelFileLines(root + "/proc/self/cgroup");
  std::optional<uint64_t> smallest;
  const auto consider = [&](const std::string& file) {
    for (const std::string& line : KernelFileLines(file)) {
      // The line is a number, or "max" if there is no limit.
      const absl::StatusOr<uint64_t> bytes = base::ParseCount(line);
      if (bytes.ok()) smallest = std::min(*bytes, smallest.value_or(UINT64_MAX));
    }
  };
  for (const std::string& line : KernelFileLines(root + "/proc/self/mountinfo")) {
    const std::optional<CgroupMount> mount = ParseCgroupMount(line);
    if (!mount) continue;
    for (std::string cgroup = OwnCgroup(*mount, memberships);; cgroup.erase(cgroup.rfind('/'))) {
      const std::string directory = std::string(root).append(mount->directory).append(cgroup);
      consider(directory + (mount->is_v2 ? "/memory.max" : "/memory.limit_in_bytes"));
      // memory.high counts as a limit too: above it, the kernel throttles the process until it all
      // but stops.
      if (mount->is_v2) consider(directory + "/memory.high");
      if (cgroup.empty()) break;
    }
  }
  return smallest;
}

MemoryLimit FindMemoryLimit(MappedBytes mapped) {
  MemoryLimit limit{static_cast<uint64_t>(sysconf(_SC_PHYS_PAGES) * sysconf(_SC_PAGESIZE)),
                    "the machine's memory"};
  const auto consider = [&](uint64_t bytes, const char* source) {
    if (bytes < limit.bytes) limit = {bytes, source};
  };
  consider(CgroupMemoryLimit().value_or(UINT64_MAX), "the cgroup's memory limit");
  rlimit process{};
  if (getrlimit(RLIMIT_DATA, &process) == 0)
    consider(SubtractOrZero(process.rlim_cur, mapped.data), "ulimit -d");
  if (getrlimit(RLIMIT_AS, &process) == 0)
    consider(SubtractOrZero(process.rlim_cur, mapped.all), "ulimit -v");
  return limit;
}

uint64_t DefaultTreeBytes(uint64_t memory_bytes) {
  return std::max<uint64_t>(model::DefaultTreeBytesMax(memory_bytes), model::kMiB);
}

void TreeLimit::Update(base::Instant now, uint64_t tree_bytes) {
  if (!derived_ || (updated_ && now - *updated_ < std::chrono::seconds(1))) return;
  updated_ = now;
  const admin::ProcessMemory process = admin::ReadProcessMemory();
  // If the process's own memory cannot be read, it may have no free file descriptor. The cgroup's
  // files could then not be read either, and it would seem to have no limit. So the limit stays as
  // it is.
  if (process.mapped == 0 && measurements_ > 0) return;
  // The mapped memory is measured in the first two updates only. One is not enough, because some
  // threads start after it. In later ones, buffers and freed memory would count too.
  if (process.mapped > 0 && measurements_ < 2) {
    ++measurements_;
    mapped_ = {.data = SubtractOrZero(process.data, tree_bytes),
               .all = SubtractOrZero(process.mapped, tree_bytes)};
  }
  const MemoryLimit memory = FindMemoryLimit(mapped_);
  const uint64_t bytes = DefaultTreeBytes(memory.bytes);
  if (bytes_.exchange(bytes) == bytes) return;
  base::Log(base::Severity::kInfo, "the default of --max-tree-bytes follows the memory limit",
            {{"tree_bytes_max", bytes}, {"memory_bytes", memory.bytes}, {"source", memory.source}});
}

}  // namespace pando::server
