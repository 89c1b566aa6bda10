// Estimates of the time that a command or a query will take.
#include <algorithm>
#include <cstdint>
#include <string_view>
#include <variant>

#include "machine/machine.h"
#include "model/limits.h"
#include "model/usage.h"

namespace pando::machine {
namespace {

uint64_t CostOfBytes(uint64_t bytes) { return bytes / model::kKiB; }

uint64_t CostOfSubtree(const model::Usage& usage, int64_t bytes_max) {
  const uint64_t nodes =
      std::min<uint64_t>(static_cast<uint64_t>(usage.nodes), model::kRecursiveNodesMax);
  return nodes + CostOfBytes(static_cast<uint64_t>(std::min(usage.bytes, bytes_max)));
}

int64_t DataBytesAt(const State& state, std::string_view path) {
  const tree::Node* node = state.tree().Find(path);
  return node == nullptr ? 0 : static_cast<int64_t>(node->data_bytes());
}

// The cost of operations that run one after the other.
class OperationsCost {
 public:
  explicit OperationsCost(const State& state) : state_(state) {}

  template <class Operation>
  uint64_t operator()(const Operation& operation) {
    return 1 + CostOfBytes(operation.path.size()) + Extra(operation);
  }

 private:
  uint64_t Extra(const model::Create& create) {
    const std::string_view path = std::string_view{create.path}.substr(0, model::kPathBytesMax);
    const int64_t parents = create.create_parents ? std::count(path.begin(), path.end(), '/') : 0;
    written_.nodes += 1 + parents;
    return static_cast<uint64_t>(parents) * (1 + CostOfBytes(path.size())) + Write(create.data) +
           create.acl.size() / kAclEntriesPerUnit;
  }
  uint64_t Extra(const model::Set& set) { return Write(set.data) + Read(set.path); }
  // What this transaction has written is deleted once at most, and was counted when it was written.
  uint64_t Extra(const model::Delete& del) const {
    if (!del.recursive) return Read(del.path);
    constexpr auto kBytesMax = int64_t{model::kRecursiveNodesMax * model::kValueBytesHardMax};
    return CostOfSubtree(state_.tree().UsageOf(del.path), kBytesMax);
  }
  uint64_t Extra(const model::SetAcl& set) const {
    model::Usage usage = set.recursive ? state_.tree().UsageOf(set.path)
                                       : model::Usage{.bytes = DataBytesAt(state_, set.path)};
    usage += {.nodes = set.recursive ? written_.nodes : 0, .bytes = written_.bytes};
    return CostOfSubtree(usage, model::kRewrittenBytesMax) + set.acl.size() / kAclEntriesPerUnit;
  }
  uint64_t Extra(const model::ImportStat& stat) const {
    const int64_t written = std::min(written_.bytes, int64_t{model::kValueBytesHardMax});
    return Read(stat.path) + CostOfBytes(static_cast<uint64_t>(written));
  }
  uint64_t Extra(const model::Get& get) const { return get.without_data ? 0 : Read(get.path); }
  static uint64_t Extra(const model::Check&) { return 0; }
  static uint64_t Extra(const model::CheckAbsent&) { return 0; }
  static uint64_t Extra(const model::Compare& compare) {
    return CostOfBytes(model::DataBytes(compare.bytes));
  }

  uint64_t Read(std::string_view path) const {
    return CostOfBytes(static_cast<uint64_t>(DataBytesAt(state_, path)));
  }
  uint64_t Write(const model::NodeBytes& data) {
    written_.bytes += static_cast<int64_t>(model::DataBytes(data));
    return CostOfBytes(model::DataBytes(data));
  }

  static constexpr size_t kAclEntriesPerUnit = 4;

  const State& state_;
  model::Usage written_;  // by earlier operations; later ones may touch it again
};

uint64_t CostOfEnding(const State& state, model::SessionId id) {
  const session::Session* session = state.FindSession(id);
  if (session == nullptr) return 1;
  return 1 + session->ephemerals.size() + session->kept.size() +
         CostOfBytes(session->ephemeral_bytes + session->kept_bytes);
}

uint64_t CostOfBody(const State& state, const model::Transaction& transaction) {
  uint64_t compares = 1;
  for (const model::Compare& compare : transaction.compares) {
    compares += OperationsCost(state)(compare);
  }
  uint64_t highest = 0;
  for (const auto* branch : {&transaction.then_operations, &transaction.else_operations}) {
    OperationsCost cost_of(state);
    uint64_t cost = 0;
    for (const model::Operation& operation : *branch) cost += std::visit(cost_of, operation);
    highest = std::max(highest, cost);
  }
  return compares + highest;
}

uint64_t CostOfBody(const State& state, const model::CloseSession& close) {
  return CostOfEnding(state, close.session);
}

uint64_t CostOfBody(const State& state, const model::ExpireSessions& expire) {
  uint64_t cost = 1;
  for (const model::SessionId session : expire.sessions) cost += CostOfEnding(state, session);
  return cost;
}

uint64_t CostOfBody(const State& state, const model::Reap& reap) {
  uint64_t cost = 1;
  for (const model::Reap::Node& node : reap.nodes) {
    cost += 1 + CostOfBytes(node.path.size() + static_cast<size_t>(DataBytesAt(state, node.path)));
  }
  return cost;
}

template <class Body>
uint64_t CostOfBody(const State& state, const Body& body) {
  if constexpr (requires { body.path; }) return OperationsCost(state)(body);
  return 1;
}

// --- Queries ----------------------------------------------------------------------------------

const tree::Directory* DirectoryAt(const State& state, std::string_view path) {
  const tree::Node* node = state.tree().Find(path);
  return node == nullptr ? nullptr : node->directory();
}

uint64_t CostOfQuery(const State& state, const model::Get& get) {
  return OperationsCost(state)(get);
}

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
  return std::min<uint64_t>(model::kInspectedMax, inspect.only ? CostOfEnding(state, inspect.only)
                                                               : 1 + state.sessions().size());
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

uint64_t Machine::CostOf(const model::Command& command) const {
  return std::visit([this](const auto& body) { return CostOfBody(state_, body); }, command.body);
}

uint64_t Machine::CostOf(const model::Query& query) const {
  return std::visit([this](const auto& body) { return CostOfQuery(state_, body); }, query.body);
}

}  // namespace pando::machine
