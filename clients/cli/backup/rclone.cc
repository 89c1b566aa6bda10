#include "cli/backup/rclone.h"

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <filesystem>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/status.h"
#include "cli/files/files.h"
#include "cli/files/text_file.h"
#include "cli/process/child.h"

namespace pando::cli {
namespace {

constexpr size_t kRcloneReadBytes = size_t{64} << 10;
constexpr size_t kRcloneConfigBytesMax = size_t{1} << 20;

absl::Status ReadRcloneOutput(int fd, Signals* signals,
                              const std::function<absl::Status(std::string_view)>& take) {
  std::string buffer(kRcloneReadBytes, '\0');
  while (!signals->Stopped()) {
    if (!signals->Wait(std::chrono::seconds(1), fd)) continue;
    const ssize_t size = ::read(fd, buffer.data(), buffer.size());
    if (size == 0) return absl::OkStatus();
    if (size < 0) return LocalError("cannot read the output of", "rclone", errno);
    PANDO_RETURN_IF_ERROR(take({buffer.data(), static_cast<size_t>(size)}));
  }
  return absl::CancelledError("interrupted while rclone was running");
}

bool RcloneKnows(const std::string& remote) {
  Signals signals;
  std::string lines = "\n";
  const absl::Status listed =
      RunRclone({"listremotes", "--quiet"}, &signals, [&](std::string_view part) {
        lines += part;
        return absl::OkStatus();
      });
  return listed.ok() && absl::StrContains(lines, "\n" + remote + ":");
}

}  // namespace

bool IsRemote(std::string_view location) { return location.find(':') < location.find('/'); }

absl::Status CheckHasNoKeys(const char* option, std::string_view location) {
  // Finds the end of the remote's name. The search skips the first character, because a leading
  // colon marks the name of a backend, as in ":s3:bucket".
  const size_t end = location.find_first_of(",:/", 1);
  if (location.starts_with('/') || end == location.npos) return absl::OkStatus();
  const std::string_view rest = location.substr(end);
  const bool has_parameters = rest.starts_with(',') && rest.find('=') != rest.npos;
  if (!has_parameters && !rest.starts_with("://")) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      option,
      " must be REMOTE:FOLDER, and neither a URL nor a remote with parameters, because `ps` and "
      "logs would show their keys: define the remote in rclone's configuration file"));
}

void FindRcloneConfig(const std::string& location, const std::string& profile) {
  if (!IsRemote(location) || std::getenv("RCLONE_CONFIG") != nullptr) return;
  const std::string remote = location.substr(0, location.find(':'));
  std::vector<std::string> files = {"/etc/pando/rclone.conf"};
  if (!profile.empty())
    files.insert(files.begin(), std::filesystem::path(profile).replace_filename("rclone.conf"));
  for (const std::string& file : files) {
    const std::string text = ReadUserText(file, kRcloneConfigBytesMax).value_or("");
    if (!absl::StrContains(text, "[" + remote + "]")) continue;
    if (!RcloneKnows(remote)) ::setenv("RCLONE_CONFIG", file.c_str(), /*replace=*/1);
    return;
  }
}

absl::Status RunRclone(const std::vector<std::string>& arguments, Signals* signals,
                       const std::function<absl::Status(std::string_view)>& take) {
  const std::string binary = FindProgram("rclone");
  if (binary.empty()) {
    return absl::FailedPreconditionError(
        "a destination with a colon needs rclone, which is not in PATH: install it, or begin the "
        "name of a folder with / or ./");
  }
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return LocalError("cannot run", binary, errno);
  const absl::Cleanup close = [&ends] { ::close(ends[0]); };
  absl::StatusOr<Child> rclone =
      Child::Start({.binary = binary, .arguments = arguments, .output = ends[1]});
  ::close(ends[1]);
  if (!rclone.ok()) return rclone.status();
  absl::Status read = ReadRcloneOutput(ends[0], signals, take);
  if (!read.ok()) rclone->Send(SIGTERM);
  const int end = rclone->WaitForEnd();
  if (!read.ok() || end == 0) return read;
  return absl::InternalError(
      absl::StrCat("rclone ", arguments.front(), " has ended with ", EndText(end)));
}

}  // namespace pando::cli
