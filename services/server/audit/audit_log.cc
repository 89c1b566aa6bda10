#include "audit/audit_log.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "posix/clock.h"

namespace pando::server {
namespace {

int OpenForAppending(const std::string& path, int more_flags) {
  return open(path.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC | more_flags, 0600);
}

}  // namespace

absl::StatusOr<std::unique_ptr<AuditLog>> AuditLog::Open(const std::string& path) {
  // Not by way of /dev/stderr: what another user has opened for this process cannot be opened
  // again.
  const int file =
      path == kStderr ? fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, 0) : OpenForAppending(path, 0);
  if (file < 0) return absl::ErrnoToStatus(errno, absl::StrCat("cannot open --audit-log ", path));
  return std::unique_ptr<AuditLog>(new AuditLog(path, file));
}

AuditLog::AuditLog(std::string path, int file)
    : path_(std::move(path)), file_(file), trouble_(std::chrono::minutes(1)) {}

AuditLog::~AuditLog() { close(file_); }

void AuditLog::Reopen() {
  if (path_ == kStderr) return;
  // Opening a FIFO that has no reader must not wait. dup3 is atomic for the threads that write.
  const int file = OpenForAppending(path_, O_NONBLOCK);
  if (file >= 0 && fcntl(file, F_SETFL, O_APPEND) == 0 && dup3(file, file_, O_CLOEXEC) >= 0) {
    base::Log(base::Severity::kInfo, "audit log reopened", {{"path", path_}});
  } else {
    base::Log(base::Severity::kError, "cannot reopen the audit log: still writing to the old file",
              {{"path", path_}, {"error", std::system_category().message(errno)}});
  }
  if (file >= 0) close(file);
}

void AuditLog::Write(base::WallTime now, const api::AuditEntry& entry) {
  uint64_t suppressed = 0;
  if (entry.denied && !IsDue(now, &suppressed)) return;
  const std::string line = base::FormatLogLine(base::LogFormat::kJson, now, base::Severity::kInfo,
                                               entry.denied ? "denied" : "administration",
                                               {{"method", entry.method},
                                                {"caller", entry.caller},
                                                {"path", entry.path},
                                                {"reason", entry.reason},
                                                {"request", entry.request},
                                                {"suppressed", suppressed}});
  Append(line);
}

void AuditLog::Append(std::string_view lines) {
  // One write appends them together, whoever else writes.
  if (write(file_, lines.data(), lines.size()) == static_cast<ssize_t>(lines.size())) return;
  const int problem = errno;
  uint64_t more = 0;
  if (!trouble_.Due(posix::Now(), &more)) return;
  base::Log(
      base::Severity::kError, "cannot write to the audit log: entries are lost",
      {{"path", path_}, {"error", std::system_category().message(problem)}, {"suppressed", more}});
}

bool AuditLog::IsDue(base::WallTime now, uint64_t* suppressed) {
  base::MutexLock lock(&mutex_);
  const int64_t second = now.ms / 1000;
  if (second != second_) {
    *suppressed = std::max(denials_, kDenialsPerSecondMax) - kDenialsPerSecondMax;
    second_ = second;
    denials_ = 0;
  }
  return ++denials_ <= kDenialsPerSecondMax;
}

}  // namespace pando::server
