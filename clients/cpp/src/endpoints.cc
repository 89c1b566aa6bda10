#include "pando/client/internal/endpoints.h"

#include <algorithm>
#include <array>
#include <random>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace pando::client::internal {

void Endpoints::Update(std::vector<Address> all, bool is_connected) {
  all_ = std::move(all);
  if (seed_) {
    // std::hash need not mix its input well, so it only seeds a generator.
    const auto rank = [seed = *seed_](const Address& one) {
      return std::mt19937_64(seed ^ std::hash<std::string>()(one.Text()))();
    };
    std::sort(all_.begin(), all_.end(),
              [&](const Address& a, const Address& b) { return rank(a) < rank(b); });
  }
  auto known = std::exchange(failures_, {});
  for (const Address& address : all_) failures_.insert(known.extract(address.Text()));
  if (!is_connected && Preferred().size() == all_.size()) current_ = all_.front();
}

std::vector<Address> Endpoints::Preferred() const {
  return {all_.begin(), std::find(all_.begin(), all_.end(), current_)};
}

size_t Endpoints::CountServers() const {
  std::map<std::string, std::array<size_t, 2>> families;
  for (const Address& one : all_) ++families[one.endpoint][one.ip.starts_with('[') ? 1 : 0];
  size_t count = 0;
  for (const auto& [endpoint, sizes] : families) count += std::max(sizes[0], sizes[1]);
  return count;
}

void Endpoints::ResetBackoff() {
  failures_.clear();
  tried_ = 0;
  pause_ = kPauseMin;
}

void Endpoints::ResetTimeout() {
  timeout_factor_ = 1;
  has_timed_out_ = false;
}

std::chrono::milliseconds Endpoints::MoveToNext(const absl::Status& why, bool timed_out) {
  has_timed_out_ = has_timed_out_ || timed_out;
  failures_[current_.Text()] = why;
  const size_t next = Preferred().size() + 1;
  current_ = all_[next < all_.size() ? next : 0];
  if (++tried_ < all_.size()) return std::chrono::milliseconds(0);
  tried_ = 0;
  if (std::exchange(has_timed_out_, false)) {
    timeout_factor_ = std::min(2 * timeout_factor_, kTimeoutFactorMax);
  }
  return std::exchange(pause_, std::min(2 * pause_, kPauseMax));
}

size_t Endpoints::CountFailures(Reason reason) const {
  size_t count = 0;
  for (const auto& [address, why] : failures_) count += ReasonOf(why) == reason ? 1 : 0;
  return count;
}

uint64_t Endpoints::RestoredClusterId() const {
  for (const auto& [address, why] : failures_) {
    if (uint64_t id = 0; absl::SimpleAtoi(MetadataOf(why, "restored_cluster_id"), &id)) return id;
  }
  return 0;
}

std::string Endpoints::Failures() const {
  std::vector<std::string> failures;
  for (const Address& address : all_) {
    const auto found = failures_.find(address.Text());
    if (found != failures_.end()) {
      failures.push_back(absl::StrCat(address.Text(), ": ", found->second.message()));
    } else if (address == current_) {
      failures.push_back(absl::StrCat(address.Text(), ": has not answered yet"));
    }
  }
  return absl::StrJoin(failures, "; ");
}

}  // namespace pando::client::internal
