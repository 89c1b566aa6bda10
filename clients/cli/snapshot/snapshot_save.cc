#include "cli/snapshot/snapshot_save.h"

#include <chrono>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "acl/scheme.h"
#include "base/hash.h"
#include "base/status.h"
#include "cli/output/acl_text.h"
#include "cli/snapshot/snapshot_output.h"

namespace pando::cli {
namespace {

constexpr std::chrono::milliseconds kRecordingTimeMax{3'000};

// One attempt: checks the parts of one stream.
class Incoming {
 public:
  explicit Incoming(const std::string& from) : check_(from) {}

  absl::Status Take(const v1::SnapshotResponse& part) {
    if (part.offset() != static_cast<int64_t>(bytes_)) {
      return absl::DataLossError("a part of the backup did not arrive: run the command again");
    }
    bytes_ += part.chunk().size();
    hasher_.Add(part.chunk());
    if (part.size_bytes() != 0) {
      whole_ =
          part.size_bytes() == static_cast<int64_t>(bytes_) && part.checksum() == hasher_.value();
    }
    return check_.Feed(part.chunk());
  }

  absl::StatusOr<SnapshotFacts> Finish() {
    if (!whole_) {
      return absl::DataLossError("the backup arrived incomplete or damaged: run the command again");
    }
    return check_.Finish();
  }

  bool began() const { return bytes_ > 0; }

 private:
  SnapshotCheck check_;
  base::Hasher hasher_;
  uint64_t bytes_ = 0;
  bool whole_ = false;
};

class Saver {
 public:
  Saver(Connection* connection, SaveFrom from, SnapshotOutput* output, Progress* progress)
      : connection_(*connection), from_(from), output_(*output), progress_(*progress) {}

  absl::StatusOr<SnapshotFacts> Run() {
    PANDO_RETURN_IF_ERROR(connection_.Call(
        CallKind::kStream, [this](const Server& server, grpc::ClientContext* context) {
          return RunStream(server, context);
        }));
    PANDO_RETURN_IF_ERROR(outcome_);
    // Only a verified backup gets its final name.
    PANDO_RETURN_IF_ERROR(output_.Finish());
    return facts_;
  }

 private:
  // Returns OK if no retry is wanted; the result is then in `outcome_`. Otherwise it returns the
  // error of the stream, and the next attempt starts from the beginning, at another revision.
  grpc::Status RunStream(const Server& server, grpc::ClientContext* context) {
    outcome_ = output_.StartAgain();
    Incoming incoming("what the server sent");
    v1::SnapshotRequest request;
    request.mutable_header()->set_consistency(
        from_ == SaveFrom::kEnsemble ? v1::CONSISTENCY_LINEARIZABLE : v1::CONSISTENCY_LOCAL);
    connection_.PrepareRead(request.mutable_header());
    std::unique_ptr<grpc::ClientReader<v1::SnapshotResponse>> rpc;
    v1::SnapshotResponse part;
    bool more = true;
    bool in_time = true;
    const auto read = [&] {
      if (rpc == nullptr) rpc = server.cluster->Snapshot(context, request);
      more = rpc->Read(&part);
    };
    if (!outcome_.ok()) return grpc::Status::OK;
    while (outcome_.ok()) {
      in_time = output_.Within(silence_max(), read, [context] { context->TryCancel(); });
      if (!more || !in_time) break;
      connection_.ResetTimeout();
      connection_.OnResponseHeader(part.header());
      outcome_ = Take(part, &incoming);
    }
    if (!outcome_.ok()) context->TryCancel();
    const grpc::Status status = rpc->Finish();
    if (!outcome_.ok()) return grpc::Status::OK;
    const bool can_retry = output_.can_start_again() || !incoming.began();
    if (!in_time) return OnSilence(server, can_retry);
    if (!status.ok()) {
      if (can_retry) return status;
      outcome_ = absl::UnavailableError(
          "the connection broke in the middle of the backup: run the command again");
      return grpc::Status::OK;
    }
    absl::StatusOr<SnapshotFacts> facts = incoming.Finish();
    if (facts.ok()) facts_ = *std::move(facts);
    outcome_ = facts.status();
    return grpc::Status::OK;
  }

  // Each endpoint gets its share of the timeout, as in a unary call.
  std::chrono::milliseconds silence_max() const {
    const ConnectionOptions& options = connection_.options();
    return options.timeout / static_cast<std::chrono::milliseconds::rep>(options.endpoints.size());
  }

  grpc::Status OnSilence(const Server& server, bool can_retry) {
    const std::string what = absl::StrCat(
        server.endpoint, " sent no part of the backup for ", silence_max().count(),
        " ms: it is frozen or overloaded",
        from_ == SaveFrom::kEnsemble ? ", or has no leader (see --local)" : "", "; see --timeout");
    if (can_retry && ++silences_ < connection_.options().endpoints.size()) {
      return {grpc::StatusCode::UNAVAILABLE, what};
    }
    outcome_ = absl::UnavailableError(what);
    return grpc::Status::OK;
  }

  absl::Status Take(const v1::SnapshotResponse& part, Incoming* incoming) {
    PANDO_RETURN_IF_ERROR(incoming->Take(part));
    progress_.Step(part.chunk().size());
    return output_.Write(part.chunk());
  }

  Connection& connection_;
  const SaveFrom from_;
  SnapshotOutput& output_;
  Progress& progress_;
  absl::Status outcome_;
  SnapshotFacts facts_;
  size_t silences_ = 0;
};

// Stores the server's settings in the tree, so that the backup contains them. A backup without the
// settings is better than none, so the caller ignores a failure.
absl::Status RecordSettings(ConnectionOptions options) {
  if (options.tls.files.certificate.empty() || !options.root.empty()) return absl::OkStatus();
  options.timeout = std::min(options.timeout, kRecordingTimeMax);
  Connection connection(options);
  auto server = connection.Read(&v1::ClusterService::Stub::DescribeServer);
  if (!server.ok()) return server.status();
  auto& settings = *server->mutable_settings();
  // Only the hosts of `pando init` name their peers in this domain (setup/layout.h).
  if (!settings["peer-names"].ends_with(".pando.internal")) return absl::OkStatus();
  settings.erase("super-digest");
  v1::TransactRequest request;
  v1::CreateRequest* const create = request.add_then_operations()->mutable_create();
  create->set_path(kSettingsPath);
  create->set_if_not_exists(true);
  ToProto(model::Acl{{.permissions = 0, .identity = acl::kAnyone}}, create->mutable_acl());
  v1::SetRequest* const set = request.add_then_operations()->mutable_set();
  set->set_path(kSettingsPath);
  set->set_data(Line(std::map<std::string, std::string>(settings.begin(), settings.end())));
  return connection.Call(CallKind::kWrite, &v1::TreeService::Stub::Transact, request).status();
}

}  // namespace

absl::StatusOr<SnapshotFacts> SaveSnapshot(Connection* connection, SaveFrom from,
                                           const std::string& path, Progress* progress) {
  const absl::StatusOr<std::unique_ptr<SnapshotOutput>> output = SnapshotOutput::Open(path);
  if (!output.ok()) return output.status();
  if (from == SaveFrom::kEnsemble) RecordSettings(connection->options()).IgnoreError();
  return Saver(connection, from, output->get(), progress).Run();
}

}  // namespace pando::cli
