#include "cli/subtree/reads.h"

#include "base/status.h"
#include "cli/connection/namespace_list.h"
#include "cli/output/acl_text.h"
#include "model/limits.h"
#include "pando/v1/history.grpc.pb.h"

namespace pando::cli {

absl::StatusOr<Caller> FetchCaller(Connection* connection) {
  const auto response = connection->Read(&v1::TreeService::Stub::WhoAmI);
  if (!response.ok()) return response.status();
  Caller caller{.administrator = response->administrator()};
  for (const v1::Identity& identity : response->identities()) {
    caller.identities.push_back(ToModel(identity));
  }
  return caller;
}

absl::StatusOr<model::Acl> FetchAcl(Connection* connection, std::string_view path) {
  v1::GetAclRequest request;
  request.set_path(path.data(), path.size());
  const auto response = connection->Read(&v1::TreeService::Stub::GetAcl, request);
  if (!response.ok()) return response.status();
  return ToModel(response->acl());
}

absl::StatusOr<std::vector<v1::Namespace>> FetchNamespaces(Connection* connection,
                                                           const std::string& path) {
  absl::StatusOr<std::vector<v1::Namespace>> all = ListNamespaces(connection, path);
  if (!path.empty() && all.ok() && all->empty())
    return absl::NotFoundError("there is no namespace " + path);
  return all;
}

absl::StatusOr<std::vector<v1::Namespace>> FetchAllNamespaces(Connection* connection) {
  return ListNamespaces(connection, "");
}

void AddEquals(const std::string& path, v1::CompareSubject subject, int64_t number,
               v1::TransactRequest* request) {
  v1::Compare& compare = *request->add_compares();
  compare.set_path(path);
  compare.set_subject(subject);
  compare.set_relation(v1::COMPARE_RELATION_EQUAL);
  compare.set_number(number);
}

absl::StatusOr<v1::GetResponse> FetchNode(Connection* connection, const std::string& path,
                                          bool without_data, std::optional<int64_t> revision) {
  if (!revision) {
    v1::GetRequest request;
    request.set_path(path);
    request.set_without_data(without_data);
    return connection->Read(&v1::TreeService::Stub::Get, request);
  }
  v1::GetAtRevisionRequest request;
  request.set_path(path);
  request.set_revision(*revision);
  const auto past = connection->Read(&v1::HistoryService::Stub::GetAtRevision, request);
  if (!past.ok()) return past.status();
  v1::GetResponse node;
  *node.mutable_header() = past->header();
  *node.mutable_stat() = past->stat();
  if (past->has_data() && !without_data) node.set_data(past->data());
  return node;
}

absl::StatusOr<std::optional<v1::GetResponse>> GetIfThere(Connection* connection,
                                                          const std::string& path,
                                                          bool without_data) {
  absl::StatusOr<v1::GetResponse> node = FetchNode(connection, path, without_data);
  if (node.ok()) return std::optional(*std::move(node));
  if (connection->refusal().reason == "NO_NODE") return std::optional<v1::GetResponse>();
  return node.status();
}

absl::StatusOr<bool> NodeExists(Connection* connection, const std::string& path) {
  const auto node = GetIfThere(connection, path, /*without_data=*/true);
  if (node.ok()) return node->has_value();
  if (connection->refusal().reason == "PERMISSION_DENIED") return true;
  return node.status();
}

absl::Status ForEachUnreadableChild(Connection* connection, const std::string& parent,
                                    const std::function<bool(const std::string& name)>& take) {
  v1::ListRequest request;
  request.set_path(parent);
  request.set_page_size(model::kListPageMax);
  request.set_with_stat(true);
  do {
    const auto page = connection->Read(&v1::TreeService::Stub::List, request);
    if (!page.ok()) return page.status();
    // A list names all children, but has no Stat for the unreadable ones.
    for (const v1::ListEntry& child : page->entries()) {
      if (!child.has_stat() && !take(child.name())) return absl::OkStatus();
    }
    request.set_page_token(page->next_page_token());
  } while (!request.page_token().empty());
  return absl::OkStatus();
}

ConnectionOptions OptionsWithoutRoot(const Connection& connection) {
  ConnectionOptions options = connection.options();
  options.root.clear();
  return options;
}

}  // namespace pando::cli
