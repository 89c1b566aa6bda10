#include "cli/dev/socket_owner.h"

#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>
#include <system_error>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "cli/files/files.h"

namespace pando::cli {
namespace {

namespace fs = std::filesystem;

// "0100007F:1CE8" is 127.0.0.1:7400 in the kernel's format. IPv4-mapped IPv6 addresses end with it.
std::string KernelAddress(uint16_t port) { return absl::StrFormat("0100007F:%04X", port); }

// Returns "socket:[12345]", to which the descriptors of the socket link; "" if `table` does not
// have it.
std::string SocketLink(const std::string& table, LoopbackConnection connection) {
  std::ifstream lines(table);
  std::string line;
  while (std::getline(lines, line)) {
    // sl local_address rem_address st tx:rx tr:tm retrnsmt uid timeout inode …
    std::istringstream fields(line);
    std::string skipped, local, remote, inode;
    fields >> skipped >> local >> remote;
    for (int i = 0; i < 6; ++i) fields >> skipped;
    fields >> inode;
    if (absl::EndsWith(local, KernelAddress(connection.from)) &&
        absl::EndsWith(remote, KernelAddress(connection.to))) {
      return absl::StrCat("socket:[", inode, "]");
    }
  }
  return "";
}

bool Holds(pid_t process, const std::string& link) {
  std::error_code error;
  const fs::path folder = absl::StrCat("/proc/", process, "/fd");
  for (const std::string& descriptor : ListFolder(folder).names) {
    if (fs::read_symlink(folder / descriptor, error) == link) return true;
  }
  return false;
}

}  // namespace

std::optional<pid_t> FindSocketOwner(LoopbackConnection connection,
                                     const std::vector<pid_t>& processes) {
  for (const char* table : {"/proc/net/tcp", "/proc/net/tcp6"}) {
    const std::string link = SocketLink(table, connection);
    if (link.empty()) continue;
    for (const pid_t process : processes) {
      if (Holds(process, link)) return process;
    }
  }
  return std::nullopt;
}

}  // namespace pando::cli
