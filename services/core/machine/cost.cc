// Estimates of the time that a command or a query will take.
#include "machine/cost.h"

#include <algorithm>
#include <variant>

#include "machine/command_traits.h"
#include "machine/machine.h"

namespace pando::machine {

uint64_t CostOfSubtree(const model::Usage& usage, int64_t bytes_max) {
  const uint64_t nodes =
      std::min<uint64_t>(static_cast<uint64_t>(usage.nodes), model::kRecursiveNodesMax);
  return nodes + CostOfBytes(static_cast<uint64_t>(std::min(usage.bytes, bytes_max)));
}

uint64_t CostOfEnding(const State& state, model::SessionId id) {
  const session::Session* session = state.FindSession(id);
  if (session == nullptr) return 1;
  return 1 + session->ephemerals.size() + session->kept.size() +
         CostOfBytes(session->ephemeral_bytes + session->kept_bytes + session->kept_data_bytes);
}

int64_t DataBytesAt(const State& state, std::string_view path) {
  const tree::Node* node = state.tree().Find(path);
  return node == nullptr ? 0 : static_cast<int64_t>(node->data_bytes());
}

namespace {

// --- Commands ---------------------------------------------------------------------------------

uint64_t CostOfLookup(std::string_view path) { return 1 + CostOfBytes(path.size()); }

template <IsOperation T>
uint64_t CostOfOperation(const State& state, const T& operation, model::Usage* written) {
  return CostOfLookup(operation.path) + Traits<T>::Cost(operation, state, written);
}

uint64_t CostOfBody(const State& state, const model::Transaction& transaction) {
  uint64_t compares = 1;
  for (const model::Compare& compare : transaction.compares) {
    compares += CostOfLookup(compare.path) + CostOfBytes(model::DataBytes(compare.bytes));
  }
  uint64_t highest = 0;
  for (const auto* branch : {&transaction.then_operations, &transaction.else_operations}) {
    model::Usage written;
    const auto cost_of = [&](const auto& one) { return CostOfOperation(state, one, &written); };
    uint64_t cost = 0;
    for (const model::Operation& operation : *branch) cost += std::visit(cost_of, operation);
    highest = std::max(highest, cost);
  }
  return compares + highest;
}

template <class Body>
uint64_t CostOfBody(const State& state, const Body& body) {
  if constexpr (IsOperation<Body>) {
    model::Usage written;
    return CostOfOperation(state, body, &written);
  } else {
    return Traits<Body>::Cost(body, state);
  }
}

// --- Queries ----------------------------------------------------------------------------------

const tree::Directory* DirectoryAt(const State& state, std::string_view path) {
  const tree::Node* node = state.tree().Find(path);
  return node == nullptr ? nullptr : node->directory();
}

uint64_t CostOfQuery(const State& state, const model::Get& get) { return CostOfBody(state, get); }

uint64_t CostOfQuery(const State& state, const model::List& list) {
  const tree::Directory* directory = DirectoryAt(state, list.path);
  if (directory == nullptr) return 1;
  const size_t page = PageSizeOf(list);
  const uint64_t bytes =
      directory->children().name_bytes() +
      static_cast<uint64_t>(list.with_data ? directory->descendant_usage().bytes : 0);
  return 1 + std::min(page, directory->children().size()) +
         CostOfBytes(std::min<uint64_t>(bytes, model::kValueBytesHardMax + model::kPathBytesMax));
}

uint64_t CostOfQuery(const State& state, const model::ListNames& list) {
  const tree::Directory* directory = DirectoryAt(state, list.path);
  if (directory == nullptr) return 1;
  const uint64_t data_bytes =
      list.with_data ? std::min(static_cast<uint64_t>(directory->descendant_usage().bytes),
                                list.data_bytes_max + model::kValueBytesHardMax)
                     : 0;
  return 1 + directory->children().size() +
         CostOfBytes(directory->children().name_bytes() + data_bytes);
}

uint64_t CostOfQuery(const State& state, const model::Walk& walk) {
  model::Usage usage = state.tree().UsageOf(walk.path);
  usage.nodes = std::min<int64_t>(usage.nodes, model::kWalkInTurnNodesMax);
  constexpr auto kBytesMax = int64_t{model::kWalkInTurnBytesMax + model::kValueBytesHardMax};
  return 1 + CostOfSubtree(usage, walk.without_data ? 0 : kBytesMax);
}

uint64_t CostOfQuery(const State& state, const model::ListSessions&) {
  return 1 + state.sessions().size();
}

uint64_t CostOfQuery(const State& state, const model::ListEphemerals& list) {
  return CostOfEnding(state, list.session);
}

uint64_t CostOfQuery(const State& state, const model::InspectSessions& inspect) {
  if (!inspect.only) return 1 + state.sessions().size();
  return std::min<uint64_t>(model::kInspectedMax, CostOfEnding(state, inspect.only));
}

uint64_t CostOfQuery(const State& state, const model::ListNamespaces&) {
  return 1 + state.namespaces()->all().size();
}

uint64_t CostOfQuery(const State&, const model::GetStats& get) { return 1 + get.paths.size(); }
uint64_t CostOfQuery(const State&, const model::GetAcl&) { return 1; }
uint64_t CostOfQuery(const State&, const model::CountDescendants&) { return 1; }
uint64_t CostOfQuery(const State&, const model::GetRevision&) { return 1; }

uint64_t CostOfQuery(const State& state, const model::ReadMany& many) {
  uint64_t cost = 1;
  for (const auto& read : many.reads) {
    cost += std::visit([&state](const auto& one) { return CostOfQuery(state, one); }, read);
  }
  return cost;
}

}  // namespace

uint64_t Machine::CostWithoutQuotas(const model::Command& command) const {
  return std::visit([this](const auto& body) { return CostOfBody(state_, body); }, command.body);
}

uint64_t Machine::CostOf(const model::Command& command) const {
  const uint64_t cost = CostWithoutQuotas(command);
  // A changed node also changes the usage node of each quota above it. The nearest one is a
  // constant part of touching the node, but quotas may be nested as deeply as paths.
  return cost + state_.quotas().OuterQuotasMax(cost);
}

uint64_t Machine::CostOf(const model::Query& query) const {
  return std::visit([this](const auto& body) { return CostOfQuery(state_, body); }, query.body);
}

}  // namespace pando::machine
