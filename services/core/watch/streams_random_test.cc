// The specification of watches: whatever happens, every stream gets exactly the committed changes
// that match it from its start on, each once and in order, or an error that says it cannot.
//
// A World is a history of random changes to a small tree, a change log that is written late and
// trimmed and read at random points, and clients whose Outboxes are full at random times. What a
// client must get is computed from the whole history, by simpler code than the code under test.
#include <algorithm>
#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/rng.h"
#include "gtest/gtest.h"
#include "watch/streams.h"
#include "watch/testing/expected_events.h"

namespace pando::watch {
namespace {

using model::Change;
using model::ChangeBatch;
using model::ChangeKind;
using model::Reason;
using model::Revision;
using model::SessionId;
using model::StreamBatch;
using model::StreamId;
using model::WatchTarget;
using std::chrono::milliseconds;
using std::chrono::seconds;

using AclPtr = std::shared_ptr<const model::Acl>;

constexpr base::Duration kNoLeaderLimit = seconds(5);

// How often each case occurred, over all seeds.
struct Tally {
  size_t events = 0;
  size_t marks = 0;
  size_t refusals = 0;
  size_t reads = 0;
  size_t compacted = 0;
  size_t refused_starts = 0;
  size_t ended_by_once = 0;
  size_t no_leader = 0;
  size_t denied = 0;
  size_t to_the_end = 0;
  size_t rewinds = 0;
  size_t shared_events = 0;  // for several watches of a stream
  size_t compacted_alone = 0;
};

// The random choices for a new stream or watch.
struct Opening {
  StreamId id;
  SessionId session;
  std::vector<model::Identity> identities;
  std::vector<WatchTarget> targets;
  Revision start_revision;
};

// A stream with any number of watches. Each of its watches is a Client, whose id is that of the
// watch.
struct Multiplexer {
  SessionId session;
  std::vector<model::Identity> identities;
  bool open = true;
  size_t room = 0;
  bool refused = false;  // and not drained since
  Revision progress;
  Revision report;  // the highest asked for
};

// --- The simulated environment --------------------------------------------------------------

class World : public Streams::Sink {
 public:
  World(uint64_t seed, bool multiplexes, Tally* tally)
      : rng_(seed), multiplexes_(multiplexes), tally_(tally) {
    acls_ = {
        std::make_shared<const model::Acl>(model::OpenAcl()),
        std::make_shared<const model::Acl>(model::OpenAcl()),
        std::make_shared<const model::Acl>(model::Acl{{model::kAllPermissions, {"digest", "ann"}}}),
        std::make_shared<const model::Acl>(model::Acl{{model::kWrite, {"world", "anyone"}},
                                                      {model::kRead, {"digest", "ann"}},
                                                      {model::kRead, {"digest", "bob"}}}),
        std::make_shared<const model::Acl>(
            model::Acl{{model::kAllPermissions & ~model::kRead, {"world", "anyone"}}})};
    tree_["/"] = acls_[0];
    leaderless_ends_ = rng_.Chance(200);
    // The history from before the server's start.
    const uint64_t former = rng_.Below(60);
    while (applied_.value() < former) Commit();
    stored_ = applied_;
    log_oldest_ = Revision(rng_.Between(1, applied_.value() + 1));
    const Limits limits{.window_bytes_max = rng_.Chance(300) ? 0 : rng_.Below(20'000),
                        .refill_changes_per_tick = rng_.Between(2, 60)};
    streams_.emplace(this, applied_, log_oldest_, kNoLeaderLimit, limits);
    SetLeader(true);
  }

  void Run(size_t steps) {
    for (size_t i = 0; i < steps && !testing::Test::HasFatalFailure(); ++i) {
      Step();
      if (i % 50 == 0) CheckAll();
    }
    Quiesce();
    CheckAll();
    for (const auto& [id, client] : clients_) CheckComplete(client);
  }

  // Streams::Sink
  bool TryWrite(StreamId id, model::WatchOutput&& output) override {
    if (!multiplexers_.contains(id)) return TryWriteToOwnStream(id, output);
    if (!TakeRoom(id)) return false;
    std::visit([&](const auto& one) { Receive(id, one); }, output);
    return true;
  }
  bool Write(StreamId id, model::WatchOutput output) override {
    if (!multiplexers_.contains(id)) {
      WriteToOwnStream(id, output);
      return true;
    }
    std::visit([&](const auto& one) { Receive(id, one); }, output);
    return TakeRoom(id);
  }
  void End(StreamId id, model::Error error) override {
    if (multiplexers_.contains(id)) {
      EXPECT_TRUE(std::exchange(multiplexers_.at(id).open, false)) << id;
      for (Client* watch : WatchesOf(id)) watch->end = error;
      return;
    }
    Client& client = clients_.at(id);
    // If the watch has ended with an error, the stream follows it with kOk.
    EXPECT_TRUE(client.open() || (!client.closed && error.ok())) << id;
    if (!client.end) client.end = std::move(error);
  }
  void ReadChanges(Revision from) override {
    EXPECT_FALSE(reading_) << "two reads in flight";
    EXPECT_LE(from, stored_) << "asked for changes that are not on disk";
    reading_ = from;
    ++tally_->reads;
  }

 private:
  // --- The client of a stream that has one watch and ends with it

  bool TryWriteToOwnStream(StreamId id, const model::WatchOutput& output) {
    Client& client = clients_.at(id);
    EXPECT_TRUE(client.open()) << id;
    EXPECT_FALSE(client.refused) << id << " was written to before it drained";
    if (client.room == 0 || rng_.Chance(random_refusals_)) {
      client.refused = client.may_lag = true;
      ++tally_->refusals;
      return false;
    }
    --client.room;
    ReceiveOnOwnStream(id, output);
    return true;
  }
  void ReceiveOnOwnStream(StreamId id, const model::WatchOutput& output) {
    Client& client = clients_.at(id);
    const auto* events = std::get_if<model::WatchEvents>(&output);
    StreamBatch batch = events != nullptr
                            ? events->batch
                            : StreamBatch{std::get<model::WatchProgress>(output).revision};
    EXPECT_LE(batch.revision, applied_) << id;
    // A stream gets marks while its watch waits for a start in the future.
    if (events == nullptr && client.received.empty() && batch.revision + 1 < client.start) return;
    // Only a mark may repeat a revision.
    EXPECT_GE(batch.revision, client.last_revision() + (events == nullptr ? 0 : 1)) << id;
    client.received.push_back(std::move(batch));
  }
  void WriteToOwnStream(StreamId id, const model::WatchOutput& output) {
    Client& client = clients_.at(id);
    EXPECT_TRUE(client.open()) << id;
    if (const auto* started = std::get_if<model::WatchStarted>(&output)) {
      EXPECT_EQ(started->after + 1, client.start) << id;
      if (started->after == applied_) client.received.push_back({applied_});
    } else if (std::holds_alternative<model::WatchProgress>(output)) {
      ReceiveOnOwnStream(id, output);
    } else {
      client.end = *std::get<model::WatchEnded>(output).error;
    }
  }

  // --- The client of a stream with any number of watches

  bool TakeRoom(StreamId id) {
    Multiplexer& stream = multiplexers_.at(id);
    EXPECT_TRUE(stream.open) << id;
    stream.refused |= stream.room == 0 || rng_.Chance(random_refusals_);
    if (!stream.refused) --stream.room;
    return !stream.refused;
  }
  std::vector<Client*> WatchesOf(StreamId stream) {
    std::vector<Client*> watches;
    for (auto& [id, client] : clients_) {
      if (client.multiplexer == stream && client.open()) watches.push_back(&client);
    }
    return watches;
  }
  Client& ClientOf(StreamId stream, model::WatchId watch) {
    Client& client = clients_.at(StreamId(watch.value()));
    EXPECT_EQ(client.multiplexer, stream);
    EXPECT_TRUE(client.open()) << client.id;
    return client;
  }

  void Receive(StreamId, const model::WatchInitial&) { ADD_FAILURE(); }
  void Receive(StreamId stream, const model::WatchProgress& progress) {
    EXPECT_GE(progress.revision, multiplexers_.at(stream).progress) << stream;
    EXPECT_LE(progress.revision, applied_) << stream;
    multiplexers_.at(stream).progress = progress.revision;
    for (Client* watch : WatchesOf(stream)) {
      if (watch->last_revision() < progress.revision)
        watch->received.push_back({progress.revision});
    }
  }
  void Receive(StreamId stream, const model::WatchStarted& started) {
    EXPECT_EQ(started.after + 1, ClientOf(stream, started.watch).start);
    Revision& progress = multiplexers_.at(stream).progress;
    if (started.progress < progress) ++tally_->rewinds;
    progress = std::min(progress, started.after);
    Receive(stream, model::WatchProgress{started.progress});
  }
  void Receive(StreamId stream, const model::WatchEnded& ended) {
    Client& client = ClientOf(stream, ended.watch);
    client.closed = ended.error == nullptr;
    if (ended.error == nullptr) return;
    client.end = *ended.error;
    if (client.end->reason == Reason::kCompacted && !WatchesOf(stream).empty()) {
      ++tally_->compacted_alone;
    }
  }
  void Receive(StreamId stream, const model::WatchEvents& events) {
    const StreamBatch& all = events.batch;
    std::map<model::WatchId, StreamBatch::Selection> selections;
    for (size_t i = 0; i < all.selected.size(); ++i) {
      const model::WatchEvents::Match match = events.matches.at(i);
      EXPECT_LT(match.begin, match.end);
      if (match.end - match.begin > 1) ++tally_->shared_events;
      for (size_t id = match.begin; id < match.end; ++id) {
        selections[events.ids.at(id)].push_back(all.selected[i]);
      }
    }
    for (const auto& [watch, selected] : selections) {
      ClientOf(stream, watch).received.push_back({all.revision, all.batch, selected});
    }
    for (const model::WatchId watch : events.ended) ClientOf(stream, watch).end.emplace();
    Receive(stream, model::WatchProgress{all.revision});
  }

  // --- The history of the tree

  std::string RandomPath() {
    static const char* const kNames[] = {"a", "ab", "b", "c"};
    std::string path;
    for (uint64_t depth = rng_.Below(4); depth > 0; --depth) {
      absl::StrAppend(&path, "/", kNames[rng_.Below(std::size(kNames))]);
    }
    return path.empty() ? "/" : path;
  }
  static std::string ParentOf(const std::string& path) {
    const size_t slash = path.rfind('/');
    return slash == 0 ? "/" : path.substr(0, slash);
  }
  // Most ACLs are open, because a closed one ends many watches.
  AclPtr RandomAcl() { return acls_[rng_.Chance(60) ? rng_.Below(acls_.size()) : 0]; }

  Change MakeChange(ChangeKind kind, const std::string& path) {
    Change change;
    change.kind = kind;
    change.path = path;
    change.acl = tree_.at(path);
    change.parent_acl = tree_.at(ParentOf(path));
    if (kind != ChangeKind::kDeleted && rng_.Chance(800)) {
      change.data = std::string(rng_.Below(100), 'x');
    }
    return change;
  }
  void Mutate(model::ChangeList* changes) {
    const std::string path = RandomPath();
    const bool exists = tree_.count(path) > 0;
    if (!exists) {
      if (tree_.count(ParentOf(path)) == 0) return;
      tree_[path] = RandomAcl();
      changes->push_back(MakeChange(ChangeKind::kCreated, path));
    } else if (rng_.Chance(300) && path != "/") {
      std::vector<std::string> doomed;
      for (const auto& [other, acl] : tree_) {
        if (other == path || other.rfind(path + "/", 0) == 0) doomed.push_back(other);
      }
      std::reverse(doomed.begin(), doomed.end());
      for (const std::string& node : doomed) {
        changes->push_back(MakeChange(ChangeKind::kDeleted, node));
        tree_.erase(node);
      }
    } else if (rng_.Chance(200)) {
      AclPtr previous = std::exchange(tree_[path], RandomAcl());
      changes->push_back(MakeChange(ChangeKind::kAclChanged, path));
      changes->back().SetRare({.previous_acl = std::move(previous)});
    } else {
      changes->push_back(MakeChange(ChangeKind::kDataChanged, path));
    }
  }
  // Commits the next revision. Returns its changes, or null if it has none.
  std::shared_ptr<const ChangeBatch> Commit() {
    applied_ = applied_ + (rng_.Chance(100) ? 3 : 1);
    auto batch = std::make_shared<ChangeBatch>();
    batch->revision = applied_;
    for (uint64_t n = rng_.Below(4); n > 0; --n) Mutate(&batch->changes);
    for (Change& change : batch->changes) change.revision = applied_;
    if (batch->changes.empty()) return nullptr;
    history_.push_back(batch);
    return batch;
  }

  // --- Random steps

  void Step() {
    const uint64_t dice = rng_.Below(multiplexes_ ? 140 : 100);
    if (dice >= 100) {
      StepOfMultiplexer();
    } else if (dice < 35) {
      // Commit first: when Publish writes events, TryWrite and CheckDue need them in the history.
      const std::shared_ptr<const ChangeBatch> batch = Commit();
      streams_->Publish(applied_, batch);
    } else if (dice < 42) {
      Store();
    } else if (dice < 50) {
      AnswerRead();
    } else if (dice < 56) {
      OpenStream();
    } else if (dice < 58) {
      if (Client* client = Pick()) {
        streams_->Close(client->id);
        client->closed = true;
      }
    } else if (dice < 76) {
      Drain(Pick());
    } else if (dice < 78) {
      if (leaderless_ends_) SetLeader(rng_.Chance(500));
    } else {
      Tick(milliseconds(rng_.Chance(500) ? 0 : rng_.Below(400)));
    }
    CheckDue();
  }

  void Tick(base::Duration passed) {
    now_ = now_ + passed;
    streams_->Tick(now_);
  }

  void SetLeader(bool known) {
    if (!known && !leaderless_since_) leaderless_since_ = now_;
    if (known) leaderless_since_.reset();
    streams_->SetLeader(known, now_);
  }

  void Store() {
    stored_ = Revision(rng_.Between(stored_.value(), applied_.value()));
    if (rng_.Chance(300)) TrimLog();
    streams_->Stored(stored_, log_oldest_);
  }
  void TrimLog() {
    const uint64_t most = rng_.Chance(50) ? stored_.value() + 1 : log_oldest_.value() + 20;
    log_oldest_ = Revision(rng_.Between(
        log_oldest_.value(), std::clamp(most, log_oldest_.value(), stored_.value() + 1)));
  }

  void AnswerRead() {
    if (!reading_) return;
    const Revision from = *reading_;
    reading_.reset();
    if (rng_.Chance(100)) TrimLog();
    Revision through = from - 1;
    std::vector<std::shared_ptr<const ChangeBatch>> batches;
    if (from >= log_oldest_) {
      through = Revision(rng_.Between(from.value(), stored_.value()));
      if (rng_.Chance(500)) through = std::min(through, from + 5);
      for (const auto& batch : history_) {
        if (batch->revision < from || batch->revision > stored_) continue;
        if (batch->revision > through) {
          if (!batches.empty()) break;
          through = batch->revision;  // at least one, if there is one
        }
        batches.push_back(batch);
      }
    }
    streams_->ChangesRead(from, through, log_oldest_, std::move(batches));
  }

  Opening RandomOpen() {
    Opening open;
    open.id = StreamId(++last_stream_);
    open.session = SessionId(rng_.Below(4));
    if (rng_.Chance(500)) open.identities.push_back({"digest", "ann"});
    if (rng_.Chance(300)) open.identities.push_back({"digest", "bob"});
    const bool all_once = rng_.Chance(200);
    for (uint64_t n = rng_.Between(1, 4); n > 0; --n) {
      open.targets.push_back({.path = RandomPath(),
                              .kind = static_cast<WatchTarget::Kind>(rng_.Between(1, 3)),
                              .with_data = rng_.Chance(400),
                              .once = all_once || rng_.Chance(200)});
    }
    if (rng_.Chance(700)) {
      open.start_revision = Revision(rng_.Between(1, applied_.value() + 5));
    }
    return open;
  }

  void OpenStream() {
    Opening open = RandomOpen();
    Client& client = clients_[open.id];
    client.id = open.id;
    client.session = open.session;
    client.identities = open.identities;
    client.targets = open.targets;
    client.opened_at = applied_;
    client.room = rng_.Below(6);
    client.start = open.start_revision ? open.start_revision : applied_ + 1;
    client.may_lag = client.start <= applied_;
    const Revision start = client.start;
    if (!Opens(open)) {
      clients_.erase(open.id);
      return;
    }
    streams_->AddWatch(open.id, model::WatchId(1), std::move(open.targets), open.start_revision);
    if (!client.end) return streams_->EndWhenEmpty(open.id);
    const model::Error error = *client.end;
    streams_->Close(open.id);
    ++tally_->refused_starts;
    EXPECT_EQ(error.reason, Reason::kCompacted);
    EXPECT_LT(start, error.oldest);
    EXPECT_LE(error.oldest, log_oldest_) << "refused though the change log has it";
    clients_.erase(StreamId(last_stream_));
  }

  // Only a server that has had no leader for too long refuses a stream.
  bool Opens(const Opening& open) {
    const model::Error error = streams_->Open(open.id, open.session, open.identities);
    EXPECT_TRUE(error.ok() || (error.reason == Reason::kNoLeader && leaderless_ends_)) << open.id;
    return error.ok();
  }

  void StepOfMultiplexer() {
    std::vector<StreamId> open;
    for (const auto& [id, stream] : multiplexers_) {
      if (stream.open) open.push_back(id);
    }
    if (open.size() < 2) {
      const Opening some = RandomOpen();
      if (!Opens(some)) return;
      multiplexers_[some.id] = {.session = some.session, .identities = some.identities};
      return;
    }
    const StreamId id = open[rng_.Below(open.size())];
    Multiplexer& stream = multiplexers_.at(id);
    const std::vector<Client*> watches = WatchesOf(id);
    const uint64_t dice = rng_.Below(100);
    if (dice < 25) {
      AddWatch(id);
    } else if (dice < 32 && !watches.empty()) {
      const Client* watch = watches[rng_.Below(watches.size())];
      streams_->CancelWatch(id, model::WatchId(watch->id.value()));
      EXPECT_TRUE(watch->closed);
    } else if (dice < 40) {
      const Revision revision(rng_.Between(1, applied_.value() + 5));
      stream.report = std::max(stream.report, revision);
      streams_->Report(id, revision);
    } else if (dice == 40) {
      streams_->Close(id);
      stream.open = false;
      for (auto& [other, client] : clients_) client.closed |= client.multiplexer == id;
    } else {
      stream.room = rng_.Below(30);
      if (std::exchange(stream.refused, false)) streams_->Drained(id);
    }
  }

  void AddWatch(StreamId stream) {
    Opening open = RandomOpen();
    if (rng_.Chance(500))
      open.start_revision = applied_ + 1 - rng_.Below(std::min<uint64_t>(applied_.value() + 1, 20));
    clients_[open.id] = {.id = open.id,
                         .multiplexer = stream,
                         .session = multiplexers_.at(stream).session,
                         .identities = multiplexers_.at(stream).identities,
                         .targets = open.targets,
                         .start = open.start_revision ? open.start_revision : applied_ + 1,
                         .may_lag = true};
    streams_->AddWatch(stream, model::WatchId(open.id.value()), open.targets, open.start_revision);
  }

  // Returns a client with a stream of its own.
  Client* Pick() {
    std::vector<Client*> open;
    for (auto& [id, client] : clients_) {
      if (client.open() && !client.multiplexer) open.push_back(&client);
    }
    return open.empty() ? nullptr : open[rng_.Below(open.size())];
  }

  void Drain(Client* client) {
    if (client == nullptr) return;
    client->room = rng_.Below(8);
    if (!client->refused && !rng_.Chance(100)) return;
    client->refused = false;
    streams_->Drained(client->id);
  }

  // Removes all obstacles. Every stream must then reach the applied revision, with no more ticks
  // than NextDeadline asks for.
  void Quiesce() {
    random_refusals_ = 0;
    SetLeader(true);
    bool busy = true;
    for (int round = 0; busy && round < 10'000; ++round) {
      busy = reading_ || streams_->NextDeadline() <= now_;
      for (auto& [id, client] : clients_) {
        client.room = 1000;
        if (!client.open() || !std::exchange(client.refused, false)) continue;
        busy = true;
        streams_->Drained(id);
      }
      for (auto& [id, stream] : multiplexers_) {
        stream.room = 1000;
        if (!stream.open || !std::exchange(stream.refused, false)) continue;
        busy = true;
        streams_->Drained(id);
      }
      AnswerRead();
      Tick(milliseconds(0));
    }
    EXPECT_FALSE(busy);
    for (const auto& [id, stream] : multiplexers_) {
      if (!stream.open || stream.report > applied_) continue;
      EXPECT_GE(stream.progress, stream.report) << id;
    }
    // Two rounds of marks: closing a stream may shift another one into the next round.
    for (int i = 0; i < 2; ++i) Tick(seconds(1));
  }

  // --- Invariants

  void CheckAll() {
    size_t open = 0;
    size_t targets = 0;
    for (const auto& [id, client] : clients_) {
      CheckReceived(client);
      if (!client.open()) continue;
      if (!client.multiplexer) ++open;
      targets += TargetsLeft(client);
    }
    for (const auto& [id, stream] : multiplexers_) open += stream.open ? 1 : 0;
    EXPECT_EQ(streams_->size(), open);
    EXPECT_EQ(streams_->targets(), targets);
  }

  size_t TargetsLeft(const Client& client) const {
    if (!client.start) return client.targets.size();
    size_t left = client.targets.size();
    for (const WatchTarget& target : client.targets) {
      if (!target.once) continue;
      Client alone = client;
      alone.targets = {target};
      const std::optional<Revision> last = Project(alone, history_).last;
      if (last && *last <= client.last_revision()) --left;
    }
    return left;
  }

  // What the client has received must be a prefix of the expected events, and no mark may skip an
  // event.
  void CheckReceived(const Client& client) {
    if (!client.start) return;
    const Projection projection = Project(client, history_);
    size_t events = 0;
    for (const StreamBatch& got : client.received) {
      ASSERT_GE(got.revision + 1, client.start) << client.id;
      if (got.batch != nullptr) {
        ASSERT_LT(events, projection.events.size()) << client.id << " got too much";
        const Expected& want = projection.events[events++];
        ASSERT_EQ(got.revision, want.revision) << client.id;
        ASSERT_EQ(got.batch->revision, want.revision) << client.id;
        ASSERT_EQ(got.selected.size(), want.selected.size()) << client.id << " " << got.revision;
        for (size_t i = 0; i < want.selected.size(); ++i) {
          ASSERT_EQ(got.selected[i].change, want.selected[i].change) << client.id;
          // Another watch of the stream may have asked for the data.
          const Change& change = got.batch->changes[got.selected[i].change];
          if (client.multiplexer && got.selected[i].with_data && CanRead(*change.acl, client))
            continue;
          ASSERT_EQ(got.selected[i].with_data, want.selected[i].with_data) << client.id;
        }
      }
      const bool all_before =
          events == projection.events.size() || projection.events[events].revision > got.revision;
      ASSERT_TRUE(all_before) << client.id << " missed an event up to " << got.revision;
    }
    if (client.end) CheckEnd(client, projection, events);
  }

  void CheckEnd(const Client& client, const Projection& projection, size_t events) {
    switch (client.end->reason) {
      case Reason::kOk:
        ASSERT_TRUE(projection.last) << client.id;
        ASSERT_EQ(events, projection.events.size()) << client.id;
        break;
      case Reason::kCompacted:
        ASSERT_TRUE(client.may_lag) << client.id;
        ASSERT_GT(client.end->oldest, client.last_revision() + 1) << client.id;
        ASSERT_LE(client.end->oldest, log_oldest_) << client.id;
        break;
      case Reason::kNoLeader:
        ASSERT_TRUE(leaderless_ends_) << client.id;
        break;
      case Reason::kPermissionDenied:
        ASSERT_TRUE(projection.is_denied) << client.id;
        ASSERT_EQ(events, projection.events.size()) << client.id;
        break;
      default:
        FAIL() << client.id << " ended with " << model::ReasonName(client.end->reason);
    }
  }

  // After Quiesce: the client has received everything, and a mark or event says so.
  void CheckComplete(const Client& client) {
    for (const StreamBatch& got : client.received) ++(got.batch ? tally_->events : tally_->marks);
    if (client.closed) return;
    if (client.end) {
      if (client.end->reason == Reason::kOk) ++tally_->ended_by_once;
      if (client.end->reason == Reason::kCompacted) ++tally_->compacted;
      if (client.end->reason == Reason::kNoLeader) ++tally_->no_leader;
      if (client.end->reason == Reason::kPermissionDenied) ++tally_->denied;
      return;
    }
    ++tally_->to_the_end;
    const Projection projection = Project(client, history_);
    ASSERT_FALSE(projection.last) << client.id << " should have ended";
    ASSERT_FALSE(projection.is_denied) << client.id << " should have been denied";
    ASSERT_EQ(client.last_revision(), std::max(applied_, client.start - 1)) << client.id;
  }

  // A reply must not overtake an event that is due to its session.
  void CheckDue() {
    for (uint64_t s = 1; s < 4; ++s) {
      const Revision due = streams_->ReplyBarrier(SessionId(s));
      ASSERT_LE(due, applied_);
      for (const auto& [id, client] : clients_) {
        if (client.session != SessionId(s) || client.closed || !client.start) continue;
        if (client.end) {
          if (client.end->reason != Reason::kOk) continue;
          ASSERT_GE(due, client.last_revision()) << id;
          continue;
        }
        if (rng_.Chance(900)) continue;  // sampled, because it is slow
        const Projection projection = Project(client, history_);
        if (projection.events.empty()) continue;
        ASSERT_GE(due, projection.events.back().revision) << id;
      }
    }
  }

  base::Rng rng_;
  const bool multiplexes_;
  Tally* const tally_;
  base::Instant now_{seconds(1000)};
  std::vector<AclPtr> acls_;
  std::map<std::string, AclPtr> tree_;
  std::vector<std::shared_ptr<const ChangeBatch>> history_;
  Revision applied_;
  Revision stored_;
  Revision log_oldest_;
  std::optional<Revision> reading_;
  std::map<StreamId, Client> clients_;
  std::map<StreamId, Multiplexer> multiplexers_;
  uint64_t last_stream_ = 0;
  uint64_t random_refusals_ = 50;
  std::optional<base::Instant> leaderless_since_;
  bool leaderless_ends_ = false;
  std::optional<Streams> streams_;
};

TEST(StreamsRandomTest, EveryStreamGetsExactlyItsChanges) {
  Tally tally;
  for (uint64_t seed = 1; seed <= 190; ++seed) {
    SCOPED_TRACE(absl::StrCat("seed ", seed));
    World(seed, /*multiplexes=*/false, &tally).Run(600);
    if (HasFailure()) return;
  }
  // All cases must have occurred often enough for the test to mean something.
  EXPECT_GT(tally.events, 10'000u);
  EXPECT_GT(tally.marks, 3'000u);
  EXPECT_GT(tally.refusals, 2'000u);
  EXPECT_GT(tally.reads, 1'500u);
  EXPECT_GT(tally.compacted, 300u);
  EXPECT_GT(tally.refused_starts, 600u);
  EXPECT_GT(tally.ended_by_once, 100u);
  EXPECT_GT(tally.no_leader, 10u);
  EXPECT_GT(tally.denied, 100u);
  EXPECT_GT(tally.to_the_end, 1'000u);
}

TEST(StreamsRandomTest, EveryWatchOfAMultiplexedStreamGetsExactlyItsChanges) {
  Tally tally;
  for (uint64_t seed = 1; seed <= 60; ++seed) {
    SCOPED_TRACE(absl::StrCat("seed ", seed));
    World(seed, /*multiplexes=*/true, &tally).Run(700);
    if (HasFailure()) return;
  }
  EXPECT_GT(tally.rewinds, 500u);
  EXPECT_GT(tally.shared_events, 1'000u);
  EXPECT_GT(tally.compacted_alone, 200u);
}

}  // namespace
}  // namespace pando::watch
