// A namespace shuts a client out, and lets it in again.
#include <atomic>
#include <future>
#include <stop_token>
#include <string>
#include <thread>

#include "log_lines.h"
#include "pando/client/discovery.h"
#include "pando/client/lock.h"
#include "pando/client/observer.h"
#include "pando/client/registration.h"
#include "world.h"

namespace pando::client {
namespace {

// Stays in the election /boss on a thread of its own.
class Candidate {
 public:
  Candidate(Session* session, const std::string& name)
      : terms_(session->Leaderships("/boss", name)),
        thread_([this](const std::stop_token& stop) { Run(stop); }) {}

  bool leads() const { return leads_; }
  absl::Status status() const { return terms_.status(); }

 private:
  void Run(const std::stop_token& stop) {
    absl::StatusOr<Leadership*> term;
    while ((term = terms_.Next(stop)).ok()) {
      leads_ = true;
      while ((*term)->is_held() && !stop.stop_requested()) {
        std::this_thread::sleep_for(milliseconds(5));
      }
      leads_ = false;
    }
    EXPECT_THAT(term, FailedWith(Reason::kClosed));
  }

  Leaderships terms_;
  std::atomic<bool> leads_ = false;
  std::jthread thread_;
};

// Each test has a namespace with the members ann and bob.
class Revocation : public World {
 protected:
  void SetUp() override {
    World::SetUp();
    top_ = root_ + "/shop";
    Ask("enclose " + top_);
    Grant("ann");
    Grant("bob");
  }

  void Grant(const std::string& user) { Ask("grant " + top_ + " " + user + ":secret"); }
  void Revoke(const std::string& user) { Ask("revoke " + top_ + " " + user + ":secret"); }

  // Connects with the namespace as the root. The leader knows every grant that has been made.
  std::unique_ptr<Session> ConnectAs(const std::string& user, Options options = {}) {
    if (options.endpoints.empty()) options.endpoints = {endpoints()[Leader() - 1]};
    options.endpoints.back() += top_;
    options.identities = {"digest:" + user + ":secret"};
    return Connect(options);
  }

  template <class... Objects>
  bool AllShow(Reason reason, const Objects&... objects) {
    return Eventually([&] { return ((ReasonOf(objects.status()) == reason) && ...); });
  }

 private:
  std::string top_;
};

TEST_F(Revocation, AccessRevoked) {
  LogLines log;
  const std::string front = Front(Leader());
  const auto ann = ConnectAs("ann", {.endpoints = {front}, .log = log.Sink()});
  const auto bob = ConnectAs("bob");
  const Candidate candidate(ann.get(), "ann");
  ASSERT_TRUE(Eventually([&] { return candidate.leads(); }));
  const auto registration = Must(ann->Register("/web/ann", "address"));
  const auto members = Must(ann->Discover("/web"));
  const auto observer = Must(ann->Observe("/boss"));
  const auto next_leader = [&] {
    return Must(observer->Next(kPatience)).value_or(v1::ElectionLeader()).data();
  };
  EXPECT_EQ(next_leader(), "ann");
  auto standing = std::async(std::launch::async, [&] {
    return bob->Campaign("/boss", {.data = "bob", .timeout = kPatience});
  });

  Revoke("ann");
  auto leadership = Must(standing.get());
  EXPECT_TRUE(AllShow(Reason::kPermissionDenied, candidate, *registration, *members, *observer));
  EXPECT_FALSE(candidate.leads());
  EXPECT_FALSE(registration->is_registered());
  EXPECT_TRUE(members->is_stale());
  EXPECT_TRUE(Eventually([&] { return !Exists(bob.get(), "/web/ann"); }));
  Must(bob->Create("/web/bob", "", {.create_parents = true}));
  Ask("calm " + front);
  EXPECT_EQ(log.Count("^WARNING .* is denied"), 4);

  Grant("ann");
  EXPECT_TRUE(AllShow(Reason::kNone, candidate, *registration, *members, *observer));
  EXPECT_TRUE(Eventually([&] { return members->Members().size() == 2 && !members->is_stale(); }));
  EXPECT_TRUE(registration->is_registered());
  EXPECT_EQ(next_leader(), "bob");
  leadership = nullptr;
  EXPECT_TRUE(Eventually([&] { return candidate.leads(); }));
  EXPECT_EQ(log.Count("^ERROR|SUSPENDED"), 0);
}

TEST_F(Revocation, ObjectsComeBackAfterTheirSessionWasLostAndItsSuccessorRefused) {
  for (const bool reopen : {false, true}) {
    const std::string front = Front(Leader());
    const auto ann = ConnectAs("ann", {.endpoints = {front}, .reopen = reopen});
    const auto events = ann->Events();
    const Candidate candidate(ann.get(), "ann");
    ASSERT_TRUE(Eventually([&] { return candidate.leads(); }));
    const auto registration = Must(ann->Register("/web/ann"));
    const auto members = Must(ann->Discover("/web"));
    Revoke("ann");
    Expire(ann->id());
    ASSERT_TRUE(Until(events.get(), SessionEvent::kLost, kPatience));
    EXPECT_THAT(ann->Cache("/web"), FailedWith(Reason::kPermissionDenied));
    EXPECT_TRUE(AllShow(Reason::kPermissionDenied, candidate, *registration, *members));
    Ask("calm " + front);

    Grant("ann");
    EXPECT_TRUE(AllShow(Reason::kNone, candidate, *registration, *members));
    EXPECT_TRUE(Eventually([&] { return candidate.leads() && members->Members().size() == 1; }));
    EXPECT_EQ(ann->Get("/web/ann").ok(), reopen);
  }
}

TEST_F(Revocation, CandidateThatHasOnlyWaitedComesBack) {
  const auto ann = ConnectAs("ann"), bob = ConnectAs("bob");
  auto leadership = Must(bob->Campaign("/boss"));
  const auto places = Must(bob->Watch({WatchChildren("/boss")}));
  const Candidate candidate(ann.get(), "ann");
  // The candidate tries once, leaves the queue, and enters it again to wait.
  for (int i = 0; i < 3; ++i) Must(places->Next(kPatience));
  Revoke("ann");
  EXPECT_TRUE(AllShow(Reason::kPermissionDenied, candidate));
  leadership = nullptr;
  Grant("ann");
  EXPECT_TRUE(Eventually([&] { return candidate.leads(); }));
}

TEST_F(Revocation, HolderMayKeepItsPlaceUntilItHasStopped) {
  const auto ann = ConnectAs("ann"), bob = ConnectAs("bob");
  const WaitOptions keeping{.release_when_shut_out = false};
  const auto released = Must(ann->Lock("/released", {}, keeping));
  const auto closed = Must(ann->Lock("/closed", {}, keeping));
  Revoke("ann");
  EXPECT_TRUE(Eventually([&] { return !released->loss().ok() && !closed->loss().ok(); }));
  EXPECT_TRUE(IsLockBusy(bob->Lock("/released", {}, {.timeout = milliseconds(300)}).status()));
  EXPECT_TRUE(released->Release().ok());
  Must(bob->Lock("/released", {}, {.timeout = seconds(0)}));
  ann->Close();
  Must(bob->Lock("/closed", {}, {.timeout = seconds(3)}));
}

TEST_F(Revocation, ClosingARegistrationRemovesANodeThatItMayNotRead) {
  const auto ann = ConnectAs("ann");
  const auto registration = Must(ann->Register("/web/ann"));
  Must(ann->SetAcl(SetAclOf("/web/ann", "world:anyone:w")));
  EXPECT_TRUE(registration->Close().ok());
  EXPECT_FALSE(Exists(ann.get(), "/web/ann"));
}

}  // namespace
}  // namespace pando::client
