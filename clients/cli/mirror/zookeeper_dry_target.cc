#include "cli/mirror/zookeeper_dry_target.h"

#include <optional>
#include <utility>

#include "base/status.h"
#include "cli/mirror/zookeeper_requests.h"
#include "cli/mirror/zookeeper_source.h"
#include "jute/encode_request.h"
#include "model/path.h"

namespace pando::cli {
namespace {

constexpr std::string_view kStandInName = ".pando-dry-run";
constexpr size_t kFailingChecks = 2;

// Appends checks of which at least one fails.
jute::Multi Doomed(jute::Multi multi) {
  for (size_t i = 0; i < kFailingChecks; ++i) {
    multi.parts.emplace_back(jute::Check{"/", static_cast<int32_t>(i)});
  }
  return multi;
}

// ZooKeeper checks the ACL and the permission before the version, which is not the node's.
jute::SetAcl DoomedSetAcl(const Write& write) {
  constexpr int32_t kFarAway = 1 << 30;
  return {write.path, write.acl, static_cast<int32_t>(write.before.acl_version) ^ kFarAway};
}

// A multi cannot hold a setACL. Returns an ACL that permits setData to those who may set `acl`.
model::Acl AdminAsWrite(model::Acl acl) {
  for (model::AclEntry& entry : acl) {
    entry.permissions = (entry.permissions & model::kAdmin) != 0 ? model::kWrite : model::kRead;
  }
  return acl;
}

// Returns the error that the real request would get.
jute::ErrorCode VerdictOf(const jute::Request& probe, const ZooKeeperClient::Reply& reply) {
  const WriteOutcome outcome = OutcomeOf(jute::TypeOf(probe), reply);
  const auto* multi = std::get_if<jute::Multi>(&probe);
  if (multi != nullptr && outcome.failed_part + kFailingChecks >= multi->parts.size()) {
    return jute::ErrorCode::kOk;
  }
  switch (outcome.error) {
    // A dry run finds the target without its earlier writes.
    case jute::ErrorCode::kBadVersion:
    case jute::ErrorCode::kNodeExists:
    case jute::ErrorCode::kNoNode:
    case jute::ErrorCode::kNotEmpty:
      return jute::ErrorCode::kOk;
    default:
      return outcome.error;
  }
}

}  // namespace

ZooKeeperDryTarget::ZooKeeperDryTarget(ZooKeeperClient* client, ZooKeeperTarget::Options options)
    : client_(*client), options_(std::move(options)) {
  for (std::string_view path = model::ParentPath(options_.top); path != "/";
       path = model::ParentPath(path)) {
    ancestors_.emplace_back(path);
  }
}

absl::StatusOr<bool> ZooKeeperDryTarget::Exchange(Mirror* mirror) {
  bool any = false;
  for (const ZooKeeperClient::Event& event : client_.Take()) {
    PANDO_RETURN_IF_ERROR(Take(event, mirror));
    any = true;
  }
  while (ancestors_.empty() && jobs_.size() < options_.outstanding) {
    std::optional<Write> write = mirror->NextWrite();
    if (!write) break;
    any = true;
    if (const std::string objection = ZooKeeperObjectionTo(*write); !objection.empty()) {
      mirror->Written(*write, objection);
      continue;
    }
    Job& job = jobs_.emplace_back();
    job.write = *std::move(write);
    job.reached = job.write.after;
    AddWriteProbes(job.write, &job.probes);
    AddRepeatProbes(job.write, &job.probes);
    Send(job);
  }
  return any;
}

std::string ZooKeeperDryTarget::StandIn(std::string_view path, const model::Acl& acl,
                                        jute::Multi* multi) const {
  std::string stand_in =
      model::JoinPath(rehearsal_.RealAncestor(model::ParentPath(path)), kStandInName);
  multi->parts.emplace_back(jute::Create{jute::Opcode::kCreate, stand_in, "", acl});
  return stand_in;
}

std::string ZooKeeperDryTarget::Locate(std::string_view path, jute::Multi* multi) const {
  const model::Acl* acl = rehearsal_.AclOf(path);
  return acl == nullptr ? std::string(path) : StandIn(path, *acl, multi);
}

void ZooKeeperDryTarget::AddWriteProbes(const Write& write, std::vector<Probe>* probes) const {
  jute::Multi multi;
  if (write.kind == Write::Kind::kRemove) {
    multi.parts.emplace_back(jute::Delete{write.path, /*version=*/-1});
  } else if (write.is_new) {
    const std::string parent = Locate(model::ParentPath(write.path), &multi);
    multi.parts.emplace_back(jute::Create{jute::Opcode::kCreate,
                                          model::JoinPath(parent, model::LastName(write.path)),
                                          write.data, write.acl});
  } else if (write.sets_data) {
    multi.parts.emplace_back(jute::SetData{write.path, write.data, /*version=*/-1});
  }
  if (!multi.parts.empty()) probes->push_back({Doomed(std::move(multi))});
  if (write.sets_acl && !write.is_new) probes->push_back({DoomedSetAcl(write)});
}

void ZooKeeperDryTarget::AddRepeatProbes(const Write& write, std::vector<Probe>* probes) const {
  const Counters unraised = write.Unraised();
  const auto locate = [&](jute::Multi* multi) {
    return write.is_new ? StandIn(write.path, write.acl, multi) : Locate(write.path, multi);
  };
  if (write.after.version > unraised.version) {
    jute::Multi multi;
    const std::string path = locate(&multi);
    multi.parts.emplace_back(jute::SetData{path, "", /*version=*/-1});
    probes->push_back({Doomed(std::move(multi)), &Counters::version});
  }
  if (write.after.next_sequence > unraised.next_sequence) {
    jute::Multi multi;
    const std::string child = model::JoinPath(locate(&multi), kCountingChild);
    multi.parts.emplace_back(jute::Create{jute::Opcode::kCreate, child, "", model::OpenAcl()});
    multi.parts.emplace_back(jute::Delete{child, /*version=*/-1});
    probes->push_back({Doomed(std::move(multi)), &Counters::next_sequence});
  }
  if (write.after.acl_version == unraised.acl_version) return;
  if (!write.sets_acl || write.path == "/") {
    probes->push_back({DoomedSetAcl(write), &Counters::acl_version});
  } else {
    jute::Multi multi;
    const std::string path = StandIn(write.path, AdminAsWrite(write.acl), &multi);
    multi.parts.emplace_back(jute::SetData{path, "", /*version=*/-1});
    probes->push_back({Doomed(std::move(multi)), &Counters::acl_version});
  }
}

void ZooKeeperDryTarget::Send(const Job& job) {
  for (size_t i = job.answered; i < job.probes.size(); ++i) {
    client_.Ask(session_, job.probes[i].request);
  }
}

absl::Status ZooKeeperDryTarget::Take(const ZooKeeperClient::Event& event, Mirror* mirror) {
  if (const auto* opened = std::get_if<ZooKeeperClient::Opened>(&event)) {
    if (std::exchange(session_, opened->session) != 0) options_.on_connection("");
    for (const std::string& path : ancestors_) {
      client_.Ask(session_, jute::Read{jute::Opcode::kExists, path});
    }
    for (const Job& job : jobs_) Send(job);
  } else if (const auto* lost = std::get_if<ZooKeeperClient::Lost>(&event)) {
    options_.on_connection(lost->reason);
  } else if (const auto* reply = std::get_if<ZooKeeperClient::Reply>(&event)) {
    return TakeReply(*reply, mirror);
  } else if (const auto* failed = std::get_if<ZooKeeperClient::Failed>(&event)) {
    return failed->why;
  }
  return absl::OkStatus();
}

absl::Status ZooKeeperDryTarget::TakeReply(const ZooKeeperClient::Reply& reply, Mirror* mirror) {
  if (!ancestors_.empty()) {
    if (reply.error == jute::ErrorCode::kNoNode) {
      rehearsal_.Pretend(ancestors_.front(), model::OpenAcl());
    }
    ancestors_.pop_front();
    return absl::OkStatus();
  }
  if (jobs_.empty()) return absl::InternalError("ZooKeeper sent a reply without a request");
  Job& job = jobs_.front();
  const Probe& probe = job.probes[job.answered++];
  const jute::ErrorCode error = VerdictOf(probe.request, reply);
  if (error != jute::ErrorCode::kOk && probe.raises != nullptr) {
    job.reached.*probe.raises = job.write.Unraised().*probe.raises;
    job.obstacle = ErrorText(error);
  } else if (error != jute::ErrorCode::kOk) {
    job.refusal = ErrorText(error);
  }
  if (job.answered < job.probes.size()) return absl::OkStatus();
  if (job.refusal.empty()) {
    rehearsal_.Accept(job.write);
    mirror->WrittenWith(job.write, job.reached, job.obstacle);
  } else {
    mirror->Written(job.write, job.refusal);
  }
  jobs_.pop_front();
  return absl::OkStatus();
}

}  // namespace pando::cli
