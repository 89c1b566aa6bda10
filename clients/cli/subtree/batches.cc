#include "cli/subtree/batches.h"

#include <algorithm>
#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "acl/permission.h"
#include "acl/scheme.h"
#include "base/status.h"
#include "cli/connection/batch_writer.h"
#include "cli/connection/server_error.h"
#include "cli/output/acl_text.h"
#include "cli/output/output.h"
#include "cli/output/progress.h"
#include "cli/subtree/command_session.h"
#include "cli/subtree/reads.h"
#include "cli/subtree/survey.h"
#include "model/path.h"

namespace pando::cli {
namespace {

using Stub = v1::TreeService::Stub;
using Nodes = std::vector<SurveyedNode>;

// What a node of unknown size counts for.
constexpr size_t kUnreadableBytes = 256 << 10;
// Each round deletes all that it finds, so further ones are needed only while others create nodes.
constexpr int kDeleteRoundsMax = 10;
// Each node that another client has deleted costs a request. After this many, a new round is
// quicker.
constexpr int kGoneNodesPerRoundMax = 1'000;

struct NodeOperation {
  std::function<void(const SurveyedNode&, v1::TransactOperation*)> fill;
  std::function<void(const v1::TransactResult&)> on_written;
  // Returns whether to go on with the other nodes.
  std::function<absl::StatusOr<bool>(const SurveyedNode&, const ServerError&)> on_refused;
};

absl::Status ApplyToEach(Connection* connection, const Nodes& nodes,
                         const NodeOperation& operation) {
  Progress progress(nodes.size());
  size_t front = 0;
  BatchQueue queue;
  queue.weigh = [&](size_t index) -> std::optional<size_t> {
    if (front + index >= nodes.size()) return std::nullopt;
    const SurveyedNode& node = nodes[front + index];
    return node.path.size() + (node.readable ? node.data_bytes : kUnreadableBytes);
  };
  queue.append = [&](size_t index, v1::TransactRequest* request) {
    operation.fill(nodes[front + index], request->add_then_operations());
  };
  queue.on_written = [&](size_t count, const v1::TransactResponse& response) {
    for (const v1::TransactResult& result : response.results()) operation.on_written(result);
    for (; count > 0; --count) progress.Step(nodes[front++].data_bytes);
    return absl::OkStatus();
  };
  queue.on_refused = [&](const ServerError& error) {
    progress.Step(0);
    const absl::StatusOr<bool> goes_on = operation.on_refused(nodes[front++], error);
    if (!goes_on.value_or(false)) front = nodes.size();
    return goes_on.status();
  };
  return WriteInBatches(connection, queue);
}

absl::Status CheckVersion(const std::string& path, int64_t actual, int64_t expected) {
  if (actual == expected) return absl::OkStatus();
  return FinalStatus({.reason = "BAD_VERSION",
                      .metadata = {{"path", path},
                                   {"actual_version", absl::StrCat(actual)},
                                   {"expected_version", absl::StrCat(expected)}}},
                     /*is_write=*/true);
}

absl::Status Denied(const std::string& path, const char* what) {
  return absl::FailedPreconditionError(
      absl::StrCat("the ACL of ", path, " does not let you ", what, " (PERMISSION_DENIED)"));
}

void AnnounceBatches(const std::string& path, const char* doing, size_t count) {
  Note(
      absl::StrCat(path, " is too large for one transaction: ", doing, " ", count,
                   " nodes in batches, which is not atomic; if this is interrupted, run it again"));
}

// --- Delete -----------------------------------------------------------------------------------

class Deletion {
 public:
  Deletion(Connection* connection, const v1::DeleteRequest& request, OnFirstBatch on_begin)
      : connection_(connection), request_(request), on_begin_(std::move(on_begin)) {}

  absl::Status Run() {
    absl::StatusOr<Caller> caller = FetchCaller(connection_);
    if (!caller.ok()) return caller.status();
    identities_ = WithRedactedDigests(std::move(caller->identities));
    for (int round = 0; round < kDeleteRoundsMax;) {
      const int64_t before = removed_;
      gone_ = 0;
      const absl::Status emptied = DeleteDescendants();
      if (!emptied.ok() && connection_->refusal().reason == "NO_NODE") return absl::OkStatus();
      PANDO_RETURN_IF_ERROR(emptied);

      v1::DeleteResponse response;
      absl::Status last = connection_->Call(CallKind::kWrite, &Stub::Delete, request_, &response);
      removed_ += response.removed_count();
      // A container goes with its last child.
      const std::string& reason = connection_->refusal().reason;
      if (reason == "NO_NODE") return absl::OkStatus();
      if (reason != "TOO_LARGE") return last;
      if (gone_ < kGoneNodesPerRoundMax) ++round;
      if (removed_ == before && gone_ == 0) {
        return Denied(blocked_.empty() ? request_.path() : blocked_,
                      "list its children, which are too many to delete at once");
      }
    }
    return absl::FailedPreconditionError(absl::StrCat("other clients keep creating nodes below ",
                                                      request_.path(), "; stop them first"));
  }

  int64_t removed() const { return removed_; }
  bool began() const { return began_; }

 private:
  absl::StatusOr<bool> Check(const v1::WalkEntry& node) const {
    if (node.path() == request_.path() && request_.has_expected_version()) {
      PANDO_RETURN_IF_ERROR(
          CheckVersion(node.path(), node.stat().version(), request_.expected_version()));
    }
    const bool may = node.stat().children_count() == 0 ||
                     acl::Allows(ToModel(node.acl()), model::kDelete, identities_);
    if (!may) return Denied(node.path(), "delete its children");
    return true;
  }

  absl::Status DeleteDescendants() {
    absl::StatusOr<Nodes> nodes = SurveyDescendants(
        connection_, request_.path(), [this](const v1::WalkEntry& node) { return Check(node); });
    if (!nodes.ok()) return nodes.status();
    if (nodes->empty()) return absl::OkStatus();
    PANDO_RETURN_IF_ERROR(session_.Open(request_.path()));
    if (!std::exchange(began_, true)) {
      AnnounceBatches(request_.path(), "deleting", nodes->size() + 1);
      if (on_begin_) on_begin_(session_.changes());
    }
    std::reverse(nodes->begin(), nodes->end());
    blocked_.clear();
    NodeOperation each;
    each.fill = [](const SurveyedNode& node, v1::TransactOperation* operation) {
      operation->mutable_delete_()->set_path(node.path);
      // For children that are new or unreadable.
      operation->mutable_delete_()->set_recursive(true);
    };
    each.on_written = [this](const v1::TransactResult& result) {
      removed_ += result.delete_().removed_count();
    };
    each.on_refused = [this](const SurveyedNode& node,
                             const ServerError& error) -> absl::StatusOr<bool> {
      if (error.reason == "NO_NODE") return ++gone_ < kGoneNodesPerRoundMax;
      if (error.reason != "TOO_LARGE")
        return absl::FailedPreconditionError(DescribeOperationError(error));
      if (blocked_.empty()) blocked_ = node.path;
      return true;
    };
    return ApplyToEach(connection_, *nodes, each);
  }

  Connection* const connection_;
  subtree::CommandSession session_{connection_};
  const v1::DeleteRequest& request_;
  const OnFirstBatch on_begin_;
  std::vector<model::Identity> identities_;
  bool began_ = false;
  int64_t removed_ = 0;
  int gone_ = 0;         // the nodes of this round that were gone already
  std::string blocked_;  // the first node of this round that still had too many descendants
};

// --- SetAcl -----------------------------------------------------------------------------------

class AclChange {
 public:
  AclChange(Connection* connection, const v1::SetAclRequest& request)
      : connection_(connection), request_(request) {}

  absl::Status Run(v1::SetAclResponse* response) {
    absl::StatusOr<Nodes> nodes = Survey();
    if (!nodes.ok()) return nodes.status();
    AnnounceBatches(request_.path(), "setting the ACLs of", nodes->size() + 1);
    if (alike_ > 0) {
      Note(absl::StrCat("skipping ", alike_,
                        " nodes that you may not change, and whose ACL is the ",
                        "same except perhaps for its hidden password hashes"));
    }
    PANDO_RETURN_IF_ERROR(session_.Open(request_.path()));
    began_ = true;
    NodeOperation each;
    each.fill = [this](const SurveyedNode& node, v1::TransactOperation* operation) {
      v1::SetAclRequest* set = operation->mutable_set_acl();
      set->set_path(node.path);
      *set->mutable_acl() = request_.acl();
      set->set_recursive(!node.readable);
    };
    each.on_written = [this](const v1::TransactResult& result) {
      changed_ += result.set_acl().changed_count();
    };
    each.on_refused = [](const SurveyedNode& node,
                         const ServerError& error) -> absl::StatusOr<bool> {
      if (error.reason == "NO_NODE") return true;
      if (error.reason == "TOO_LARGE" && !node.readable)
        return Denied(node.path, "list its children, which are too many to change at once");
      return absl::FailedPreconditionError(DescribeOperationError(error));
    };
    PANDO_RETURN_IF_ERROR(ApplyToEach(connection_, *nodes, each));

    v1::SetAclRequest top = request_;
    top.set_recursive(false);
    return connection_->Call(CallKind::kWrite, &Stub::SetAcl, top, response);
  }

  int64_t changed() const { return changed_; }
  bool began() const { return began_; }

 private:
  absl::StatusOr<Nodes> Survey() {
    absl::StatusOr<Caller> caller = FetchCaller(connection_);
    if (!caller.ok()) return caller.status();
    identities_ = std::move(caller->identities);
    const model::Error invalid = acl::Resolve(ToModel(request_.acl()), identities_, &wanted_);
    if (!invalid.ok()) return absl::FailedPreconditionError(invalid.detail + " (INVALID_ACL)");
    wanted_as_seen_ = acl::RedactAcl(identities_, wanted_);

    absl::StatusOr<Nodes> nodes = SurveyDescendants(
        connection_, request_.path(), [this](const v1::WalkEntry& node) { return Check(node); });
    if (!nodes.ok()) return nodes;
    if (!saw_top_) {
      return Denied(request_.path(), "list its children, which are too many to change at once");
    }
    // The ACL of an unreadable node is set together with those of all its descendants.
    Nodes kept;
    for (SurveyedNode& node : *nodes) {
      const bool covered =
          !kept.empty() && !kept.back().readable && model::IsWithin(node.path, kept.back().path);
      if (!covered) kept.push_back(std::move(node));
    }
    return kept;
  }

  absl::StatusOr<bool> Check(const v1::WalkEntry& node) {
    const bool is_top = node.path() == request_.path();
    saw_top_ = saw_top_ || is_top;
    if (is_top && request_.has_expected_acl_version()) {
      PANDO_RETURN_IF_ERROR(
          CheckVersion(node.path(), node.stat().acl_version(), request_.expected_acl_version()));
    }
    const model::Acl acl = ToModel(node.acl());
    if (!is_top && acl == wanted_as_seen_) {
      alike_ += acl == wanted_ ? 0 : 1;
      return false;
    }
    if (!acl::Allows(acl, model::kAdmin, identities_)) return Denied(node.path(), "change it");
    return true;
  }

  Connection* const connection_;
  subtree::CommandSession session_{connection_};
  const v1::SetAclRequest& request_;
  std::vector<model::Identity> identities_;
  model::Acl wanted_;          // as the servers store it
  model::Acl wanted_as_seen_;  // as they then show it to this client
  bool saw_top_ = false;
  int64_t alike_ = 0;  // nodes that seem to have `wanted_` already, but hide their hashes
  bool began_ = false;
  int64_t changed_ = 0;
};

}  // namespace

absl::StatusOr<int64_t> DeleteInBatches(Connection* connection, const v1::DeleteRequest& request,
                                        OnFirstBatch on_begin) {
  Deletion deletion(connection, request, std::move(on_begin));
  const absl::Status status = deletion.Run();
  if (status.ok()) return deletion.removed();
  if (!deletion.began()) return base::Annotate(status, "nothing was deleted");
  return base::Annotate(status, absl::StrCat(request.path(), " is partly deleted (at least ",
                                             deletion.removed(), " nodes)"));
}

absl::StatusOr<v1::SetAclResponse> SetAclInBatches(Connection* connection,
                                                   const v1::SetAclRequest& request) {
  AclChange change(connection, request);
  v1::SetAclResponse response;
  const absl::Status status = change.Run(&response);
  if (status.ok()) return response;
  if (!change.began()) return base::Annotate(status, "no ACL was changed");
  return base::Annotate(status, absl::StrCat(request.path(), " is partly changed (at least ",
                                             change.changed(), " nodes)"));
}

}  // namespace pando::cli
