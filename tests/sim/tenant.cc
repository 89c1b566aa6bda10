#include "sim/tenant.h"

#include <chrono>
#include <iterator>
#include <variant>

#include "absl/strings/str_cat.h"
#include "model/limits.h"
#include "model/path.h"
#include "sim/access.h"
#include "sim/truth.h"

namespace pando::sim {
namespace {

// The machine gives these answers only after it has looked at a node.
bool TellsOfANode(model::Reason reason) {
  return reason == model::Reason::kOk || reason == model::Reason::kNoNode ||
         reason == model::Reason::kNodeExists || reason == model::Reason::kNotEmpty;
}

std::string TenantToken() { return std::string(32, 'n'); }

}  // namespace

void Tenant::Start() {
  if (stopping_) return;
  if (server_ == nullptr || !server_->running() || server_->incarnation() != incarnation_ ||
      rng_.Chance(50)) {
    Connect();
  }
  if (job_ == Job::kAdminister) {
    Administer();
  } else {
    for (uint64_t i = rng_.Between(1, 4); i > 0; --i) rng_.Chance(500) ? Write() : Read();
  }
  context_->schedule->After(std::chrono::milliseconds(rng_.Between(100, 900)),
                            [self = shared_from_this()] { self->Start(); });
}

void Tenant::Connect() {
  if (server_ != nullptr) server_->Post(io::LaneClosed{model::LaneId(lane_)});
  server_ = context_->pick();
  incarnation_ = server_->incarnation();
  lane_ = ++context_->last_id;
  if (job_ == Job::kAdminister || session_) return;
  const model::OpenSession open{model::kSessionTimeoutMsMax, TenantToken(), model::Protocol::kGrpc,
                                "tenant", rng_.Chance(300) ? Any(TenantTops()) : ""};
  Send(open, [this](const model::Reply& reply) {
    if (reply.ok()) session_ = std::get<model::SessionResult>(reply.result).session;
  });
}

// --- Requests -----------------------------------------------------------------------------------

void Tenant::Administer() {
  const std::string top = Any(TenantTops());
  const auto sometimes = [this](uint64_t max) {
    return static_cast<int64_t>(rng_.Chance(300) ? rng_.Between(1, max) : 0);
  };
  const model::NamespaceLimits limits{.sessions_max = sometimes(3),
                                      .watches_max = sometimes(3),
                                      .writes_per_second = sometimes(4),
                                      .write_bytes_per_second = sometimes(100)};
  const uint64_t dice = rng_.Below(100);
  if (dice < 20) return Send(model::CreateNamespace{top, limits}, nullptr);
  if (dice < 30) return Send(model::SetNamespaceLimits{top, limits}, nullptr);
  if (dice < 37) return Send(model::RemoveNamespace{top, rng_.Chance(500)}, nullptr);
  constexpr model::NamespaceRole kRoles[] = {
      model::NamespaceRole::kNone, model::NamespaceRole::kNone, model::NamespaceRole::kRead,
      model::NamespaceRole::kWrite, model::NamespaceRole::kAdmin};
  const model::NamespaceMember member{TenantIdentities()[rng_.Below(TenantIdentities().size())],
                                      kRoles[rng_.Below(std::size(kRoles))]};
  Send(model::SetNamespaceRole{top, member, true}, [this, top, member](const model::Reply& reply) {
    if (reply.ok() &&
        context_->truth->access().RoleOf(member.identity, top, reply.revision) != member.role) {
      Fail("has granted or revoked a role in vain", reply);
    }
  });
}

void Tenant::Write() {
  const std::string path = Any(TenantPaths());
  // Truth checks the order of such data, which the rates must keep.
  const std::string data = absl::StrCat("lane/", lane_, "/", last_tag_ + 1);
  const uint64_t dice = rng_.Below(10);
  model::CommandBody body = model::Set{path, data};
  if (dice < 3) {
    body = model::Create{.path = path, .data = data};
  } else if (dice < 5 && model::ParentPath(path) != kSharedPath) {
    body = model::Delete{.path = path};
  } else if (dice < 7) {
    body = model::Transaction{.then_operations = {model::Set{path, data}, model::Get{path}}};
  }
  Send(std::move(body), [this, path](const model::Reply& reply) {
    CheckRole(path, model::NamespaceRole::kWrite, reply);
  });
}

void Tenant::Read() {
  const std::string path = Any(TenantPaths());
  const Check of_path = [this, path](const model::Reply& reply) {
    CheckRole(path, model::NamespaceRole::kRead, reply);
  };
  switch (rng_.Below(7)) {
    case 0:
      return Ask(model::Walk{kSharedPath}, [this](const auto& reply) { CheckWalk(reply); });
    case 1:
      return Ask(model::List{.path = kSharedPath, .with_stat = true, .with_data = true},
                 [this](const auto& reply) { CheckList(reply); });
    case 2:
      return Ask(model::GetStats{TenantPaths()}, [this](const auto& reply) { CheckStats(reply); });
    case 3:
      return Ask(model::ListNames{path}, of_path);
    case 4:
      return Ask(model::Walk{path}, of_path);
    case 5:
      return Send(model::Transaction{.compares = {{.path = path, .number = 1}}}, of_path);
    default:
      return Ask(model::Get{path}, of_path);
  }
}

void Tenant::Send(model::CommandBody body, Check check) {
  Post(
      {.body =
           model::Command{.identities = {identity_}, .session = session_, .body = std::move(body)}},
      std::move(check));
}

void Tenant::Ask(model::QueryBody body, Check check) {
  Post({.body = model::Query{{identity_}, session_, std::move(body)}}, std::move(check));
}

void Tenant::Post(io::Request request, Check check) {
  request.tag = ++last_tag_;
  request.token_hash = TenantToken();
  request.deadline = context_->schedule->now() + std::chrono::seconds(2);
  if (check != nullptr) checks_[request.tag] = std::move(check);
  io::RequestBatch batch{.sink = shared_from_this(), .lane = model::LaneId(lane_)};
  batch.requests.push_back(std::move(request));
  server_->Post(std::move(batch));
}

// --- Replies ------------------------------------------------------------------------------------

void Tenant::Deliver(std::vector<io::Completion> completions) {
  for (const io::Completion& completion : completions) {
    if (completion.reply.error.reason == model::Reason::kSessionExpired) session_ = {};
    const auto check = checks_.extract(completion.tag);
    if (!check.empty()) check.mapped()(completion.reply);
  }
}

void Tenant::Fail(const std::string& what, const model::Reply& reply) const {
  FailInvariant(absl::StrCat(identity_.id, " ", what, " at revision ", reply.revision.value(), ": ",
                             model::ReasonName(reply.error.reason)));
}

void Tenant::CheckRole(const std::string& path, model::NamespaceRole needed,
                       const model::Reply& reply) {
  const bool has_role = context_->truth->access().RoleOf(identity_, path, reply.revision) >= needed;
  const bool denied = reply.error.reason == model::Reason::kPermissionDenied;
  if (!has_role && TellsOfANode(reply.error.reason)) Fail("got into " + path, reply);
  if (has_role && denied) Fail("was denied " + path, reply);
  context_->denials += denied;
}

void Tenant::CheckWalk(const model::Reply& reply) {
  if (!reply.ok()) return;
  const Truth& truth = *context_->truth;
  std::map<std::string, Register> expected = {{kSharedPath, ""}};
  for (const std::string& path : TenantPaths()) {
    const Register data = truth.At(path, reply.revision);
    if (data && truth.access().MayEnter(identity_, path, reply.revision)) expected[path] = data;
  }
  std::map<std::string, Register> told;
  for (const auto& node : std::get<model::WalkResult>(reply.result).nodes) {
    told[node.path] = node.data;
  }
  if (told != expected) Fail("has walked other nodes than it may see", reply);
}

void Tenant::CheckList(const model::Reply& reply) {
  if (!reply.ok()) return;
  for (const auto& child : std::get<model::ListResult>(reply.result).children) {
    const std::string path = model::JoinPath(kSharedPath, child.name);
    const bool may = context_->truth->access().MayEnter(identity_, path, reply.revision);
    if (child.stat.has_value() != may || child.data.view().has_value() != may) {
      Fail("has listed the wrong parts of " + path, reply);
    }
  }
}

void Tenant::CheckStats(const model::Reply& reply) {
  if (!reply.ok()) return;
  const Truth& truth = *context_->truth;
  for (size_t i = 0; i < TenantPaths().size(); ++i) {
    const std::string& path = TenantPaths()[i];
    const bool expected =
        truth.At(path, reply.revision) && truth.access().MayEnter(identity_, path, reply.revision);
    if (std::get<model::StatsResult>(reply.result).stats.at(i).has_value() != expected) {
      Fail("was told wrongly whether " + path + " exists", reply);
    }
  }
}

}  // namespace pando::sim
