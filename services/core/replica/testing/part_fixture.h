// PartTest: a fixture for the parts of a replica: server 1, with the real Raft and machine, and
// adapters that record what they are told. The test plays the other servers.
#ifndef PANDO_REPLICA_TESTING_PART_FIXTURE_H_
#define PANDO_REPLICA_TESTING_PART_FIXTURE_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "codec/command.h"
#include "codec/membership.h"
#include "gtest/gtest.h"
#include "replica/context.h"

namespace pando::replica {

struct RecordingPeers : io::Peers {
  void SetPeers(io::PeerHello, std::vector<io::PeerAddress> peers) override {
    wanted = std::move(peers);
  }
  void Send(model::ServerId, std::vector<io::PeerMessage> messages) override {
    for (io::PeerMessage& message : messages) sent.push_back(std::move(message));
  }
  bool IsCongested(model::ServerId) override { return false; }
  void Refuse(io::ChannelId channel, io::Refusal refusal, std::string) override {
    refused.emplace_back(channel, refusal);
  }
  void RefuseEnsemble(io::ChannelId channel, std::string,
                      std::shared_ptr<const model::EnsembleSummary>) override {
    refused.emplace_back(channel, io::Refusal::kWrongCluster);
  }
  std::shared_ptr<io::ScanSink> SendSnapshot(model::ServerId) override { return nullptr; }

  std::vector<io::PeerAddress> wanted;
  std::vector<io::PeerMessage> sent;
  std::vector<std::pair<io::ChannelId, io::Refusal>> refused;
};

struct RecordingStore : io::Store {
  void Write(io::StoreWrite) override {}
  void ReadChanges(model::Revision, size_t) override {}
  void StartScan(io::Scan) override { ++scans; }
  void Install(io::InstallId install) override { installed.push_back(install); }
  void Discard(io::InstallId install) override { discarded.push_back(install); }

  int scans = 0;
  std::vector<io::InstallId> installed;
  std::vector<io::InstallId> discarded;
};

class PartTest : public testing::Test {
 protected:
  // The membership has `voters` voters, and then `learners` learners.
  explicit PartTest(uint64_t voters, uint64_t learners = 0) {
    Options options;
    options.id = model::ServerId(1);
    options.storage = model::StorageId(101);
    options.start = model::StartCount(1);
    options.self = MemberOf(1);
    recovered_.machine = std::make_unique<machine::Machine>();
    recovered_.raft.first_on_disk = model::Revision(1);
    recovered_.formation.emplace().complete = true;
    for (uint64_t id = 1; id <= voters + learners; ++id) {
      recovered_.formation->members.members.push_back(MemberOf(id));
      if (id > voters) {
        recovered_.formation->members.members.back().role = model::Member::Role::kLearner;
      }
    }
    Observer observer;
    observer.on_exit = [this](base::ExitStatus, const std::string& why) { stop_reason_ = why; };
    ctx_ = std::make_unique<Context>(
        std::move(options), &recovered_, Adapters{.store = &store_, .peers = &network_},
        std::move(observer), base::Rng(1), base::Instant(), &no_watches_);
  }

  static model::Member MemberOf(uint64_t id) {
    return {.id = model::ServerId(id),
            .storage = model::StorageId(100 + id),
            .peer_address = absl::StrCat("host", id, ":7401"),
            .version_min = 1,
            .version_max = model::kNewestVersion};
  }
  static io::PeerHello HelloOf(uint64_t id) {
    return {.id = model::ServerId(id),
            .storage = model::StorageId(100 + id),
            .start = model::StartCount(1),
            .self = MemberOf(id)};
  }

  void Pass(base::Duration time) { ctx_->now_ = ctx_->now_ + time; }
  // REQUIRES: server 1 is the only voter.
  void Lead() {
    ctx_->raft.Tick(ctx_->now());
    Commit();
    ctx_->StartLeading();
    ASSERT_TRUE(ctx_->IsLeaderReady());
  }
  void Follow(uint64_t leader) {
    ctx_->raft.Receive(ctx_->now(), model::ServerId(leader),
                       raft::Heartbeat{.term = model::Term(1)});
    ASSERT_TRUE(ctx_->Follows());
  }
  // Reports Raft's appends as durable, and applies what it then commits.
  void Commit() {
    raft::Raft& raft = ctx_->raft;
    for (raft::Output output = raft.Take(ctx_->now()); !output.empty();
         output = raft.Take(ctx_->now())) {
      if (output.append) raft.Persisted(ctx_->now(), output.append->id);
      for (const raft::EntryRef& entry : output.committed) Apply(*entry);
    }
  }
  // Returns the messages of this type that were queued since the last call.
  template <class Message>
  std::vector<Message> TakeSent() {
    ctx_->SendQueued();
    std::vector<Message> messages;
    for (const io::PeerMessage& message : std::exchange(network_.sent, {})) {
      if (const auto* one = std::get_if<Message>(&message)) messages.push_back(*one);
    }
    return messages;
  }

  RecordingPeers network_;
  RecordingStore store_;
  Recovered recovered_;
  std::string stop_reason_;

 private:
  struct NoWatches : watch::Streams::Sink {
    bool TryWrite(model::StreamId, model::WatchOutput&&) override { return false; }
    bool Write(model::StreamId, model::WatchOutput) override { return false; }
    void End(model::StreamId, model::Error) override {}
    void ReadChanges(model::Revision) override {}
  };

  void Apply(const model::Entry& entry) {
    machine::Machine& machine = ctx_->state.machine();
    model::Membership membership;
    model::Command command;
    if (entry.kind == model::EntryKind::kMembership &&
        codec::DecodeMembership(entry.payload, &membership)) {
      machine.ApplyMembership(entry.index, membership);
    } else if (entry.kind == model::EntryKind::kCommand &&
               codec::DecodeCommand(entry.payload, &command) &&
               std::holds_alternative<model::SetMachineVersion>(command.body)) {
      machine.Apply(entry.index, command);
    } else {
      machine.ApplyNoop(entry.index);
    }
  }

  NoWatches no_watches_;

 protected:
  std::unique_ptr<Context> ctx_;
};

}  // namespace pando::replica

#endif  // PANDO_REPLICA_TESTING_PART_FIXTURE_H_
