#include "zookeeper/translate.h"

#include <limits>
#include <optional>
#include <string_view>
#include <utility>

#include "base/overloaded.h"
#include "model/zookeeper.h"

namespace pando::zookeeper {
namespace {

using jute::ErrorCode;
using jute::Opcode;
using model::NodeKind;

// -1 means any version. Others have only the lower 32 bits of the version, which the core takes
// into account (io::Request).
std::optional<int64_t> ExpectedVersion(int32_t version) {
  return version == -1 ? std::nullopt : std::optional<int64_t>(version);
}

// ZooKeeper's predefined nodes, which cannot be deleted.
bool IsFixed(std::string_view path) {
  return path == "/" || path == model::kZooKeeperPath || path == model::kQuotaPath ||
         path == model::kConfigPath;
}

// 1 to 5 stand for children, data, any, persistent and persistent recursive.
ErrorCode CheckWatchType(int32_t type) {
  return type >= 1 && type <= 5 ? ErrorCode::kOk : ErrorCode::kMarshallingError;
}

// Flags of a create. 0 to 3 combine ephemeral (1) and sequential (2).
constexpr int32_t kContainer = 4;
constexpr int32_t kTtl = 5;
constexpr int32_t kTtlSequential = 6;

// Converts a request to `*out`, or returns why it is invalid.
ErrorCode ToOperation(jute::Create&& in, model::Operation* out) {
  if (in.flags < 0 || in.flags > kTtlSequential) return ErrorCode::kBadArguments;
  if ((in.flags >= kTtl) != (in.type == Opcode::kCreateTtl)) return ErrorCode::kBadArguments;
  model::Create create;
  create.path = std::move(in.path);
  create.data = std::move(in.data);
  create.acl = std::move(in.acl);
  // The machine would take an empty ACL for the default one. This entry without an identity makes
  // it reject the ACL instead, in the right order among its other checks.
  if (create.acl.empty()) create.acl.emplace_back();
  if (in.flags == kContainer || in.type == Opcode::kCreateContainer) {
    create.kind = NodeKind::kContainer;
    create.sequential = in.flags == 2 || in.flags == 3;
  } else if (in.flags >= kTtl) {
    create.kind = NodeKind::kTtl;
    create.sequential = in.flags == kTtlSequential;
  } else {
    create.kind = (in.flags & 1) != 0 ? NodeKind::kEphemeral : NodeKind::kPersistent;
    create.sequential = (in.flags & 2) != 0;
  }
  create.sequence_is_int32 = create.sequential;
  create.ttl_ms = in.ttl_ms;
  create.if_not_exists = in.type == Opcode::kCreateIfNotExists;
  *out = std::move(create);
  return ErrorCode::kOk;
}

ErrorCode ToOperation(jute::Delete&& in, model::Operation* out) {
  if (IsFixed(in.path)) return ErrorCode::kBadArguments;
  *out = model::Delete{.path = std::move(in.path),
                       .expected_version = ExpectedVersion(in.version),
                       .if_possible = in.type == Opcode::kTryRemove};
  return ErrorCode::kOk;
}

ErrorCode ToOperation(jute::SetData&& in, model::Operation* out) {
  *out = model::Set{std::move(in.path), std::move(in.data), ExpectedVersion(in.version)};
  return ErrorCode::kOk;
}

ErrorCode ToOperation(jute::Check&& in, model::Operation* out) {
  model::Check check{std::move(in.path), ExpectedVersion(in.version)};
  if (in.stat) check.expected_stat = model::ZooKeeperFieldsOf(*in.stat);
  *out = std::move(check);
  return ErrorCode::kOk;
}

ErrorCode ToOperation(jute::CheckNotExists&& in, model::Operation* out) {
  *out = model::CheckAbsent{std::move(in.path), ExpectedVersion(in.version)};
  return ErrorCode::kOk;
}

ErrorCode ToOperation(jute::RemoveRecursive&& in, model::Operation* out) {
  if (IsFixed(in.path) || in.nodes_max == 0) return ErrorCode::kBadArguments;
  *out = model::Delete{.path = std::move(in.path), .recursive = true, .nodes_max = in.nodes_max};
  return ErrorCode::kOk;
}

model::CommandBody ToCommand(model::Operation operation) {
  return std::visit(
      base::Overloaded{
          [](model::Create& create) -> model::CommandBody { return std::move(create); },
          [](model::Set& set) -> model::CommandBody { return std::move(set); },
          [](model::Delete& del) -> model::CommandBody { return std::move(del); },
          [](model::SetAcl& set) -> model::CommandBody { return std::move(set); },
          [](auto& other) -> model::CommandBody {
            model::Transaction transaction;
            transaction.then_operations.emplace_back(std::move(other));
            return transaction;
          },
      },
      operation);
}

using ReadBody = std::variant<model::Get, model::ListNames>;

bool HasKnownFilter(const jute::Read& in) {
  return in.filter <= static_cast<uint8_t>(model::ListNames::Only::kEphemeral);
}

ReadBody ToRead(jute::Read&& in, size_t reply_bytes_max) {
  if (in.type == Opcode::kExists || in.type == Opcode::kGetData) {
    return model::Get{std::move(in.path), in.type == Opcode::kExists};
  }
  return model::ListNames{.path = std::move(in.path),
                          .only = static_cast<model::ListNames::Only>(in.filter),
                          .with_stat = in.with_stat,
                          .with_data = in.with_data,
                          .data_bytes_max = reply_bytes_max};
}

model::QueryBody ToQuery(jute::Read&& in, size_t reply_bytes_max) {
  return std::visit(
      [](auto&& read) -> model::QueryBody { return std::forward<decltype(read)>(read); },
      ToRead(std::move(in), reply_bytes_max));
}

// Translates each type of request.
class Translator {
 public:
  Translator(PendingRequest* pending, const Sender& sender, std::vector<CoreRequest>* core_requests)
      : pending_(pending), sender_(sender), core_requests_(core_requests) {}

  void operator()(jute::Create& in) {
    pending_->type = in.type;
    AddOperation(std::move(in));
  }
  void operator()(jute::Delete& in) {
    pending_->type = in.type;
    AddOperation(std::move(in));
  }
  void operator()(jute::SetData& in) {
    pending_->type = Opcode::kSetData;
    AddOperation(std::move(in));
  }
  void operator()(jute::CheckNotExists& in) {
    pending_->type = Opcode::kCheckNotExists;
    AddOperation(std::move(in));
  }
  void operator()(jute::RemoveRecursive& in) {
    pending_->type = Opcode::kRemoveRecursive;
    AddOperation(std::move(in));
  }
  void operator()(jute::Check& in) {
    pending_->type = in.type();
    if (in.stat) return AddOperation(std::move(in));
    pending_->refused = ErrorCode::kUnimplemented;  // ZooKeeper supports it only inside a multi
    pending_->ends_connection = true;
  }
  void operator()(jute::SetAcl& in) {
    pending_->type = Opcode::kSetAcl;
    AddRequest(model::CommandBody(
        model::SetAcl{std::move(in.path), std::move(in.acl), ExpectedVersion(in.version)}));
  }
  void operator()(jute::Read& in) {
    pending_->type = in.type;
    pending_->watch = in.watch;
    if (in.watch) pending_->path = in.path;
    if (!HasKnownFilter(in)) {
      pending_->refused = ErrorCode::kBadArguments;
      return;
    }
    AddRequest(ToQuery(std::move(in), sender_.reply_bytes_max));
  }
  void operator()(jute::GetAcl& in) {
    pending_->type = Opcode::kGetAcl;
    AddRequest(model::GetAcl{std::move(in.path)});
  }
  void operator()(jute::Sync& in) {
    pending_->type = Opcode::kSync;
    pending_->path = std::move(in.path);
    AddRequest(model::GetRevision{}, true);
  }
  void operator()(jute::Ping&) { pending_->type = Opcode::kPing; }
  void operator()(jute::CloseSession&) {
    pending_->type = Opcode::kCloseSession;
    pending_->ends_connection = true;
    AddRequest(model::CommandBody(model::CloseSession{sender_.session}));
  }
  void operator()(jute::Multi& in);
  void operator()(jute::MultiRead& in);
  void operator()(jute::Reconfig&) { pending_->type = Opcode::kReconfig; }  // reconfiguration.h
  void operator()(jute::CheckWatches& in) {
    pending_->type = Opcode::kCheckWatches;
    pending_->path = std::move(in.path);
    pending_->number = in.type;
    pending_->refused = CheckWatchType(in.type);
  }
  void operator()(jute::RemoveWatches& in) {
    pending_->type = Opcode::kRemoveWatches;
    pending_->path = std::move(in.path);
    pending_->number = in.type;
    pending_->refused = CheckWatchType(in.type);
  }
  void operator()(jute::AddWatch& in) {
    pending_->type = Opcode::kAddWatch;
    pending_->path = std::move(in.path);
    pending_->number = in.mode;
  }
  void operator()(jute::SetWatches& in);
  void operator()(jute::GetEphemerals& in) {
    pending_->type = Opcode::kGetEphemerals;
    AddRequest(model::ListEphemerals{sender_.session, std::move(in.prefix)});
  }
  void operator()(jute::GetAllChildrenNumber& in) {
    pending_->type = Opcode::kGetAllChildrenNumber;
    AddRequest(model::CountDescendants{std::move(in.path)});
  }
  void operator()(jute::WhoAmI&) { pending_->type = Opcode::kWhoAmI; }
  // The connection answers these two itself, out of order.
  void operator()(jute::Auth&) { pending_->type = Opcode::kAuth; }
  void operator()(jute::Sasl&) { pending_->type = Opcode::kSasl; }

 private:
  void AddRequest(model::CommandBody body) {
    core_requests_->push_back({std::move(body)});
    ++pending_->answers;
  }
  void AddRequest(model::QueryBody body, bool linearizable = false) {
    core_requests_->push_back({std::move(body), linearizable});
    ++pending_->answers;
  }
  template <class Request>
  void AddOperation(Request&& request) {
    model::Operation operation;
    pending_->refused = ToOperation(std::forward<Request>(request), &operation);
    if (pending_->refused == ErrorCode::kOk) AddRequest(ToCommand(std::move(operation)));
  }

  PendingRequest* const pending_;
  const Sender& sender_;
  std::vector<CoreRequest>* const core_requests_;
};

// In a multi, the flags determine the kind of node, whatever the opcode.
void SetOpcodeFromFlags(jute::Create* create) {
  if (create->type == Opcode::kCreateIfNotExists) return;  // it has no such flags
  if (create->flags == kContainer) {
    create->type = Opcode::kCreateContainer;
  } else if (create->flags >= 0 && create->flags < kContainer &&
             create->type == Opcode::kCreateTtl) {
    create->type = Opcode::kCreate;
  }
  if (create->type != Opcode::kCreateTtl) create->ttl_ms = 0;
}

// A part that is refused here is replaced by an operation that always fails, so that the parts
// before it are still tried and reported.
void Translator::operator()(jute::Multi& in) {
  pending_->type = Opcode::kMulti;
  pending_->parts = std::make_unique<PendingRequest::Parts>();
  PendingRequest::Parts& parts = *pending_->parts;
  model::Transaction transaction;
  parts.types.reserve(in.parts.size());
  transaction.then_operations.reserve(in.parts.size());
  for (jute::Multi::Part& part : in.parts) {
    if (auto* create = std::get_if<jute::Create>(&part)) SetOpcodeFromFlags(create);
    parts.types.push_back(std::visit(
        base::Overloaded{[](const jute::Create& create) { return create.type; },
                         [](const jute::Delete& del) { return del.type; },
                         [](const jute::SetData&) { return Opcode::kSetData; },
                         [](const jute::Check& check) { return check.type(); },
                         [](const jute::CheckNotExists&) { return Opcode::kCheckNotExists; },
                         [](const jute::RemoveRecursive&) { return Opcode::kRemoveRecursive; }},
        part));
    if (parts.refused != ErrorCode::kOk) continue;
    model::Operation operation;
    parts.refused =
        std::visit([&](auto& one) { return ToOperation(std::move(one), &operation); }, part);
    if (parts.refused != ErrorCode::kOk) {
      parts.refused_at = static_cast<uint32_t>(transaction.then_operations.size());
      operation = model::Check{};  // fails, because its path is empty
    }
    transaction.then_operations.push_back(std::move(operation));
  }
  AddRequest(model::CommandBody(std::move(transaction)));
}

// This is one query. ClickHouse relies on all parts showing the same state, and a reply that had
// memory for some parts could wait for ever for that of the others.
void Translator::operator()(jute::MultiRead& in) {
  pending_->type = Opcode::kMultiRead;
  pending_->parts = std::make_unique<PendingRequest::Parts>();
  PendingRequest::Parts& parts = *pending_->parts;
  parts.of_keeper = sender_.speaks_keeper;
  model::ReadMany many{.bytes_max = sender_.reply_bytes_max};
  for (jute::Read& read : in.parts) {
    if (!HasKnownFilter(read)) {
      pending_->refused = ErrorCode::kBadArguments;
      return;
    }
    parts.types.push_back(read.type);
    parts.watched.push_back(read.watch && parts.of_keeper ? std::optional(read.path)
                                                          : std::nullopt);
    many.reads.push_back(ToRead(std::move(read), sender_.reply_bytes_max));
  }
  AddRequest(std::move(many));
}

void Translator::operator()(jute::SetWatches& in) {
  pending_->type = Opcode::kSetWatches;
  pending_->parts = std::make_unique<PendingRequest::Parts>();
  model::GetStats probe;
  for (const std::vector<std::string>* paths : {&in.data, &in.exist, &in.child}) {
    probe.paths.insert(probe.paths.end(), paths->begin(), paths->end());
  }
  pending_->parts->watches = std::move(in);
  AddRequest(std::move(probe));
}

}  // namespace

PendingRequest Translate(jute::Request request, const Sender& sender,
                         std::vector<CoreRequest>* core_requests) {
  PendingRequest pending;
  std::visit(Translator(&pending, sender, core_requests), request);
  return pending;
}

}  // namespace pando::zookeeper
