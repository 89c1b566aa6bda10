// The parts of the State that hold namespaces and the clients of sessions.
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "base/check.h"
#include "machine/footprint.h"
#include "machine/state.h"
#include "model/zookeeper.h"

namespace pando::machine {
namespace {

template <class Key>
void Tally(absl::btree_map<Key, int64_t>* counts, const Key& key, bool present) {
  if (((*counts)[key] += present ? 1 : -1) == 0) counts->erase(key);
}

template <class Key>
int64_t TallyOf(const absl::btree_map<Key, int64_t>& counts, const Key& key) {
  const auto found = counts.find(key);
  return found == counts.end() ? 0 : found->second;
}

}  // namespace

model::Usage State::UsageOf(const model::Namespace& space) const {
  model::Usage usage = tree_.UsageOf(model::kQuotaPath + space.path);
  usage += tree_.UsageOf(space.path);
  return usage;
}

int64_t State::SessionsOf(model::NamespaceId space) const {
  return TallyOf(sessions_by_namespace_, space);
}

int64_t State::SessionsOf(const model::Identity& identity) const {
  return TallyOf(sessions_by_identity_, identity);
}

void State::PutClient(model::SessionId id, const model::SessionClient& client) {
  std::optional<std::string> before;
  if (const auto& old = sessions_.at(id).client) before = codec::EncodeClient(*old);
  std::string value = codec::EncodeClient(client);
  if (before == value) return;
  CHECK(ApplyClient(id, value));
  Record(codec::ClientKey(id), before, std::move(value));
}

bool State::ApplyClient(model::SessionId id, std::optional<std::string_view> value) {
  std::unique_ptr<model::SessionClient> client;
  if (value) {
    client = std::make_unique<model::SessionClient>();
    if (!codec::DecodeClient(*value, client.get())) return false;
    CountClient(*client, true);
  }
  session::Session& session = sessions_[id];
  if (session.client != nullptr) CountClient(*session.client, false);
  session.client = std::move(client);
  return true;
}

void State::CountClient(const model::SessionClient& client, bool present) {
  for (const model::NamespaceId id : client.namespaces) Tally(&sessions_by_namespace_, id, present);
  for (const model::Identity& identity : client.identities) {
    Tally(&sessions_by_identity_, identity, present);
  }
  const size_t bytes = ClientBytes(client);
  client_bytes_ = present ? client_bytes_ + bytes : client_bytes_ - bytes;
}

void State::PutNamespace(const model::Namespace& space) {
  std::optional<std::string> before;
  if (const auto* old = namespaces_->At(space.path)) before = codec::EncodeNamespace(*old);
  std::string key = codec::NamespaceKey(space.path);
  std::string value = codec::EncodeNamespace(space);
  CHECK(ApplyNamespace(key, value));
  Record(std::move(key), before, std::move(value));
}

void State::EraseNamespace(const std::string& top) {
  const std::string key = codec::NamespaceKey(top);
  Record(std::string(key), codec::EncodeNamespace(*namespaces_->At(top)), std::nullopt);
  CHECK(ApplyNamespace(key, std::nullopt));
}

bool State::ApplyNamespace(std::string_view key, std::optional<std::string_view> value) {
  model::Namespace space;
  if (value && !codec::DecodeNamespace(key, *value, &space)) return false;
  namespaces_ = std::make_shared<model::Namespaces>(value ? namespaces_->With(std::move(space))
                                                          : namespaces_->Without(key.substr(1)));
  return true;
}

}  // namespace pando::machine
