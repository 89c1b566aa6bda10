#include "takeover/agreement.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>
#include <string>
#include <vector>

#include "base/read_file.h"
#include "takeover/encoding.h"

namespace pando::takeover {
namespace {

using model::ServerId;

Position At(uint64_t epoch, uint64_t counter) { return {epoch, epoch << 32 | counter}; }

// Servers are named by their index here, and have the id index + 1.
class Replacement {
 public:
  explicit Replacement(const std::vector<std::optional<Position>>& positions) {
    model::Membership members;
    for (size_t id = 1; id <= positions.size(); ++id) {
      members.members.push_back({.id = ServerId(id), .peer_address = std::to_string(id) + ":2888"});
    }
    for (const std::optional<Position>& position : positions) {
      published.push_back({{ServerId(published.size() + 1), members, position}});
    }
  }

  Report& operator[](size_t server) { return published[server].back(); }

  void Step(size_t server, const std::vector<Report>& seen) {
    Report next = (*this)[server];
    if (next.record.phase == Phase::kDecided) return;
    next.record = NextRecord(
        next, seen, {.quorum = published.size() / 2 + 1, .may_preempt = true, .random = ++steps_});
    if (next != (*this)[server]) published[server].push_back(next);
  }

  void Run(const std::vector<size_t>& servers) {
    for (int round = 0; round < 10; ++round) {
      for (const size_t server : servers) {
        std::vector<Report> seen;
        for (const size_t other : servers) {
          if (other != server) seen.push_back((*this)[other]);
        }
        Step(server, seen);
      }
    }
  }

  std::vector<std::vector<Report>> published;  // by each server, the oldest first

 private:
  uint64_t steps_ = 0;
};

TEST(Agreement, AMinorityFencesNothing) {
  Replacement servers({At(1, 5), At(1, 5), At(1, 5), At(1, 5)});
  servers.Run({0, 1});
  EXPECT_EQ(servers[0].record, Record());
  EXPECT_EQ(servers[1].record, Record());
}

TEST(Agreement, TheEpochCountsBeforeTheZxidAndALatecomerChangesNothing) {
  Replacement servers({Position{2, At(1, 5).zxid}, At(1, 9), At(2, 1)});
  servers.Run({0, 1});
  servers.Run({1, 2});
  EXPECT_EQ(servers[2].record.phase, Phase::kDecided);
  EXPECT_EQ(servers[2].record.plan.source, ServerId(1));
}

TEST(Agreement, ServersWithoutDataCountOnlyIfNoneHasAny) {
  Replacement one_left({At(1, 5), {}, {}});
  one_left.Run({0, 1, 2});
  for (size_t i = 0; i < 3; ++i) EXPECT_EQ(one_left[i].record, Record());
  Replacement fresh({{}, {}, {}});
  fresh.Run({0, 1});
  EXPECT_EQ(fresh[0].record, Record());
  fresh.Run({0, 1, 2});
  EXPECT_EQ(fresh[0].record.phase, Phase::kDecided);
  EXPECT_FALSE(fresh[0].record.plan.source);
}

TEST(Agreement, AServerWithOtherVotersDoesNotCount) {
  Replacement servers({At(1, 5), At(1, 5), At(1, 5)});
  servers[1].configured.members.back().role = model::Member::Role::kLearner;
  servers.Run({0, 1});
  EXPECT_EQ(servers[0].record, Record());
}

TEST(Agreement, ADecisionFromBeforeAMoveBackIsIgnored) {
  Replacement servers({At(1, 5), At(1, 5), At(1, 5)});
  servers.Run({0, 1, 2});
  for (const size_t back : {0U, 1U}) {
    servers[back].record = {};
    servers[back].position = At(300, 7);
  }
  servers.Run({0, 1, 2});
  EXPECT_EQ(servers[0].record.plan.position, At(300, 7));
}

TEST(Agreement, OthersSupplyTheHostOfAWildcard) {
  Replacement servers({At(1, 5), At(1, 6), At(1, 5)});
  for (size_t i = 0; i < 3; ++i) servers[i].configured.members[i].peer_address.clear();
  servers.Run({0, 1});
  ASSERT_EQ(servers[0].record.plan.members.members.size(), 3U);
  for (const model::Member& member : servers[0].record.plan.members.members) {
    EXPECT_EQ(member.peer_address, std::to_string(member.id.value()) + ":2888");
  }
}

TEST(Agreement, AllDecideOnOnePlanWithEveryCommittedWriteWhateverReportsTheySee) {
  for (uint64_t seed = 0; seed < 400; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937_64 random(seed);
    std::vector<std::optional<Position>> positions(3 + random() % 3);
    std::vector<size_t> all;
    for (std::optional<Position>& position : positions) {
      position = At(1, random() % 8);
      all.push_back(all.size());
    }
    Replacement servers(positions);
    for (int step = 0; step < 150; ++step) {
      const size_t server = random() % all.size();
      std::vector<Report> seen;
      for (const size_t other : all) {
        const std::vector<Report>& reports = servers.published[other];
        size_t index = random() % 4 == 0 ? random() % reports.size() : reports.size() - 1;
        // A decision stays hidden, so that the others have to come to their own.
        index -= reports[index].record.phase == Phase::kDecided;
        if (other != server && random() % 2 == 0) seen.push_back(reports[index]);
      }
      servers.Step(server, seen);
    }
    servers.Run(all);
    std::ranges::sort(positions);
    for (const size_t server : all) {
      ASSERT_EQ(servers[server].record.phase, Phase::kDecided);
      ASSERT_EQ(servers[server].record.plan, servers[0].record.plan);
    }
    ASSERT_GE(servers[0].record.plan.position, *positions[(all.size() - 1) / 2]);
  }
}

TEST(TakeoverEncoding, KeepsEveryFieldAndNoticesDamageInAFence) {
  Replacement servers({At(1, 5), At(2, 6), {}});
  servers.Run({0, 1});
  for (const Report& report : servers.published[1]) {
    EXPECT_EQ(DecodeReport(EncodeReport(report)), report);
    const std::string fence = EncodeFence(report.record);
    EXPECT_EQ(DecodeFence(fence), report.record);
    for (size_t i = 0; i < fence.size(); ++i) {
      std::string damaged = fence;
      damaged[i] ^= 1;
      EXPECT_FALSE(DecodeFence(damaged));
      EXPECT_FALSE(DecodeFence(fence.substr(0, i)));
    }
  }
}

TEST(TakeoverEncoding, ReadsAFenceOfVersion1) {
  const std::optional<Record> record =
      DecodeFence(base::ReadFileBytes(PANDO_TESTDATA "/fence-1", kReportBytesMax).value_or(""));
  ASSERT_TRUE(record);
  EXPECT_EQ(record->phase, Phase::kDone);
  EXPECT_EQ(record->plan.source, ServerId(2));
  EXPECT_EQ(record->plan.position.epoch, 2U);
  EXPECT_EQ(record->plan.members.members.size(), 3U);
}

}  // namespace
}  // namespace pando::takeover
