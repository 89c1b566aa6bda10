// LogLines: keeps what a session logs, for a test to search. Thread-safe. It must outlive the
// session.
#ifndef PANDO_CLIENTS_CPP_TESTS_LOG_LINES_H_
#define PANDO_CLIENTS_CPP_TESTS_LOG_LINES_H_

#include <gmock/gmock.h>

#include <algorithm>
#include <mutex>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "pando/client/options.h"

namespace pando::client {

class LogLines final {
 public:
  // Returns a value for Options::log. Each line that it keeps begins with its severity.
  decltype(Options::log) Sink() {
    return [this](absl::LogSeverity severity, const std::string& line) {
      const std::lock_guard lock(mutex_);
      lines_.push_back(absl::StrCat(absl::LogSeverityName(severity), " ", line));
    };
  }

  // Returns how many lines contain a match of the regular expression.
  auto Count(const std::string& pattern) const {
    const std::lock_guard lock(mutex_);
    return std::count_if(lines_.begin(), lines_.end(),
                         testing::Matches(testing::ContainsRegex(pattern)));
  }

 private:
  mutable std::mutex mutex_;
  std::vector<std::string> lines_;
};

}  // namespace pando::client

#endif  // PANDO_CLIENTS_CPP_TESTS_LOG_LINES_H_
