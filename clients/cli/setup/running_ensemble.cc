#include "cli/setup/running_ensemble.h"

#include <algorithm>
#include <future>
#include <thread>
#include <vector>

#include "acl/scheme.h"
#include "base/status.h"
#include "cli/connection/cluster_id.h"
#include "cli/connection/set_or_create.h"
#include "cli/ensemble/ensemble_status.h"
#include "cli/ensemble/survey.h"
#include "cli/output/acl_text.h"
#include "cli/output/output.h"
#include "cli/setup/layout.h"
#include "cli/subtree/reads.h"

namespace pando::cli::setup {
namespace {

constexpr std::chrono::milliseconds kRetryPause{200};

}  // namespace

Settings RunningServer::settings() const {
  if (!description.ok()) return {};
  return {description->settings().begin(), description->settings().end()};
}

absl::Status RunningEnsemble::Read() {
  const absl::StatusOr<v1::ListMembersResponse> members = FetchMembers(&connection);
  if (!members.ok()) return members.status();
  for (const v1::Member& member : members->members()) servers[member.id()].member = member;
  v1::StatusResponse status;
  PANDO_RETURN_IF_ERROR(AskStatus(&connection, &status));
  cluster_id = ConfiguredClusterId(status);
  DescribeMembers();
  for (const auto& [id, server] : servers) {
    if (!server.description.ok()) continue;
    const std::string certified = ClusterIdInCertificate(server.description->certificate());
    if (NameOneEnsemble(certified, cluster_id)) cluster_id = certified;
  }
  const auto spaces = FetchNamespaces(&connection, "");
  if (!spaces.ok()) return spaces.status();
  for (const v1::Namespace& space : *spaces) namespaces[space.path()] = space;
  const auto node = GetIfThere(&connection, kRecordPath);
  if (!node.ok() || !node->has_value()) return node.status();
  record_text = (*node)->data();
  record_version = (*node)->stat().version();
  return absl::OkStatus();
}

void RunningEnsemble::DescribeMembers() {
  // The server of the connection may not be reachable at the address that it advertises.
  const absl::StatusOr<v1::DescribeServerResponse> first = AskDescription(&connection);
  const auto describe = [&](RunningServer* server) {
    const int64_t id = server->member.id();
    if (first.ok() && first->header().server_id() == id) {
      server->description = first;
      return;
    }
    const std::string& address = server->member.addresses().client();
    server->description =
        absl::UnavailableError("it does not advertise an address that reaches it");
    if (address.empty()) return;
    ConnectionOptions options = OptionsForAnyServer(connection, {.address = address, .status = {}});
    options.cluster = connection.cluster();
    Connection own(options);
    const absl::StatusOr<v1::DescribeServerResponse> answer = AskDescription(&own);
    if (!answer.ok() || answer->header().server_id() == id) server->description = answer;
  };
  std::vector<std::future<void>> questions;
  questions.reserve(servers.size());
  for (auto& [id, server] : servers)
    questions.push_back(std::async(std::launch::async, describe, &server));
  for (const std::future<void>& question : questions) question.wait();
}

absl::Status RunningEnsemble::WriteRecord(const Record& record) {
  const std::string text = RecordText(record, cluster_id);
  if (text == record_text) return absl::OkStatus();
  absl::Status written;
  if (record_version) {
    v1::SetRequest set;
    set.set_path(kRecordPath);
    set.set_data(text);
    set.set_expected_version(*record_version);
    written = connection.Call(CallKind::kWrite, &v1::TreeService::Stub::Set, set).status();
  } else {
    v1::CreateRequest create;
    create.set_path(kRecordPath);
    create.set_data(text);
    // The record has the hashes of passwords, so only the superuser may read it.
    ToProto(model::Acl{{.permissions = 0, .identity = acl::kAnyone}}, create.mutable_acl());
    PANDO_RETURN_IF_ERROR(CreateIfMissing(&connection, "/zookeeper"));
    written = connection.Call(CallKind::kWrite, &v1::TreeService::Stub::Create, create).status();
  }
  if (written.ok()) {
    record_text = text;
    record_version = record_version.value_or(-1) + 1;
    return written;
  }
  const std::string& reason = connection.refusal().reason;
  if (reason != "BAD_VERSION" && reason != "NODE_EXISTS") return written;
  return absl::FailedPreconditionError(
      "another command has just changed the set-up: run this one again");
}

std::string ConfiguredClusterId(const v1::StatusResponse& status) {
  const uint64_t configured = status.server().configured_cluster_id();
  return ClusterIdText(configured != 0 ? configured : status.header().cluster_id());
}

bool HasMember(const v1::Namespace& space, const std::string& id) {
  return std::ranges::any_of(space.members(), [&](const v1::NamespaceMember& member) {
    return member.identity().id() == id;
  });
}

absl::Status RetryFor(std::chrono::milliseconds timeout,
                      const std::function<absl::Status()>& attempt) {
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  for (;;) {
    absl::Status status = attempt();
    if (status.ok() || std::chrono::steady_clock::now() >= deadline) return status;
    std::this_thread::sleep_for(kRetryPause);
  }
}

}  // namespace pando::cli::setup
