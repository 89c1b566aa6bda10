#include "replica/requests/recent_load.h"

#include <algorithm>
#include <chrono>
#include <span>
#include <variant>
#include <vector>

#include "acl/names.h"
#include "acl/permission.h"
#include "base/hash.h"
#include "base/utf8.h"
#include "machine/command_traits.h"

namespace pando::replica {
namespace {

constexpr base::Duration kLoadPeriod = std::chrono::minutes(10);
constexpr size_t kLoadNameBytesMax = 512;
// This many bytes raise the rank of a counter as much as one request does.
constexpr int64_t kLoadBytesOfRank = 4'096;
// A counter that is taken over moves its load to the minute's table only if that is worth this
// much rank. A table is too slow for each of many names that are used once.
constexpr int64_t kLoadMovedMin = 16;

std::string_view SessionNameOf(model::SessionId id, const machine::Machine& machine) {
  const session::Session* const session = machine.FindSession(id);
  if (session == nullptr || session->client == nullptr) return {};
  return session->client->name;
}

// Returns "" for a request of the server itself, which has the superuser's identity and no other.
std::string ClientNameOf(const model::Identities& identities, std::string_view session_name) {
  std::string name = acl::NamesOf(identities);
  if (std::ranges::count(identities, acl::kSuper) > 0) {
    std::vector<model::Identity> others = identities;
    std::erase(others, acl::kSuper);
    name = acl::NamesOf(others);
    if (name.empty()) return "";
  }
  if (!session_name.empty()) name.append(" ").append(session_name);
  return name;
}

size_t BytesOfRead(const model::ManyResult::Part& part) {
  if (const auto* node = std::get_if<model::OperationResult>(&part)) {
    return model::DataBytes(node->data.view());
  }
  const auto* names = std::get_if<model::NamesResult>(&part);
  return names != nullptr ? names->names.bytes() : 0;
}

}  // namespace

void RecentLoad::Count(const model::Query& query, const model::Reply& reply,
                       const machine::Machine& machine, base::Instant now) {
  if (now >= minute_end_) BeginMinute(now);
  const size_t bytes = model::BytesOf(reply);
  CountClient(query.identities, query.session, bytes, machine);
  std::visit(
      [&](const auto& body) {
        if constexpr (requires { body.path; }) CountPath(body.path, bytes);
      },
      query.body);
  const auto* many = std::get_if<model::ReadMany>(&query.body);
  if (many == nullptr) return;
  const auto* result = std::get_if<model::ManyResult>(&reply.result);
  for (size_t i = 0; i < many->reads.size(); ++i) {
    const bool was_read = result != nullptr && i < result->parts.size();
    const size_t read_bytes = was_read ? BytesOfRead(result->parts[i]) : 0;
    std::visit([&](const auto& read) { CountPath(read.path, read_bytes); }, many->reads[i]);
  }
}

void RecentLoad::Count(const model::Command& command, const machine::Machine& machine,
                       base::Instant now) {
  if (now >= minute_end_) BeginMinute(now);
  size_t all_bytes = 0;
  machine::ForEachOperation(command.body, [&](const auto& operation) {
    const size_t bytes = machine::DataBytesOf(operation);
    CountPath(operation.path, bytes);
    all_bytes += bytes;
  });
  CountClient(command.identities, command.session, all_bytes, machine);
}

void RecentLoad::BeginMinute(base::Instant now) {
  const auto close = [](Counters* counters, Table* table) {
    for (Counter& counter : *counters) {
      AddTo(table, counter.name, counter.sums);
      counter = {};
    }
    KeepHeaviest(table);
  };
  if (!minutes_.empty()) {
    close(&clients_, &minutes_.back().clients);
    close(&paths_, &minutes_.back().paths);
  }
  minute_end_ = now + std::chrono::minutes(1);
  minutes_.push_back({now, {}, {}});
  while (minutes_.front().start + kLoadPeriod < now) minutes_.pop_front();
}

void RecentLoad::CountPath(std::string_view path, size_t bytes) {
  Counter& counter = CountIn(&paths_, base::Hash64(path), bytes, &minutes_.back().paths);
  if (counter.sums.requests == 1) counter.name = path.substr(0, kLoadNameBytesMax);
}

void RecentLoad::CountClient(const model::Identities& identities, model::SessionId session,
                             size_t bytes, const machine::Machine& machine) {
  // A list of identities never changes, and `last_client_` keeps its address from being reused.
  if (&identities.list() != &last_client_.identities.list() || session != last_client_.session) {
    uint64_t hash = base::Hash64(SessionNameOf(session, machine));
    for (const model::Identity& identity : identities) {
      hash = base::Hash64(identity.id, base::Hash64(identity.scheme, hash));
    }
    last_client_ = {identities, session, hash};
  }
  Counter& counter = CountIn(&clients_, last_client_.hash, bytes, &minutes_.back().clients);
  if (counter.sums.requests > 1) return;
  counter.name.assign(ClientNameOf(identities, SessionNameOf(session, machine)), 0,
                      kLoadNameBytesMax);
}

RecentLoad::Counter& RecentLoad::CountIn(Counters* counters, uint64_t hash, size_t bytes,
                                         Table* table) {
  const std::span<Counter, kCountersOfName> candidates(
      &(*counters)[hash % (kCounters / kCountersOfName) * kCountersOfName], kCountersOfName);
  auto counter = std::ranges::find(candidates, hash, &Counter::hash);
  if (counter == candidates.end()) {
    counter = std::ranges::min_element(candidates, {}, &Counter::rank);
    if (counter->sums.requests + counter->sums.bytes / kLoadBytesOfRank >= kLoadMovedMin) {
      AddTo(table, counter->name, counter->sums);
    }
    counter->hash = hash;
    counter->sums = {};
    counter->name.clear();
  }
  counter->rank += 1 + static_cast<int64_t>(bytes) / kLoadBytesOfRank;
  counter->sums.requests += 1;
  counter->sums.bytes += static_cast<int64_t>(bytes);
  return *counter;
}

void RecentLoad::AddTo(Table* table, std::string_view name, Sums sums) {
  if (name.empty()) return;
  auto found = table->find(name);
  if (found == table->end()) {
    if (table->size() >= 8 * kKeptMax) KeepHeaviest(table);
    found = table->emplace(name, Sums()).first;
  }
  found->second.requests += sums.requests;
  found->second.bytes += sums.bytes;
}

void RecentLoad::KeepHeaviest(Table* table) {
  if (table->size() <= 2 * kKeptMax) return;
  std::vector<Table::iterator> entries;
  for (auto entry = table->begin(); entry != table->end(); ++entry) entries.push_back(entry);
  auto rest = entries.begin();
  for (const auto measure : {&Sums::requests, &Sums::bytes}) {
    std::nth_element(rest, rest + kKeptMax, entries.end(),
                     [measure](auto a, auto b) { return a->second.*measure > b->second.*measure; });
    rest += kKeptMax;
  }
  for (; rest != entries.end(); ++rest) table->erase(*rest);
}

void RecentLoad::Report(base::Instant now, model::SessionActivity* activity) const {
  const auto report = [&](Table Minute::* table, const Counters& counters,
                          std::vector<model::Load>* loads) {
    Table all;
    for (const Minute& minute : minutes_) {
      if (minute.start + kLoadPeriod < now) continue;
      for (const auto& [name, sums] : minute.*table) AddTo(&all, name, sums);
      if (&minute != &minutes_.back()) continue;
      for (const Counter& counter : counters) AddTo(&all, counter.name, counter.sums);
    }
    KeepHeaviest(&all);
    for (const auto& [name, sums] : all)
      loads->push_back({base::ToUtf8(name), sums.requests, sums.bytes});
  };
  report(&Minute::clients, clients_, &activity->clients);
  report(&Minute::paths, paths_, &activity->paths);
}

}  // namespace pando::replica
