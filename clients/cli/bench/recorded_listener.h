// RecordedListener: records the callbacks of a wire as text, for tests.
#ifndef PANDO_CLIENTS_BENCH_RECORDED_LISTENER_H_
#define PANDO_CLIENTS_BENCH_RECORDED_LISTENER_H_

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "bench/wire.h"

namespace pando::load {

class RecordedListener : public Wire::Listener {
 public:
  // Returns the callbacks since the last call.
  std::vector<std::string> Take() { return std::exchange(told_, {}); }

  void OnReady() override { told_.emplace_back("ready"); }
  void OnAnswer(Tag tag, Outcome outcome, std::string_view why) override {
    const char* const name = outcome == Outcome::kDone     ? "done"
                             : outcome == Outcome::kExists ? "exists"
                             : outcome == Outcome::kDenied ? "denied"
                                                           : "failed";
    told_.push_back(absl::StrCat(static_cast<uint32_t>(tag), " ", name, why.empty() ? "" : ": ",
                                 base::View(why)));
  }
  void OnEvents(Tag tag, size_t count) override {
    told_.push_back(absl::StrCat(static_cast<uint32_t>(tag), " saw ", count));
  }
  void OnMissed(Tag tag, size_t count) override {
    told_.push_back(absl::StrCat(static_cast<uint32_t>(tag), " missed ", count));
  }

 private:
  std::vector<std::string> told_;
};

}  // namespace pando::load

#endif  // PANDO_CLIENTS_BENCH_RECORDED_LISTENER_H_
