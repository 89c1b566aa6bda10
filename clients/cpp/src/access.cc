#include "access.h"

#include "absl/strings/str_cat.h"
#include "core.h"

namespace pando::client {

void Access::Denied(Core* session, const absl::Status& why) {
  if (!Change(why)) return;
  const std::string line = absl::StrCat(name_, " is denied, and keeps trying: ", why.message());
  session->Post([session, line] { session->Log(absl::LogSeverity::kWarning, line); });
}

void Access::Granted(Core* session) {
  if (!Change(absl::OkStatus())) return;
  const std::string line = name_ + " has access again";
  session->Post([session, line] { session->Log(absl::LogSeverity::kInfo, line); });
}

absl::Status Access::denial() const {
  const std::lock_guard lock(mutex_);
  return denial_;
}

bool Access::Change(const absl::Status& denial) {
  const std::lock_guard lock(mutex_);
  return std::exchange(denial_, denial).ok() != denial.ok();
}

}  // namespace pando::client
