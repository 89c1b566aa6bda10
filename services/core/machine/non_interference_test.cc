// Two machines differ only inside a namespace. Whatever an outsider asks of both, it must get the
// same replies from them, and leave the namespace as it is.
#include <array>
#include <cstdint>
#include <random>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "gtest/gtest.h"
#include "machine/machine.h"
#include "model/machine_version.h"

namespace pando::machine {
namespace {

class TwoSecrets {
 public:
  explicit TwoSecrets(uint32_t seed) : random_(seed) {
    Both(model::Bootstrap{model::ClusterId(1)});
    Both(model::SetMachineVersion{model::kNamespacesVersion});
    Both(model::Create{.path = "/zookeeper/quota/p/s", .create_parents = true});
    Both(model::CreateNamespace{"/p/s"});
    for (model::SessionId* session : {&member_, &outsider_}) {
      Both(model::OpenSession{10'000, std::string(32, 't')});
      *session = model::SessionId(machines_[0].applied().value());
    }
    for (Machine& machine : machines_) {
      for (int i = 0; i < 12; ++i) Apply(&machine, super_, member_, SecretWrite());
    }
  }

  void Step() {
    const std::array<model::Reply, 2> before = Secrets();
    const model::CommandBody command = Command();
    const model::Command estimated{.identities = stranger_, .body = command};
    EXPECT_EQ(machines_[0].GrowthOf(estimated), machines_[1].GrowthOf(estimated));
    EXPECT_EQ(Apply(machines_.data(), stranger_, outsider_, command),
              Apply(&machines_[1], stranger_, outsider_, command));
    const model::Query query{.identities = stranger_, .session = outsider_, .body = Query()};
    EXPECT_EQ(machines_[0].Query(query), machines_[1].Query(query));
    const std::array<model::Reply, 2> after = Secrets();
    for (size_t i = 0; i < 2; ++i) EXPECT_EQ(before[i].result, after[i].result);
  }

 private:
  size_t Below(size_t bound) { return random_() % bound; }
  bool Yes() { return Below(2) == 0; }

  static model::Reply Apply(Machine* machine, const std::vector<model::Identity>& identities,
                            model::SessionId session, const model::CommandBody& body) {
    return machine
        ->Apply(machine->applied() + 1,
                {.identities = identities, .session = session, .body = body})
        .reply;
  }
  void Both(const model::CommandBody& body) {
    for (Machine& machine : machines_) EXPECT_TRUE(Apply(&machine, super_, {}, body).ok());
  }
  std::array<model::Reply, 2> Secrets() const {
    const model::Query walk{.identities = super_, .body = model::Walk{"/p/s", 0, false, true}};
    return {machines_[0].Query(walk), machines_[1].Query(walk)};
  }

  std::string Inside() {
    static constexpr const char* kPaths[] = {"/p/s",     "/p/s/a",   "/p/s/b",
                                             "/p/s/a/a", "/p/s/a/b", "/zookeeper/quota/p/s/a"};
    return kPaths[Below(std::size(kPaths))];
  }
  std::string Path() {
    static constexpr const char* kPaths[] = {"/",
                                             "/p",
                                             "/p/",
                                             "/p/s/",
                                             "/p/s/a/",
                                             "/p/s2",
                                             "/p/s2/a",
                                             "/p//s/a",
                                             "/p/s2/../s/a",
                                             "p/s/a",
                                             "/zookeeper",
                                             "/zookeeper/quota",
                                             "/zookeeper/quota/p",
                                             "/zookeeper/quota/p/s"};
    return Yes() ? Inside() : kPaths[Below(std::size(kPaths))];
  }
  model::CommandBody SecretWrite() {
    const std::string data(Below(4), 'x');
    if (Yes()) return model::Set{Inside(), data};
    return model::Create{
        .path = Inside(),
        .data = data,
        .kind = Yes() ? model::NodeKind::kEphemeral : model::NodeKind::kPersistent};
  }

  model::Operation Operation() {
    switch (Below(std::variant_size_v<model::Operation>)) {
      case 0:
        return model::Create{.path = Path(),
                             .sequential = Below(4) == 0,
                             .create_parents = Yes(),
                             .if_not_exists = Yes()};
      case 1:
        return model::Set{Path(), "y"};
      case 2:
        return model::Delete{Path(), {}, Yes(), static_cast<uint32_t>(Below(6))};
      case 3:
        return model::SetAcl{Path(), model::OpenAcl(), {}, Yes()};
      case 4:
        return model::Check{Path(), 0};
      case 5:
        return model::Get{Path()};
      case 6:
        return model::CheckAbsent{Path()};
      default:
        static_assert(std::variant_size_v<model::Operation> == 8, "add the new operation");
        return model::ImportStat{Path(), 9};
    }
  }
  model::CommandBody Command() {
    if (Yes()) {
      return std::visit(
          [](const auto& operation) -> model::CommandBody {
            if constexpr (requires { model::CommandBody(operation); }) return operation;
            return model::Noop{};
          },
          Operation());
    }
    model::Transaction transaction{.then_operations = {Operation(), Operation()}};
    if (Yes()) transaction.compares.push_back({.path = Path(), .number = 1});
    return transaction;
  }
  // Those about sessions are for administrators, and GetRevision shows no node.
  model::QueryBody Query() {
    static_assert(std::variant_size_v<model::QueryBody> == 13, "add the new query");
    switch (Below(10)) {
      case 0:
        return model::Get{Path()};
      case 1:
        return model::List{.path = Path(), .with_stat = true, .with_data = true};
      case 2:
        return model::GetAcl{Path()};
      case 3:
        return model::Walk{Path(), 0, false, true};
      case 4:
        return model::ListNames{Path(), static_cast<model::ListNames::Only>(Below(3))};
      case 5:
        return model::CountDescendants{Path()};
      case 6:
        return model::ListEphemerals{member_, "/"};
      case 7:
        return model::GetStats{{Path(), Path()}};
      case 8:
        return model::ReadMany{
            {model::Get{Path()},
             model::ListNames{
                 .path = Path(), .with_stat = true, .with_data = true, .data_bytes_max = Below(8)}},
            10'000};
      default:
        return model::ListNamespaces{Yes() ? Path() : ""};
    }
  }

  const std::vector<model::Identity> super_ = {{"super", ""}};
  const std::vector<model::Identity> stranger_ = {{"world", "anyone"}, {"sasl", "eve"}};
  std::mt19937 random_;
  std::array<Machine, 2> machines_;
  model::SessionId member_;
  model::SessionId outsider_;
};

TEST(NonInterference, AnOutsiderLearnsAndChangesNothing) {
  for (uint32_t seed = 1; seed <= 40 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    TwoSecrets secrets(seed);
    for (int i = 0; i < 100 && !HasFailure(); ++i) secrets.Step();
  }
}

}  // namespace
}  // namespace pando::machine
