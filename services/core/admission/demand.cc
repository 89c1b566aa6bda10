#include "admission/demand.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>

#include "acl/membership.h"
#include "acl/permission.h"
#include "machine/operation_traits.h"
#include "model/limits.h"

namespace pando::admission {
namespace {

// What each command costs in addition to 1 for each operation, because it is logged, replicated and
// stored.
constexpr int64_t kCommandCost = 5;
constexpr int64_t kWrittenBytesPerCost = 2 * model::kKiB;
constexpr size_t kReplyBytesPerCost = 4 * model::kKiB;
// What each new watch costs in addition to 1 for each target.
constexpr int64_t kWatchCost = 2;
// The cost of walking a subtree, which may be large.
constexpr int64_t kWalkCost = 16;

std::optional<Demand> DemandOfRead(const model::Namespaces& namespaces, std::string_view path,
                                   const std::vector<model::Identity>& identities, int64_t cost) {
  if (acl::IsSuper(identities)) return std::nullopt;
  const model::Namespace* space = namespaces.Of(path);
  const bool member =
      space != nullptr && acl::RoleIn(*space, identities) != model::NamespaceRole::kNone;
  return Demand{.tenant = member ? space->id : model::NamespaceId(), .cost = cost};
}

// Adds up the demand of the operations of one command. It lives for one call of DemandOf.
class CommandDemand {
 public:
  CommandDemand(const model::Namespaces& namespaces, const std::vector<model::Identity>& identities)
      : namespaces_(namespaces), identities_(identities) {}

  void Add(const machine::IsOperation auto& operation) {
    Enter(machine::NamespaceOf(namespaces_, operation));
    ++operations_;
    if (machine::IsWrite(operation)) ++writes_;
    bytes_ += operation.path.size() + machine::DataBytesOf(operation);
  }
  void Add(const model::Transaction& transaction) {
    for (const auto* branch : {&transaction.then_operations, &transaction.else_operations}) {
      for (const model::Operation& operation : *branch) {
        std::visit([this](const auto& one) { Add(one); }, operation);
      }
      EndBranch();
    }
    for (const model::Compare& compare : transaction.compares) Enter(namespaces_.Of(compare.path));
    operations_ += static_cast<int64_t>(transaction.compares.size());
  }

  std::optional<Demand> Finish() {
    EndBranch();
    if (several_) ChooseTightestRate();
    if (!acl::IsSuper(identities_)) {
      demand_.cost = kCommandCost + operations_ + demand_.bytes / kWrittenBytesPerCost;
    } else if (!demand_.tenant) {
      return std::nullopt;
    }
    return std::move(demand_);
  }

 private:
  // Notes that the command names a path in `space`, which is null for a path outside of all
  // namespaces. A namespace of which the caller is not a member is ignored.
  void Enter(const model::Namespace* space) {
    if (space == nullptr || std::exchange(last_, space) == space) return;
    auto& rates = demand_.rates;
    if (std::find(rates.begin(), rates.end(), space->id) != rates.end()) return;
    const model::NamespaceRole role = acl::RoleIn(*space, identities_);
    if (role == model::NamespaceRole::kNone) return;
    if (!demand_.tenant) demand_.tenant = space->id;
    several_ = several_ || demand_.tenant != space->id;
    if (role >= model::NamespaceRole::kWrite) rates.push_back(space->id);
  }
  // Makes the namespace whose rate needs the longest for the command its tenant. A command waits in
  // the queue of its tenant, and must not block that queue while it waits for the rate of another
  // namespace.
  void ChooseTightestRate() {
    const auto microseconds = [](int64_t amount, int64_t per_second) {
      return per_second == 0 ? 0 : 1 + amount * 1'000'000 / per_second;
    };
    int64_t longest = 0;
    for (const model::NamespaceId id : demand_.rates) {
      const model::NamespaceLimits& limits = namespaces_.Find(id)->limits;
      const int64_t time = std::max(microseconds(demand_.writes, limits.writes_per_second),
                                    microseconds(demand_.bytes, limits.write_bytes_per_second));
      if (time <= longest) continue;
      longest = time;
      demand_.tenant = id;
    }
  }
  void EndBranch() {
    demand_.writes = std::max({demand_.writes, std::exchange(writes_, 0), int64_t{1}});
    demand_.bytes = std::max(demand_.bytes, static_cast<int64_t>(std::exchange(bytes_, 0)));
  }

  const model::Namespaces& namespaces_;
  const std::vector<model::Identity>& identities_;
  Demand demand_;
  // The last namespace that was passed to Enter.
  const model::Namespace* last_ = nullptr;
  // True if the command names more than one namespace of which its caller is a member.
  bool several_ = false;
  int64_t operations_ = 0;
  // The writes and the bytes of the branch that is being added.
  int64_t writes_ = 0;
  size_t bytes_ = 0;
};

}  // namespace

std::optional<Demand> DemandOf(const model::Namespaces& namespaces, const io::Request& request) {
  if (const auto* command = std::get_if<model::Command>(&request.body)) {
    return DemandOf(namespaces, *command);
  }
  if (const auto* query = std::get_if<model::Query>(&request.body)) {
    return DemandOf(namespaces, *query);
  }
  if (const auto* large = std::get_if<io::LargeWalk>(&request.body)) {
    return DemandOfRead(namespaces, large->walk.path, large->identities, kWalkCost);
  }
  return std::nullopt;
}

std::optional<Demand> DemandOf(const model::Namespaces& namespaces, const model::Command& command) {
  return std::visit(
      [&]<class Body>(const Body& body) -> std::optional<Demand> {
        if constexpr (machine::IsOperation<Body> || std::is_same_v<Body, model::Transaction>) {
          CommandDemand demand(namespaces, command.identities);
          demand.Add(body);
          return demand.Finish();
        }
        return std::nullopt;
      },
      command.body);
}

std::optional<Demand> DemandOf(const model::Namespaces& namespaces, const model::Query& query) {
  return std::visit(
      [&](const auto& body) -> std::optional<Demand> {
        if constexpr (requires { body.path; }) {
          return DemandOfRead(namespaces, body.path, query.identities, 1);
        } else if constexpr (requires { body.paths; }) {
          if (body.paths.empty()) return std::nullopt;
          return DemandOfRead(namespaces, body.paths.front(), query.identities,
                              static_cast<int64_t>(body.paths.size()));
        } else if constexpr (requires { body.reads; }) {
          if (body.reads.empty()) return std::nullopt;
          const std::string_view first = std::visit(
              [](const auto& one) -> std::string_view { return one.path; }, body.reads.front());
          return DemandOfRead(namespaces, first, query.identities, std::ssize(body.reads));
        }
        return std::nullopt;
      },
      query.body);
}

std::optional<Demand> DemandOf(const model::Namespaces& namespaces,
                               const std::vector<model::WatchTarget>& targets, bool send_initial,
                               const std::vector<model::Identity>& identities) {
  if (targets.empty()) return std::nullopt;
  return DemandOfRead(
      namespaces, targets.front().path, identities,
      kWatchCost + static_cast<int64_t>(targets.size()) + (send_initial ? kWalkCost : 0));
}

int64_t CostOfReply(const model::Reply& reply) {
  const auto* count = std::get_if<model::CountResult>(&reply.result);
  // The reply to a count is small, but counting has visited each node.
  if (count != nullptr) return count->nodes / 32;
  return static_cast<int64_t>(model::BytesOf(reply) / kReplyBytesPerCost);
}

}  // namespace pando::admission
