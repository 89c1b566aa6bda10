#include "zookeeper/contenders.h"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>
#include <variant>

#include "acl/permission.h"
#include "base/check.h"
#include "model/query.h"
#include "recipe/contender.h"
#include "zookeeper/errors.h"

namespace pando::zookeeper {
namespace {

io::Request AskAsSuper(model::QueryBody body) {
  io::Request request;
  request.body = model::Query{.identities = {acl::kSuper}, .session = {}, .body = std::move(body)};
  return request;
}

io::Request WriteAsSuper(model::CommandBody body, model::SessionId session = {}) {
  model::Command command;
  command.identities = {acl::kSuper};
  command.session = session;
  command.body = std::move(body);
  io::Request request;
  request.body = std::move(command);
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

io::Request GiveWay(const Contender& contender, model::SessionId session) {
  if (contender.stand_in) {
    return WriteAsSuper(model::Create{.path = *contender.stand_in,
                                      .data = "",
                                      .kind = model::NodeKind::kEphemeral,
                                      .acl = {{model::kRead, acl::kAnyone}}},
                        session);
  }
  model::Transaction withdraw;
  withdraw.compares = {{.path = contender.path,
                        .subject = model::Compare::Subject::kCreateRevision,
                        .number = static_cast<int64_t>(contender.created.value())}};
  withdraw.then_operations = {model::Delete{.path = contender.path}};
  return WriteAsSuper(std::move(withdraw));
}

io::Request InSession(io::Request request, const std::string& token_hash,
                      model::Attachment attachment) {
  auto* command = std::get_if<model::Command>(&request.body);
  if (command == nullptr || !command->session) return request;
  command->attachment = attachment;
  request.token_hash = token_hash;
  return request;
}

ContenderCheck::ContenderCheck(model::SessionId session, size_t count_max)
    : session_(session), count_max_(count_max), phase_(Phase::kListing) {}

ContenderCheck::ContenderCheck(std::vector<Contender> waiting)
    : phase_(Phase::kReadingStats), contenders_(std::move(waiting)) {}

std::optional<io::Request> ContenderCheck::Next() const {
  if (!obsolete_stand_ins_.empty()) return WriteAsSuper(model::Delete{obsolete_stand_ins_.back()});
  if (phase_ == Phase::kListing) return AskAsSuper(model::ListEphemerals{session_, {}});
  if (contenders_.empty()) return std::nullopt;
  if (phase_ == Phase::kReadingStats) {
    model::GetStats stats;
    for (const Contender& contender : contenders_) stats.paths.push_back(contender.path);
    return AskAsSuper(std::move(stats));
  }
  const Contender& last = contenders_.back();
  if (phase_ == Phase::kGivingWay) return GiveWay(last, session_);
  const std::optional<std::string_view> queue = recipe::QueueOfContender(last.path, true);
  CHECK(queue);
  return AskAsSuper(recipe::ListPlaces(*queue));
}

bool ContenderCheck::Take(const model::Reply& reply) {
  const model::Reason reason = reply.error.reason;
  if (phase_ == Phase::kGivingWay && contenders_.back().stand_in &&
      CodeOf(reason) == jute::ErrorCode::kQuotaExceeded) {
    // There is no room for the stand-in, so the contender is withdrawn.
    contenders_.back().stand_in.reset();
    return true;
  }
  if (!reply.ok() && reason != model::Reason::kNoNode) return false;
  if (!obsolete_stand_ins_.empty()) {
    obsolete_stand_ins_.pop_back();
  } else if (phase_ == Phase::kListing) {
    TakeEphemerals(std::get<model::NamesResult>(reply.result).names.Copy());
  } else if (phase_ == Phase::kReadingStats) {
    TakeStats(std::get<model::StatsResult>(reply.result));
  } else if (phase_ == Phase::kLooking &&
             !recipe::HasOlderPlace(reply, contenders_.back().created)) {
    FinishLast(/*is_behind=*/false);
  } else if (phase_ == Phase::kLooking && !contenders_.back().stand_in) {
    contenders_.back().stand_in = recipe::StandInFor(contenders_.back().path);
    phase_ = Phase::kGivingWay;
  } else {
    FinishLast(/*is_behind=*/true);
  }
  return true;
}

void ContenderCheck::TakeEphemerals(const std::vector<std::string>& paths) {
  std::set<std::string> stand_ins;
  for (const std::string& path : paths) {
    if (!recipe::QueueOfContender(path, true)) continue;
    if (recipe::IsStandIn(path)) {
      stand_ins.insert(path);
    } else {
      contenders_.push_back({.path = path, .stand_in = recipe::StandInFor(path)});
    }
  }
  for (Contender& contender : contenders_) {
    if (contender.stand_in && stand_ins.erase(*contender.stand_in) == 0) contender.stand_in.reset();
  }
  obsolete_stand_ins_.assign(stand_ins.begin(), stand_ins.end());
  phase_ = Phase::kReadingStats;
}

// A contender that is gone gets no revision, so no place is older than it.
void ContenderCheck::TakeStats(const model::StatsResult& result) {
  CHECK(result.stats.size() == contenders_.size());
  for (size_t i = 0; i < contenders_.size(); ++i) {
    contenders_[i].created = result.stats[i].value_or(model::Stat()).create_revision;
  }
  std::sort(contenders_.begin(), contenders_.end(),
            [](const Contender& a, const Contender& b) { return a.created > b.created; });
  size_t count = 0;
  std::erase_if(contenders_,
                [&](const Contender& one) { return ++count > count_max_ && !one.stand_in; });
  phase_ = Phase::kLooking;
}

void ContenderCheck::FinishLast(bool is_behind) {
  const Contender& last = contenders_.back();
  if (last.stand_in && is_behind) waiting_.push_back(last);
  if (last.stand_in && !is_behind) obsolete_stand_ins_.push_back(*last.stand_in);
  contenders_.pop_back();
  phase_ = Phase::kLooking;
}

}  // namespace pando::zookeeper
