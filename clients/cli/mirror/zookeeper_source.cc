#include "cli/mirror/zookeeper_source.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/status.h"
#include "jute/decode_reply.h"

namespace pando::cli {
namespace {

constexpr int32_t kPersistentRecursive = 1;

absl::Status ReadFailure(const std::string& path, jute::ErrorCode error) {
  return absl::FailedPreconditionError(
      absl::StrCat("ZooKeeper failed to read ", path, ": ", ErrorText(error)));
}

subtree::Node NodeOfZooKeeper(const model::Stat& stat) {
  const Counters counters = CountersOfZooKeeper(stat);
  return {.kind = stat.ephemeral_owner.value() != 0 ? std::optional(model::NodeKind::kEphemeral)
                                                    : std::nullopt,
          .version = counters.version,
          .acl_version = counters.acl_version,
          .next_sequence = counters.next_sequence,
          .ctime_ms = stat.ctime.ms,
          .mtime_ms = stat.mtime.ms,
          .create_revision = static_cast<int64_t>(stat.create_revision.value()),
          .modify_revision = static_cast<int64_t>(stat.modify_revision.value()),
          .children_revision = static_cast<int64_t>(stat.children_revision.value()),
          .children_count = stat.children_count};
}

}  // namespace

absl::Status AddToAnswer(jute::Opcode type, const ZooKeeperClient::Reply& reply, Answer* answer) {
  jute::Record record;
  if (!jute::DecodeRecord(type, reply.record, &record))
    return absl::InternalError("ZooKeeper sent a reply that cannot be read");
  if (auto* data = std::get_if<jute::DataRecord>(&record)) {
    answer->node = NodeOfZooKeeper(data->stat);
    answer->node.data = std::move(data->data);
  } else if (auto* acl = std::get_if<jute::AclRecord>(&record)) {
    answer->node.acl = std::move(acl->acl);
    answer->node.acl_version = CountersOfZooKeeper(acl->stat).acl_version;
  } else if (const auto* stat = std::get_if<jute::StatRecord>(&record)) {
    answer->node = NodeOfZooKeeper(stat->stat);
  } else if (auto* names = std::get_if<jute::NamesRecord>(&record)) {
    answer->node = NodeOfZooKeeper(*names->stat);
    answer->names = std::move(names->names);
  }
  return absl::OkStatus();
}

ZooKeeperSource::ZooKeeperSource(ZooKeeperClient* client, Options options)
    : client_(*client), options_(std::move(options)), counted_(Clock::now()) {}

absl::StatusOr<bool> ZooKeeperSource::Exchange(Mirror* mirror) {
  absl::StatusOr<bool> any =
      client_.Dispatch({.on_open = [&](bool again) { Watch(again, mirror); },
                        .on_loss =
                            [&](const std::string& reason) {
                              mirror->Lost();
                              options_.on_connection(reason);
                              return absl::OkStatus();
                            },
                        .on_change = [mirror](const std::string& path) { mirror->Changed(path); }});
  while (any.ok() && MayAsk()) {
    const std::optional<Question> question = mirror->NextQuestion();
    if (!question) break;
    Ask(*question, mirror);
    allowance_ -= 1;
    any = true;
  }
  return any;
}

bool ZooKeeperSource::MayAsk() {
  if (options_.rate == 0) return true;
  const Clock::time_point now = Clock::now();
  const double rate = static_cast<double>(options_.rate);
  allowance_ += rate * std::chrono::duration<double>(now - counted_).count();
  // At most the allowance of a tenth of a second is saved up.
  allowance_ = std::min(allowance_, std::max(rate / 10, 1.0));
  counted_ = now;
  return allowance_ >= 1;
}

void ZooKeeperSource::Watch(bool again, Mirror* mirror) {
  client_.Ask(jute::AddWatch{options_.top, kPersistentRecursive},
              [this, again, mirror](const ZooKeeperClient::Reply& reply) {
                if (reply.error == jute::ErrorCode::kUnimplemented) {
                  return absl::FailedPreconditionError(absl::StrCat(
                      client_.options().servers.front(),
                      " does not support recursive watches; ZooKeeper 3.6 or newer is required"));
                }
                if (reply.error != jute::ErrorCode::kOk)
                  return ReadFailure(options_.top, reply.error);
                if (again) options_.on_connection("");
                mirror->Connected();
                return absl::OkStatus();
              });
}

void ZooKeeperSource::Ask(const Question& question, Mirror* mirror) {
  const auto send = [&](const jute::Request& request) {
    client_.Ask(request, [this, type = jute::TypeOf(request), question,
                          mirror](const ZooKeeperClient::Reply& reply) {
      return TakeReply(type, question, reply, mirror);
    });
  };
  switch (question.kind) {
    case Question::Kind::kStat:
    case Question::Kind::kCounter:
      return send(jute::Read{jute::Opcode::kExists, question.path});
    case Question::Kind::kNode:
      send(jute::Read{jute::Opcode::kGetData, question.path});
      return send(jute::GetAcl{question.path});
    case Question::Kind::kChildren:
      return send(jute::Read{jute::Opcode::kGetChildren2, question.path});
    case Question::Kind::kSync:
      return send(jute::Sync{question.path});
  }
}

absl::Status ZooKeeperSource::TakeReply(jute::Opcode type, const Question& question,
                                        const ZooKeeperClient::Reply& reply, Mirror* mirror) {
  Answer answer;
  if (reply.error == jute::ErrorCode::kNoNode) {
    answer.outcome = Answer::Outcome::kNoNode;
  } else if (reply.error == jute::ErrorCode::kNoAuth) {
    answer.outcome = Answer::Outcome::kDenied;
  } else if (reply.error != jute::ErrorCode::kOk) {
    return ReadFailure(question.path, reply.error);
  } else {
    if (type == jute::Opcode::kGetAcl) answer = std::move(node_);
    PANDO_RETURN_IF_ERROR(AddToAnswer(type, reply, &answer));
  }
  if (type == jute::Opcode::kGetData) {
    node_ = std::move(answer);
  } else {
    mirror->Answered(question, std::move(answer));
  }
  return absl::OkStatus();
}

std::string ErrorText(jute::ErrorCode error) {
  const auto code = static_cast<int32_t>(error);
  const auto say = [code](const char* words) { return absl::StrCat(words, " (", code, ")"); };
  switch (error) {
    case jute::ErrorCode::kNoNode:
      return say("there is no such node, or no parent");
    case jute::ErrorCode::kNoAuth:
      return say("the ACL does not let this client do that");
    case jute::ErrorCode::kBadVersion:
    case jute::ErrorCode::kNodeExists:
      return say("another client writes to it");
    case jute::ErrorCode::kNotEmpty:
      return say("it has children");
    case jute::ErrorCode::kInvalidAcl:
      return say("ZooKeeper rejects its ACL");
    case jute::ErrorCode::kBadArguments:
      return say("ZooKeeper rejects its path");
    case jute::ErrorCode::kNoChildrenForEphemerals:
      return say("its parent is ephemeral");
    case jute::ErrorCode::kQuotaExceeded:
      return say("a quota is exceeded");
    case jute::ErrorCode::kThrottled:
      return say("the server is overloaded");
    case jute::ErrorCode::kNotReadOnly:
      return say("the server is cut off from the others");
    default:
      return absl::StrCat("error ", code);
  }
}

}  // namespace pando::cli
