// What the machine records about the client of a session: who it is, and which namespaces it uses.
#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "acl/membership.h"
#include "acl/permission.h"
#include "acl/scheme.h"
#include "base/utf8.h"
#include "machine/execution.h"
#include "machine/gate.h"
#include "model/limits.h"

namespace pando::machine {
namespace {

model::SessionClient ClientOf(const State& state, model::SessionId id) {
  const auto& client = state.FindSession(id)->client;
  return client == nullptr ? model::SessionClient() : *client;
}

}  // namespace

model::Error Execution::CheckClient(const model::OpenSession& open) const {
  if (open.name.size() > model::kClientNameBytesMax || !base::IsUtf8(open.name)) {
    return {.reason = model::Reason::kInvalidArgument,
            .detail = absl::StrCat("the name of a client is UTF-8 of at most ",
                                   model::kClientNameBytesMax, " bytes")};
  }
  const model::Namespace* space = namespaces().Of(open.root);
  if (space == nullptr || acl::IsSuper(command_.identities)) return {};
  const model::Error error =
      acl::CheckRole(*space, model::NamespaceRole::kRead, command_.identities);
  return error.ok() ? CheckRoomForSession(*state_, *space) : error;
}

bool Execution::OwnsOverGrpc(std::string_view path) const {
  if (!command_.session || !state_->Supports(model::kLeaseGraceVersion)) return false;
  const tree::Node* node = state_->tree().Find(path);
  if (node == nullptr || node->record().owner != command_.session) return false;
  const auto& client = state_->FindSession(command_.session)->client;
  return client != nullptr && client->protocol == model::Protocol::kGrpc;
}

void Execution::RecordNewClient(model::SessionId id, const model::OpenSession& open) {
  model::SessionClient client{
      .protocol = open.protocol, .name = open.name, .opened = state_->time()};
  const model::Namespace* space = namespaces().Of(open.root);
  if (space != nullptr && MustJoin(*state_, *space, id, command_.identities)) {
    client.namespaces.push_back(space->id);
  }
  RecordConnection(id, std::move(client));
}

void Execution::RecordConnection(model::SessionId id) {
  RecordConnection(id, ClientOf(*state_, id));
}

void Execution::RecordConnection(model::SessionId id, model::SessionClient client) {
  if (!HasNamespaces()) return;
  std::vector<model::Identity>& identities = client.identities;
  identities = command_.identities;
  std::erase(identities, acl::kAnyone);
  std::sort(identities.begin(), identities.end());
  identities.erase(std::unique(identities.begin(), identities.end()), identities.end());
  client.server = {};
  for (const model::Member& member : state_->membership().members) {
    if (member.storage == command_.source.storage) client.server = member.id;
  }
  state_->PutClient(id, client);
}

model::Reply Execution::Execute(const model::IdentifySession&) {
  if (command_.session) RecordConnection(command_.session);
  return {};
}

model::Error Execution::Join(const std::vector<const model::Namespace*>& spaces) {
  std::vector<model::NamespaceId> added;
  for (const model::Namespace* space : spaces) {
    if (!MustJoin(*state_, *space, command_.session, command_.identities)) continue;
    if (model::Error error = CheckRoomForSession(*state_, *space); !error.ok()) return error;
    added.push_back(space->id);
  }
  if (added.empty()) return {};
  model::SessionClient client = ClientOf(*state_, command_.session);
  std::erase_if(client.namespaces,
                [this](model::NamespaceId id) { return namespaces().Find(id) == nullptr; });
  client.namespaces.insert(client.namespaces.end(), added.begin(), added.end());
  std::sort(client.namespaces.begin(), client.namespaces.end());
  state_->PutClient(command_.session, client);
  return {};
}

model::Reply Execution::Execute(const model::JoinNamespace& join) {
  const model::Namespace* space = namespaces().Find(join.space);
  if (space == nullptr) return {};
  model::Error error = acl::CheckRole(*space, model::NamespaceRole::kRead, command_.identities);
  return {.error = error.ok() ? Join({space}) : std::move(error)};
}

}  // namespace pando::machine
