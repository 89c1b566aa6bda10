#include "zookeeper/contenders.h"

#include <algorithm>
#include <string_view>
#include <utility>
#include <variant>

#include "acl/permission.h"
#include "base/check.h"
#include "model/query.h"
#include "recipe/contender.h"

namespace pando::zookeeper {
namespace {

io::Request AskAsSuper(model::QueryBody body) {
  io::Request request;
  request.body = model::Query{.identities = {acl::kSuper}, .session = {}, .body = std::move(body)};
  return request;
}

}  // namespace

std::optional<io::Request> LookAtQueue(const model::Create& create) {
  const bool ephemeral = create.kind == model::NodeKind::kEphemeral;
  if (create.if_not_exists || (!ephemeral && !create.sequential)) return std::nullopt;
  const std::string path = create.sequential ? create.path + "0000000000" : create.path;
  const std::optional<std::string_view> queue = recipe::QueueOfContender(path, ephemeral);
  if (!queue) return std::nullopt;
  return AskAsSuper(recipe::ListPlaces(*queue));
}

io::Request Withdraw(const std::string& path, model::Revision created) {
  model::Transaction withdraw;
  withdraw.compares = {{.path = path,
                        .subject = model::Compare::Subject::kCreateRevision,
                        .number = static_cast<int64_t>(created.value())}};
  withdraw.then_operations = {model::Delete{.path = path}};
  model::Command command;
  command.identities = {acl::kSuper};
  command.body = std::move(withdraw);
  io::Request request;
  request.body = std::move(command);
  return request;
}

ContenderCheck::ContenderCheck(model::SessionId session, size_t count_max)
    : session_(session), count_max_(count_max) {}

std::optional<io::Request> ContenderCheck::Next() const {
  if (phase_ == Phase::kListing) return AskAsSuper(model::ListEphemerals{session_, {}});
  if (contenders_.empty()) return std::nullopt;
  if (phase_ == Phase::kReadingStats) {
    model::GetStats stats;
    for (const Contender& contender : contenders_) stats.paths.push_back(contender.path);
    return AskAsSuper(std::move(stats));
  }
  const Contender& last = contenders_.back();
  if (phase_ == Phase::kWithdrawing) return Withdraw(last.path, last.created);
  const std::optional<std::string_view> queue = recipe::QueueOfContender(last.path, true);
  CHECK(queue);
  return AskAsSuper(recipe::ListPlaces(*queue));
}

void ContenderCheck::Take(const model::Reply& reply) {
  if (phase_ == Phase::kListing) {
    for (const std::string& path : std::get<model::NamesResult>(reply.result).names.Copy()) {
      if (recipe::QueueOfContender(path, true)) contenders_.push_back({path, {}});
    }
    phase_ = Phase::kReadingStats;
  } else if (phase_ == Phase::kReadingStats) {
    TakeStats(std::get<model::StatsResult>(reply.result));
    phase_ = Phase::kLooking;
  } else if (phase_ == Phase::kLooking &&
             recipe::HasOlderPlace(reply, contenders_.back().created)) {
    phase_ = Phase::kWithdrawing;
  } else {
    contenders_.pop_back();
    phase_ = Phase::kLooking;
  }
}

void ContenderCheck::TakeStats(const model::StatsResult& result) {
  CHECK(result.stats.size() == contenders_.size());
  for (size_t i = 0; i < contenders_.size(); ++i) {
    contenders_[i].created = result.stats[i].value_or(model::Stat()).create_revision;
  }
  std::sort(contenders_.begin(), contenders_.end(),
            [](const Contender& a, const Contender& b) { return a.created > b.created; });
  contenders_.resize(std::min(contenders_.size(), count_max_));
}

}  // namespace pando::zookeeper
