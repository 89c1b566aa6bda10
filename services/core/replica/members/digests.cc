#include "replica/members/digests.h"

#include <algorithm>
#include <utility>

namespace pando::replica {

void Digests::AddOwn(model::Revision revision, uint64_t digest) {
  own_[revision] = digest;
  if (own_.size() > kKept) own_.erase(own_.begin());
}

bool Digests::Contradicts(const io::DigestVerdict& verdict) const {
  const auto found = own_.find(verdict.revision);
  return found != own_.end() && found->second != verdict.digest;
}

std::optional<io::DigestVerdict> Digests::Add(model::ServerId from, const io::DigestReport& report,
                                              const std::vector<model::ServerId>& voters) {
  if (!reports_.contains(report.revision) && reports_.size() == kKept) {
    // Too old: the reports of others at that revision have been deleted.
    if (report.revision < reports_.begin()->first) return std::nullopt;
    reports_.erase(reports_.begin());
  }
  reports_[report.revision][from] = report.digest;
  return Count(report.revision, voters);
}

std::optional<io::DigestVerdict> Digests::Recount(const std::vector<model::ServerId>& voters) {
  if (!reports_.contains(split_at_)) return std::nullopt;
  return Count(std::exchange(split_at_, {}), voters);
}

std::optional<io::DigestVerdict> Digests::Count(model::Revision revision,
                                                const std::vector<model::ServerId>& voters) {
  const auto& reports = reports_.at(revision);
  absl::btree_map<uint64_t, size_t> votes;
  size_t reported = 0;
  for (const model::ServerId voter : voters) {
    const auto found = reports.find(voter);
    if (found == reports.end()) continue;
    ++votes[found->second];
    ++reported;
  }
  size_t most = 0;
  const size_t majority = voters.size() / 2 + 1;
  for (const auto& [digest, count] : votes) {
    if (count >= majority) {
      if (split_at_ <= revision) split_at_ = {};
      return io::DigestVerdict{revision, digest};
    }
    most = std::max(most, count);
  }
  if (most + (voters.size() - reported) < majority) split_at_ = std::max(split_at_, revision);
  return std::nullopt;
}

void Digests::ForgetReports() {
  reports_.clear();
  split_at_ = {};
}

}  // namespace pando::replica
