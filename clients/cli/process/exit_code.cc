#include "cli/process/exit_code.h"

#include <sys/wait.h>

#include <string>

#include "absl/strings/cord.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "cli/process/child.h"

namespace pando::cli {
namespace {

constexpr char kExitCode[] = "pando/exit-code";
constexpr int kSignalled = 128;  // as in shells

}  // namespace

absl::Status StatusWithExitCode(int code, const std::string& message) {
  absl::Status status = absl::UnknownError(message);
  status.SetPayload(kExitCode, absl::Cord(absl::StrCat(code)));
  return status;
}

absl::Status StatusFromWaitStatus(int wait_status) {
  const int code =
      WIFEXITED(wait_status) ? WEXITSTATUS(wait_status) : kSignalled + WTERMSIG(wait_status);
  if (code == 0) return absl::OkStatus();
  return StatusWithExitCode(code, absl::StrCat("the program ended: ", EndText(wait_status)));
}

int ExitCodeOf(const absl::Status& status) {
  if (const auto given = status.GetPayload(kExitCode)) {
    int code = 0;
    if (absl::SimpleAtoi(std::string(*given), &code)) return code;
  }
  switch (status.code()) {
    case absl::StatusCode::kOk:
      return kExitOk;
    case absl::StatusCode::kInvalidArgument:
      return kExitUsage;
    case absl::StatusCode::kUnavailable:
      return kExitUnreachable;
    case absl::StatusCode::kAborted:
      return kExitMaybeApplied;
    default:
      return kExitRefused;
  }
}

}  // namespace pando::cli
