// The data that a transaction has read, as its retry gets it.
#include <cstdint>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "machine/testing/machine_fixture.h"
#include "model/limits.h"
#include "model/machine_version.h"

namespace pando::machine {
namespace {

class KeptReads : public MachineFixture {
 protected:
  explicit KeptReads(uint32_t version = model::kKeptDataVersion) {
    Do(model::SetMachineVersion{version});
  }

  // Sends the transaction with this session and request id. It reads all of `paths`.
  model::Reply Read(model::SessionId session, uint64_t request,
                    const std::vector<std::string>& paths = {"/job"}) {
    session_ = session;
    request_ = model::RequestId(request);
    model::Transaction transaction;
    for (const std::string& path : paths)
      transaction.then_operations.emplace_back(model::Get{path});
    model::Reply reply = Do(transaction);
    session_ = {};
    request_ = {};
    return reply;
  }
};

TEST_F(KeptReads, ARetryGetsTheWholeFirstReply) {
  Create("/job", "work");
  Create("/empty", "");
  Create("/null", std::nullopt);
  const model::SessionId session = Open();
  const model::Reply first = Read(session, 1, {"/null", "/job", "/empty"});
  ASSERT_EQ(std::get<model::TransactionResult>(first.result).results[1].data.Copy(), "work");
  Delete("/job");
  EXPECT_EQ(Read(session, 1, {"/null", "/job", "/empty"}), first);
}

TEST_F(KeptReads, DataBeyondTheLimitMakesTheRetryFail) {
  const model::SessionId session = Open();
  Create("/job", std::string(model::kKeptDataBytesMax, 'x'));
  const model::Reply fits = Read(session, 1);
  EXPECT_EQ(Read(session, 1), fits);
  Set("/job", std::string(model::kKeptDataBytesMax + 1, 'x'));
  const model::Reply first = Read(session, 2);
  const model::Reply again = Read(session, 2);
  EXPECT_TRUE(first.ok());
  EXPECT_EQ(again.error.reason, model::Reason::kResponseLost);
  EXPECT_TRUE(again.error.maybe_applied);
  EXPECT_EQ(again.revision, first.revision);
}

TEST_F(KeptReads, ASessionThatAcknowledgesNothingLosesOnlyItsOldestData) {
  Create("/job", std::string(model::kKeptDataBytesMax - 8, 'x'));
  const model::SessionId quiet = Open();
  const model::SessionId busy = Open();
  ASSERT_TRUE(Read(quiet, 1).ok());
  constexpr uint64_t kFitting = model::kKeptDataOfSessionBytesMax / model::kKeptDataBytesMax;
  for (uint64_t request = 1; request <= kFitting + 1; ++request) {
    ASSERT_TRUE(Read(busy, request).ok());
  }
  EXPECT_EQ(Read(busy, 1).error.reason, model::Reason::kResponseLost);
  EXPECT_TRUE(Read(busy, 2).ok());
  EXPECT_TRUE(Read(quiet, 1).ok());
}

TEST_F(KeptReads, ManySessionsLoseTheOldestDataAndFreeItWhenTheyEnd) {
  Create("/job", std::string(model::kKeptDataBytesMax - 8, 'x'));
  std::vector<model::SessionId> sessions;
  while (sessions.size() <= model::kKeptDataOfAllBytesMax / model::kKeptDataBytesMax) {
    ASSERT_TRUE(Read(sessions.emplace_back(Open()), 1).ok());
  }
  EXPECT_EQ(Read(sessions[0], 1).error.reason, model::Reason::kResponseLost);
  Do(model::CloseSession{sessions.back()});
  ASSERT_TRUE(Read(Open(), 1).ok());
  EXPECT_TRUE(Read(sessions[1], 1).ok());
}

TEST_F(KeptReads, LargeReadsDisplaceNoSmallOne) {
  Create("/small", "work");
  Create("/job", std::string(model::kKeptDataBytesMax, 'x'));
  const model::SessionId worker = Open();
  ASSERT_TRUE(Read(worker, 1, {"/small"}).ok());
  for (size_t i = 0; i <= model::kKeptDataOfAllBytesMax / model::kKeptDataBytesMax; ++i) {
    ASSERT_TRUE(Read(Open(), 1).ok());
    if (i <= model::kKeptDataOfSessionBytesMax / model::kKeptDataBytesMax) Read(worker, 2 + i);
  }
  EXPECT_TRUE(Read(worker, 1, {"/small"}).ok());
}

class KeptReadsOfAnUpgrade : public KeptReads {
 protected:
  KeptReadsOfAnUpgrade() : KeptReads(model::kKeptDataVersion - 1) {}
};

TEST_F(KeptReadsOfAnUpgrade, ARetryFailsInsteadOfLackingItsData) {
  Create("/job", "work");
  const model::SessionId session = Open();
  ASSERT_TRUE(Read(session, 1).ok());
  EXPECT_EQ(Read(session, 1).error.reason, model::Reason::kResponseLost);
}

}  // namespace
}  // namespace pando::machine
