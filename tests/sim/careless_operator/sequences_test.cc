// Goes through all sequences of an operator's steps, up to a length that the variable SLIPS sets
// (2). site.h has the steps and the rules.
#include <cstdio>
#include <cstdlib>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "sim/careless_operator/site.h"

namespace pando::sim {
namespace {

struct OperatorStep {
  std::string name;
  std::function<void(Site&)> run;
};

std::vector<OperatorStep> OperatorSteps(Site::Setup setup) {
  std::vector<OperatorStep> steps = {{"remove the last member", &Site::RemoveLastMember},
                                     {"reboot", &Site::Reboot},
                                     {"reboot with other volumes", &Site::RebootWithOtherVolumes},
                                     {"give address 2 away", &Site::GiveAddressToOtherEnsemble},
                                     {"bootstrap", &Site::Bootstrap},
                                     {"restore", &Site::Restore},
                                     {"restore offline", &Site::RestoreOffline},
                                     {"rolling update", &Site::RollingUpdate}};
  std::map<std::string, void (Site::*)(uint64_t)> of_one_host = {
      {"stop or start", &Site::StopOrStart},
      {"wipe", &Site::Wipe},
      {"unmount or mount", &Site::UnmountOrMount},
      {"old copy of", &Site::StartOldCopy},
      {"cut off or reconnect", &Site::CutOffOrReconnect},
      {"lose or correct the flags of", &Site::LoseOrCorrectFlags}};
  if (setup.upgraded) {
    steps.push_back({"finalize the upgrade", &Site::FinalizeUpgrade});
    of_one_host["roll back or upgrade"] = &Site::RollBackOrUpgrade;
  }
  for (const auto& [name, step] : of_one_host) {
    for (uint64_t id = 1; id <= Site::kHosts; ++id) {
      steps.push_back(
          {absl::StrCat(name, " ", id), [step = step, id](Site& site) { (site.*step)(id); }});
    }
  }
  return steps;
}

class CarelessOperatorTest : public testing::TestWithParam<Site::Setup> {
 protected:
  // Runs `sequence` and all that begin with it and have up to `more` further steps.
  void Explore(const std::vector<const OperatorStep*>& sequence, int more) {
    Site site(GetParam());
    std::string names;
    for (const OperatorStep* step : sequence) {
      absl::StrAppend(&names, step->name, "; ");
      if (!site.ended()) step->run(site);
      if (!site.ended()) site.Settle();
    }
    const bool goes_on = !site.ended();
    if (goes_on) site.Heal();
    if (site.failure().empty()) site.CheckRestore();
    EXPECT_EQ(site.failure(), "") << "after: " << names;
    ++outcomes_[site.excuse().empty() ? "checked to the end" : "ended because " + site.excuse()];
    if (!goes_on || more == 0 || !site.failure().empty()) return;
    for (const OperatorStep& step : steps_) {
      std::vector<const OperatorStep*> longer = sequence;
      longer.push_back(&step);
      Explore(longer, more - 1);
    }
  }

  const std::vector<OperatorStep> steps_ = OperatorSteps(GetParam());
  std::map<std::string, int> outcomes_;
};

TEST_P(CarelessOperatorTest, NoSequenceBreaksARule) {
  int length = 2;
  if (const char* given = std::getenv("SLIPS")) {
    ASSERT_TRUE(absl::SimpleAtoi(given, &length)) << "SLIPS must be a number";
  }
  Explore({}, length);
  for (const auto& [outcome, count] : outcomes_) std::printf("%6d %s\n", count, outcome.c_str());
}

INSTANTIATE_TEST_SUITE_P(Setups, CarelessOperatorTest,
                         testing::Values(Site::Setup{.grown = false, .has_id = false},
                                         Site::Setup{.grown = true, .has_id = false},
                                         Site::Setup{.grown = false, .has_id = true},
                                         Site::Setup{.grown = true, .has_id = true},
                                         Site::Setup{.has_id = true, .upgraded = true}),
                         [](const auto& setup) {
                           return absl::StrCat(setup.param.grown ? "Grown" : "Three",
                                               setup.param.has_id ? "WithId" : "WithoutId",
                                               setup.param.upgraded ? "Upgraded" : "");
                         });

}  // namespace
}  // namespace pando::sim
