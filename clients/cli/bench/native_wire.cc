#include "bench/native_wire.h"

#include <algorithm>
#include <optional>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "base/check.h"
#include "base/status.h"
#include "base/wire.h"
#include "model/acl.h"
#include "pando/v1/lock.pb.h"
#include "pando/v1/session.pb.h"

namespace pando::load {
namespace {

// The maximum that servers grant, because a load sends no heartbeats.
constexpr int64_t kSessionTimeoutMs = 600'000;
// Small enough that a server can start on the first operations while the others arrive.
constexpr int kOperationsPerMessageMax = 256;

rpc::Metadata MetadataOf(const std::vector<std::string>& credentials) {
  rpc::Metadata metadata;
  for (const std::string& credential : credentials) {
    // A header that is not binary has only ASCII, and HTTP/2 forbids a blank at its end.
    const bool plain = std::all_of(credential.begin(), credential.end(), [](char c) {
      return absl::ascii_isgraph(static_cast<unsigned char>(c));
    });
    metadata.emplace_back(plain ? "pando-auth" : "pando-auth-bin",
                          plain ? credential : absl::Base64Escape(credential));
  }
  return metadata;
}

// Calls `take(field, number, bytes)` for each field of a protobuf message. Returns false if the
// message is malformed, or has a field of a fixed size.
bool ForEachField(std::string_view message, const auto& take) {
  constexpr uint64_t kVarint = 0;
  constexpr uint64_t kHasLength = 2;
  for (base::Reader reader(message); !reader.at_end();) {
    const uint64_t tag = reader.Varint();
    const uint64_t type = tag & 7;
    const uint64_t number = reader.Varint();
    const std::string_view bytes = reader.Raw(type == kHasLength ? number : 0);
    if (!reader.ok() || (type != kVarint && type != kHasLength)) return false;
    take(static_cast<int>(tag >> 3), number, bytes);
  }
  return true;
}

void FillCreate(const Operation& in, const std::string& path, v1::CreateRequest* request) {
  request->set_path(path);
  request->set_data(in.data.data(), in.data.size());
  request->clear_acl();  // the message may be reused
  if (!in.creator_acl) return;
  v1::AclEntry* const entry = request->add_acl();
  entry->set_permissions(model::kAllPermissions);
  entry->mutable_identity()->set_scheme("auth");
}

void FillSet(const Operation& in, const std::string& path, v1::SetRequest* request) {
  request->set_path(path);
  request->set_data(in.data.data(), in.data.size());
}

void FillPart(const Operation& in, size_t index, v1::TransactOperation* out) {
  const std::string& path = in.paths[index];
  switch (in.actions[index]) {
    case Operation::Action::kSet:
      return FillSet(in, path, out->mutable_set());
    case Operation::Action::kCreateSequential:
      out->mutable_create()->set_sequential(true);
      [[fallthrough]];
    case Operation::Action::kCreate:
      return FillCreate(in, path, out->mutable_create());
    case Operation::Action::kCheck:
      out->mutable_check()->set_expected_version(0);
      return out->mutable_check()->set_path(path);
    case Operation::Action::kDelete:
      return out->mutable_delete_()->set_path(path);
  }
}

void Fill(const Operation& in, v1::PipelineOperation* out) {
  switch (in.kind) {
    case Operation::Kind::kCreate:
      return FillCreate(in, in.path(), out->mutable_create());
    case Operation::Kind::kSet:
      return FillSet(in, in.path(), out->mutable_set());
    case Operation::Kind::kGet:
      out->mutable_get()->set_path(in.path());
      return;
    case Operation::Kind::kList:
      out->mutable_list()->set_path(in.path());
      return;
    case Operation::Kind::kMulti:
      out->mutable_transact()->clear_then_operations();
      for (size_t i = 0; i < in.paths.size(); ++i) {
        FillPart(in, i, out->mutable_transact()->add_then_operations());
      }
      return;
    default:
      CHECK(false);
  }
}

Outcome OutcomeOf(absl::StatusCode code) {
  if (code == absl::StatusCode::kOk) return Outcome::kDone;
  if (code == absl::StatusCode::kPermissionDenied || code == absl::StatusCode::kUnauthenticated) {
    return Outcome::kDenied;
  }
  return code == absl::StatusCode::kAlreadyExists ? Outcome::kExists : Outcome::kFailed;
}

std::string Text(const absl::Status& status) { return status.ok() ? "" : status.ToString(); }

}  // namespace

NativeWire::NativeWire(Listener* listener, const Options& options)
    : Wire(listener),
      options_(options),
      credentials_(MetadataOf(options.credentials)),
      channel_(this, {.scheme = options.tls ? "https" : "http"}),
      watches_(listener, &channel_, &credentials_, Stage{Step::kWatchMany, Tag{}}.cookie()),
      own_{options.resumed.id, options.resumed.secret, ""} {
  if (options_.linearizable) {
    pending_.mutable_header()->set_consistency(v1::CONSISTENCY_LINEARIZABLE);
  }
}

void NativeWire::Open() {
  if (options_.pipeline) {
    pipeline_ = channel_.StartStream("/pando.v1.TreeService/Pipeline",
                                     Stage{Step::kPipeline, Tag{}}.cookie(), credentials_);
  }
  if (own_.id != 0) {
    v1::AttachRequest request;
    request.mutable_header()->set_session_id(own_.id);
    Call("/pando.v1.SessionService/Attach", request, {Step::kAttach, Tag{}}, &own_);
  } else if (options_.needs_session) {
    OpenSession({Step::kGreet, Tag{}});
  } else {
    listener().OnReady();
  }
}

void NativeWire::Write(std::string* out) {
  if (pending_count_ > 0) {
    while (pending_.operations_size() > pending_count_) {
      pending_.mutable_operations()->RemoveLast();
    }
    CHECK(pending_.SerializeToString(&bytes_));
    channel_.Send(pipeline_, bytes_);
    pending_count_ = 0;
  }
  if (failure_.ok()) watches_.Flush();
  channel_.Write(out);
}

absl::Status NativeWire::Read(std::string_view bytes) {
  PANDO_RETURN_IF_ERROR(channel_.Read(bytes));
  return failure_;
}

void NativeWire::Ask(const Operation& operation, Tag tag) {
  switch (operation.kind) {
    case Operation::Kind::kCreate:
    case Operation::Kind::kSet:
    case Operation::Kind::kGet:
    case Operation::Kind::kList:
    case Operation::Kind::kMulti:
      return options_.pipeline ? SendOnPipeline(operation, tag) : SendUnary(operation, tag);
    case Operation::Kind::kSession:
      SessionOf(tag).path = operation.path();
      OpenSession({Step::kOpen, tag});
      return;
    case Operation::Kind::kLock: {
      v1::LockRequest request;
      request.set_name(operation.path());
      request.mutable_header()->set_session_id(own_.id);
      Call("/pando.v1.LockService/Lock", request, {Step::kLock, tag}, &own_);
      return;
    }
    case Operation::Kind::kUnlock: {
      v1::UnlockRequest request;
      request.set_ownership_path(held_);
      request.mutable_header()->set_session_id(own_.id);
      Call("/pando.v1.LockService/Unlock", request, {Step::kOperation, tag}, &own_);
      return;
    }
    case Operation::Kind::kSync:
      return Call("/pando.v1.TreeService/Sync", v1::SyncRequest(), {Step::kOperation, tag});
    case Operation::Kind::kWatch: {
      if (!options_.stream_per_watch) return watches_.Add(operation.path(), tag);
      v1::WatchRequest request;
      request.set_batch_revisions(true);
      v1::WatchTarget* const target = request.add_targets();
      target->set_path(operation.path());
      target->set_kind(v1::WATCH_KIND_NODE);
      Call("/pando.v1.TreeService/Watch", request, {Step::kWatch, tag});
      return;
    }
    case Operation::Kind::kOneShotWatch:
      return listener().OnAnswer(tag, Outcome::kFailed, "not supported by this protocol");
    case Operation::Kind::kCloseSession:
      if (own_.id == 0) {
        listener().OnAnswer(tag, Outcome::kDone, "");
      } else {
        CloseSession(own_, {Step::kOperation, tag});
      }
      return;
  }
}

void NativeWire::SendOnPipeline(const Operation& operation, Tag tag) {
  if (pending_count_ == kOperationsPerMessageMax) {
    CHECK(pending_.SerializeToString(&bytes_));
    channel_.Send(pipeline_, bytes_);
    pending_count_ = 0;
  }
  const bool used = pending_count_ < pending_.operations_size();
  v1::PipelineOperation* const next =
      used ? pending_.mutable_operations(pending_count_) : pending_.add_operations();
  ++pending_count_;
  next->set_request_id(static_cast<int64_t>(tag));
  Fill(operation, next);
}

void NativeWire::SendUnary(const Operation& operation, Tag tag) {
  Fill(operation, &unary_);
  const Stage stage{Step::kOperation, tag};
  const auto read = [&](auto* request) {
    if (options_.linearizable) {
      request->mutable_header()->set_consistency(v1::CONSISTENCY_LINEARIZABLE);
    }
    return request;
  };
  switch (operation.kind) {
    case Operation::Kind::kCreate:
      return Call("/pando.v1.TreeService/Create", unary_.create(), stage);
    case Operation::Kind::kSet:
      return Call("/pando.v1.TreeService/Set", unary_.set(), stage);
    case Operation::Kind::kGet:
      return Call("/pando.v1.TreeService/Get", *read(unary_.mutable_get()), stage);
    case Operation::Kind::kList:
      return Call("/pando.v1.TreeService/List", *read(unary_.mutable_list()), stage);
    default:
      return Call("/pando.v1.TreeService/Transact", unary_.transact(), stage);
  }
}

void NativeWire::Call(std::string_view method, const google::protobuf::MessageLite& request,
                      Stage stage, const Session* session) {
  CHECK(request.SerializeToString(&bytes_));
  if (session == nullptr) return channel_.Start(method, bytes_, stage.cookie(), credentials_);
  rpc::Metadata metadata = credentials_;
  metadata.emplace_back("pando-session-token-bin", absl::Base64Escape(session->token));
  channel_.Start(method, bytes_, stage.cookie(), metadata);
}

void NativeWire::OpenSession(Stage stage) {
  v1::OpenRequest request;
  request.set_timeout_ms(kSessionTimeoutMs);
  Call("/pando.v1.SessionService/Open", request, stage);
}

void NativeWire::MakeEphemeral(Tag tag) {
  const Session& session = SessionOf(tag);
  v1::CreateRequest request;
  request.mutable_header()->set_session_id(session.id);
  request.set_path(session.path);
  request.set_kind(v1::NODE_KIND_EPHEMERAL);
  Call("/pando.v1.TreeService/Create", request, {Step::kEphemeral, tag}, &session);
}

void NativeWire::CloseSession(const Session& session, Stage stage) {
  v1::CloseRequest request;
  request.mutable_header()->set_session_id(session.id);
  Call("/pando.v1.SessionService/Close", request, stage, &session);
}

NativeWire::Session& NativeWire::SessionOf(Tag tag) {
  const auto index = static_cast<size_t>(tag);
  if (sessions_.size() <= index) sessions_.resize(index + 1);
  return sessions_[index];
}

void NativeWire::OnMessage(uint64_t cookie, std::string_view message) {
  const Stage stage = Stage::Of(cookie);
  const auto parse = [&](google::protobuf::MessageLite* response) {
    // A message that cannot be parsed is noticed by its missing fields.
    (void)response->ParseFromArray(message.data(), static_cast<int>(message.size()));
  };
  switch (stage.step) {
    case Step::kPipeline:
      return OnResults(message);
    case Step::kWatchMany:
      return failure_.Update(watches_.OnMessage(message));
    case Step::kGreet:
    case Step::kOpen: {
      v1::OpenResponse response;
      parse(&response);
      Session& session = stage.step == Step::kGreet ? own_ : SessionOf(stage.tag);
      session.id = response.session_id();
      session.token = response.token();
      return;
    }
    case Step::kLock: {
      v1::LockResponse response;
      parse(&response);
      held_ = response.ownership_path();
      return;
    }
    case Step::kWatch: {
      v1::WatchResponse response;
      parse(&response);
      if (response.events_size() > 0) {
        listener().OnEvents(stage.tag, static_cast<size_t>(response.events_size()));
      } else if (watched_.insert(stage.tag).second) {
        listener().OnAnswer(stage.tag, Outcome::kDone, "");
      }
      return;
    }
    case Step::kAttach:
    case Step::kOperation:
    case Step::kEphemeral:
    case Step::kClose:
      return;  // the load does not need the response; the status follows
  }
}

void NativeWire::OnEnd(uint64_t cookie, const absl::Status& status) {
  const Stage stage = Stage::Of(cookie);
  switch (stage.step) {
    case Step::kPipeline:
      failure_ = status.ok() ? absl::UnavailableError("the server ended the Pipeline") : status;
      return;
    case Step::kGreet:
    case Step::kAttach:
      if (status.ok()) {
        listener().OnReady();
      } else {
        failure_ = status;
      }
      return;
    case Step::kOpen:
      if (status.ok()) return MakeEphemeral(stage.tag);
      break;
    case Step::kEphemeral:
      if (status.ok()) return CloseSession(SessionOf(stage.tag), {Step::kClose, stage.tag});
      break;
    case Step::kWatch:
    case Step::kWatchMany:
      failure_ = status.ok() ? absl::UnavailableError("the server ended a watch") : status;
      return;
    case Step::kOperation:
    case Step::kClose:
    case Step::kLock:
      break;
  }
  listener().OnAnswer(stage.tag, OutcomeOf(status.code()), Text(status));
}

// As with the other protocols, the load reads whether an operation succeeded, and not its result.
void NativeWire::OnResults(std::string_view message) {
  bool valid = true;
  const auto take_result = [&](int outer, uint64_t, std::string_view result) {
    if (outer != v1::PipelineResponse::kResultsFieldNumber) return;
    Tag tag{0};
    std::optional<v1::OperationError> error;
    valid &= ForEachField(result, [&](int field, uint64_t number, std::string_view bytes) {
      if (field == v1::PipelineResult::kRequestIdFieldNumber) {
        tag = Tag{static_cast<uint32_t>(number)};
      } else if (field == v1::PipelineResult::kErrorFieldNumber) {
        valid &= error.emplace().ParseFromArray(bytes.data(), static_cast<int>(bytes.size()));
      }
    });
    if (!valid) return;
    if (!error) return listener().OnAnswer(tag, Outcome::kDone, "");
    listener().OnAnswer(tag, OutcomeOf(static_cast<absl::StatusCode>(error->code())),
                        error->message());
  };
  if (!ForEachField(message, take_result) || !valid) {
    failure_ = absl::DataLossError("the server sent a malformed response on a Pipeline");
  }
}

}  // namespace pando::load
