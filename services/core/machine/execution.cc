#include "machine/execution.h"

#include <limits>
#include <utility>

#include "absl/strings/str_cat.h"
#include "acl/digest.h"
#include "acl/permission.h"
#include "acl/scheme.h"
#include "acl/session_password.h"
#include "base/check.h"
#include "codec/reply.h"
#include "model/limits.h"
#include "model/mutant.h"
#include "model/zookeeper.h"

namespace pando::machine {
namespace {

using model::Error;
using model::Reason;
using model::Reply;

constexpr size_t kTokenHashBytes = 32;

// Returns the whole first reply, or an error if the data of its reads is gone.
Reply ReplyToRetry(const codec::KeptReplyRecord& kept) {
  Reply reply;
  CHECK(codec::DecodeReply(kept.reply, &reply));
  auto* const transaction = std::get_if<model::TransactionResult>(&reply.result);
  if (transaction == nullptr) return reply;
  if (Is(model::Mutant::kRetryLacksData)) {
    for (model::OperationResult& result : transaction->results) result.data = {};
  }
  if (!transaction->data_omitted) return reply;
  return {.revision = reply.revision,
          .error = {.reason = Reason::kResponseLost,
                    .detail = absl::StrCat(
                        "the transaction was applied at revision ", reply.revision.value(),
                        " with its ", transaction->compared_true ? "then" : "else",
                        " branch, but its response was lost, and the servers have not kept the "
                        "data that it read"),
                    .maybe_applied = true}};
}

}  // namespace

Reply Execution::Run() {
  if (Error error = CheckSession(); !error.ok()) return Reply::Failure(std::move(error));
  if (command_.released_claim != 0) RecordReleasedClaim();
  return command_.session && command_.request && !IsPlaceholder() ? RunExactlyOnce() : RunBody();
}

// True if the command takes the place of a request that was refused or whose caller gave up. The
// reply is then not kept, because a retry of that request may still be applied.
bool Execution::IsPlaceholder() const {
  return std::holds_alternative<model::Noop>(command_.body) ||
         std::holds_alternative<model::Refuse>(command_.body);
}

Error Execution::CheckSession() const {
  if (!command_.session) return {};
  const session::Session* session = state_->FindSession(command_.session);
  if (session == nullptr) {
    return {.reason = Reason::kSessionExpired, .detail = "the session is closed or has expired"};
  }
  if (command_.attachment && command_.attachment != session->record.attachment &&
      !Is(model::Mutant::kMovedSessionWrites)) {
    return {.reason = Reason::kSessionMoved,
            .detail = "the session has moved to a newer connection"};
  }
  return {};
}

void Execution::RecordReleasedClaim() {
  const session::Session* session = state_->FindSession(command_.session);
  if (session == nullptr || !state_->Supports(model::kReleasedClaimVersion)) return;
  if (session->record.released.Contains(command_.released_claim)) return;
  codec::SessionRecord record = session->record;
  record.released.Add(command_.released_claim);
  state_->PutSession(command_.session, record);
}

// A request with an id takes effect once: its reply is kept until the client acknowledges it.
Reply Execution::RunExactlyOnce() {
  const model::SessionId id = command_.session;
  const session::Session& session = state_->sessions().at(id);
  if (command_.first_outstanding > session.record.first_outstanding) {
    codec::SessionRecord record = session.record;
    record.first_outstanding = command_.first_outstanding;
    state_->PutSession(id, record);
    while (!session.kept.empty() && session.kept.begin()->first < record.first_outstanding) {
      state_->EraseKeptReply(id, session.kept.begin()->first);
    }
  }
  if (command_.request < session.record.first_outstanding) {
    return Reply::Failure({.reason = Reason::kInvalidArgument,
                           .detail = absl::StrCat("request ", command_.request.value(),
                                                  " is below first_outstanding_request_id ",
                                                  session.record.first_outstanding.value())});
  }
  const auto found = session.kept.find(command_.request);
  if (found != session.kept.end() && !Is(model::Mutant::kRetryAppliedTwice)) {
    if (found->second.request_hash != command_.request_hash) {
      return Reply::Failure({.reason = Reason::kInvalidArgument,
                             .detail = absl::StrCat("request id ", command_.request.value(),
                                                    " was used for another request")});
    }
    return ReplyToRetry(found->second);
  }
  if (session.kept.size() >= model::kKeptRepliesMax ||
      session.kept_bytes >= model::kKeptReplyBytesMax) {
    return Reply::Failure({.reason = Reason::kOverloaded,
                           .detail = "too many unacknowledged requests: raise "
                                     "first_outstanding_request_id"});
  }
  Reply reply = RunBody();
  reply.revision = revision_;
  // If this request closed its own session, there is nothing left to keep the reply in.
  if (state_->FindSession(id) == nullptr) return reply;
  const bool keeps_data = std::holds_alternative<model::TransactionResult>(reply.result) &&
                          state_->Supports(model::kKeptDataVersion);
  state_->PutKeptReply(id, command_.request,
                       {command_.request_hash, keeps_data ? codec::EncodeReplyWithData(reply)
                                                          : codec::EncodeReply(reply)});
  if (keeps_data) state_->LimitKeptData(id);
  return reply;
}

Reply Execution::RunBody() {
  if (command_.session && !namespaces().empty()) {
    Error error = Join(NamespacesEntered(namespaces(), command_.body, command_.identities));
    if (!error.ok()) return Reply::Failure(std::move(error));
  }
  return ExecuteBody();
}

Reply Execution::ExecuteBody() {
  Reply reply = std::visit([this](const auto& body) { return Execute(body); }, command_.body);
  if (has_deleted_ephemeral_) DeletePlacesWithStandIns();
  return reply;
}

// --- Commands about the ensemble --------------------------------------------------------------

Reply Execution::Execute(const model::Noop&) { return {}; }

Reply Execution::Execute(const model::Refuse& refuse) {
  const char* detail = "the leader has too many writes in progress: try again later";
  if (refuse.reason == Reason::kNoSpace) {
    detail = "the leader's disk is full: writes resume once there is room";
  } else if (refuse.reason == Reason::kTooLarge) {
    detail = "the request is too large for the leader: split it";
  }
  return Reply::Failure({.reason = refuse.reason, .detail = detail});
}

// Only the first Bootstrap takes effect; a second leader may have proposed another. An ensemble
// that begins with a backup has a root already.
//
// The superuser's Bootstrap makes a closed root. A later SetAcl could not do that job, because the
// ensemble would be open until then, and for good if the leader failed in between.
Reply Execution::Execute(const model::Bootstrap& bootstrap) {
  if (state_->cluster() || !bootstrap.cluster) return {};
  state_->PutCluster(bootstrap.cluster);
  if (state_->tree().Find("/") != nullptr) return {};
  codec::NodeRecord root;
  root.create_revision = root.modify_revision = revision_;
  root.ctime = root.mtime = state_->time();
  root.data = std::string_view();
  state_->PutNode("/", root);
  if (!state_->Supports(model::kLargeNodesVersion) ||
      command_.identities != model::Identities{acl::kSuper}) {
    return {};
  }
  const model::Acl closed = {{model::kRead, acl::kAnyone}};
  model::Transaction close;
  close.then_operations.emplace_back(
      model::SetAcl{.path = "/", .acl = closed, .expected_acl_version = {}});
  // The first ZooKeeper client would otherwise create these two with open ACLs.
  for (const char* path : {model::kZooKeeperPath, model::kQuotaPath}) {
    close.then_operations.emplace_back(model::Create{.path = path, .data = "", .acl = closed});
  }
  Execute(close);
  return {};
}

Reply Execution::Execute(const model::SetMachineVersion& set) {
  if (set.version <= state_->version()) return {};
  const bool had_stand_ins = state_->Supports(model::kStandInsVersion);
  state_->PutVersion(set.version);
  if (!had_stand_ins && state_->Supports(model::kStandInsVersion)) ReplaceLegacyStandIns();
  return {};
}

Reply Execution::Execute(const model::SetClockOffset& set) {
  if (state_->Supports(model::SetClockOffset::kMachineVersion)) {
    state_->PutClockOffset({revision_, set.offset_ms});
  }
  return {};
}

Reply Execution::Execute(const model::SetLeaseGrace& set) {
  if (state_->Supports(model::kLeaseGraceVersion)) state_->PutLeaseGrace(set.grace_ms);
  return {};
}

Reply Execution::Execute(const model::FinalizeMove& finalize) {
  std::optional<model::Move> move = state_->move();
  if (!move) return {};
  move->reversible = false;
  if (finalize.enforce_quotas) move->quotas = model::Move::Quotas::kAll;
  state_->PutMove(*move);
  return {};
}

// Also updates the node that shows the members, as if its data had been set, so that watches of
// ZooKeeper clients fire.
void Execution::ApplyMembership(const model::Membership& membership) {
  state_->PutMembership(membership);
  const tree::Node* config = state_->tree().Find(model::kConfigPath);
  if (config == nullptr) return;
  codec::NodeRecord record = config->record();
  record.modify_revision = revision_;
  record.mtime = state_->time();
  ++record.version;
  RecordChange(model::ChangeKind::kDataChanged, model::kConfigPath,
               state_->PutNode(model::kConfigPath, record));
}

Reply Execution::Execute(const model::Reap& reap) {
  const int64_t now = state_->stamp().ms;
  for (const model::Reap::Node& due : reap.nodes) {
    if (!CheckPath(*state_, due.path).ok()) continue;
    const tree::Node* node = state_->tree().Find(due.path);
    if (node == nullptr) continue;
    const codec::NodeRecord record = node->record();
    const tree::Directory* directory = node->directory();
    if (directory != nullptr && !directory->children().empty()) continue;
    if (record.create_revision != due.create_revision || record.mtime != due.mtime) continue;
    const bool used_container = record.kind == model::NodeKind::kContainer &&
                                directory != nullptr && directory->record().creates > 0;
    const bool outlived = record.kind == model::NodeKind::kTtl &&
                          now - state_->clock().ModifyStampOf(record).ms > record.ttl_ms;
    if (used_container || outlived) DeleteNode(due.path);
  }
  return {};
}

// --- Sessions ---------------------------------------------------------------------------------

Reply Execution::Execute(const model::OpenSession& open) {
  if (!IsTimeout(open.timeout_ms) || open.token_hash.size() != kTokenHashBytes) {
    return Reply::Failure({.reason = Reason::kInvalidArgument,
                           .detail = "a session needs a timeout within the limits and a token"});
  }
  if (Error error = CheckClient(open); !error.ok()) return Reply::Failure(std::move(error));
  if (state_->sessions().size() >= model::kSessionsMax) {
    return Reply::Failure(
        model::ErrorOf(model::Cause::kTooManySessions, {}, absl::StrCat(model::kSessionsMax)));
  }
  const model::SessionId id(revision_.value());
  if (state_->FindSession(id) != nullptr) {
    return Reply::Failure({.reason = Reason::kOverloaded,
                           .detail = "a session from ZooKeeper has the next id: try again"});
  }
  // The connection that opened the session is attached until another one attaches.
  const model::Attachment attachment(revision_.value());
  const bool derived =
      state_->move() && state_->move()->reversible && open.protocol == model::Protocol::kZooKeeper;
  state_->PutSession(
      id, {.timeout_ms = open.timeout_ms,
           .token_hash = derived ? acl::Sha256(acl::SessionPassword(id.value())) : open.token_hash,
           .attachment = attachment});
  RecordNewClient(id, open);
  Reply reply;
  reply.result = model::SessionResult{.session = id,
                                      .attachment = attachment,
                                      .timeout_ms = open.timeout_ms,
                                      .derived_token = derived};
  return reply;
}

Reply Execution::Execute(const model::AttachSession& attach) { return Attach(attach.session, {}); }

Reply Execution::Execute(const model::ReattachSession& reattach) {
  if (!IsTimeout(reattach.timeout_ms)) {
    return Reply::Failure(
        {.reason = Reason::kInvalidArgument, .detail = "the timeout is not within the limits"});
  }
  return Attach(reattach.session, reattach.timeout_ms);
}

Reply Execution::Attach(model::SessionId id, std::optional<int64_t> timeout_ms) {
  const session::Session* session = state_->FindSession(id);
  if (session == nullptr) {
    return Reply::Failure(
        {.reason = Reason::kSessionExpired, .detail = "the session is closed or has expired"});
  }
  codec::SessionRecord record = session->record;
  record.attachment = model::Attachment(revision_.value());
  if (timeout_ms) record.timeout_ms = *timeout_ms;
  state_->PutSession(id, record);
  RecordConnection(id);
  Reply reply;
  reply.result = model::SessionResult{
      .session = id, .attachment = record.attachment, .timeout_ms = record.timeout_ms};
  return reply;
}

Reply Execution::Execute(const model::CloseSession& close) {
  if (state_->FindSession(close.session) == nullptr) {
    return Reply::Failure(
        {.reason = Reason::kSessionExpired, .detail = "the session is closed or has expired"});
  }
  EndSession(close.session);
  Reply reply;
  reply.result = model::SessionResult{.session = close.session};
  return reply;
}

Reply Execution::Execute(const model::ExpireSessions& expire) {
  for (const model::SessionId session : expire.sessions) {
    if (state_->FindSession(session) != nullptr) EndSession(session);
  }
  return {};
}

}  // namespace pando::machine
