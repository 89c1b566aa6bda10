#include "replica/requests/read_path.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "acl/permission.h"
#include "admission/demand.h"
#include "codec/record.h"
#include "io/history.h"
#include "model/limits.h"
#include "model/mutant.h"
#include "replica/requests/inspection.h"

namespace pando::replica {
namespace {

// A query that costs less than this never waits for memory. So locks and small reads still make
// progress while many clients read large replies at once.
constexpr uint64_t kLargeReplyCost = 32;

bool HasLargeData(const model::Reply& reply) {
  const auto* node = std::get_if<model::OperationResult>(&reply.result);
  return node != nullptr && model::DataBytes(node->data.view()) >= base::kSharedBytesMin;
}

bool IsWalkTooLarge(const model::Reply& reply) {
  return reply.error.reason == model::Reason::kTooLarge;
}

// Returns null unless the query asks for a later page of a list.
const model::List::FirstPage* FirstPageOf(const model::Query& query) {
  const auto* list = std::get_if<model::List>(&query.body);
  return list != nullptr && list->first_page ? &*list->first_page : nullptr;
}

model::Reply Execute(const model::Query& query, const machine::Machine& machine,
                     const watch::Streams& streams) {
  const model::List::FirstPage* first_page = FirstPageOf(query);
  if (first_page == nullptr) return machine.Query(query);
  return machine.LaterPage(query, [&]() -> std::optional<std::vector<const model::ChangeBatch*>> {
    const watch::ChangeRun& recent = streams.recent_changes();
    if (first_page->revision + 1 < recent.from) return std::nullopt;
    std::vector<const model::ChangeBatch*> batches;
    for (size_t i = recent.FirstFrom(first_page->revision + 1); i < recent.batches.size(); ++i) {
      batches.push_back(recent.batches[i].get());
    }
    return batches;
  });
}

}  // namespace

bool AsksForStatus(const io::Request& request) {
  return std::holds_alternative<io::GetStatus>(request.body) ||
         std::holds_alternative<io::GetMembers>(request.body);
}

bool ReadsNodes(const io::Request& request) {
  return std::holds_alternative<model::Query>(request.body) ||
         std::holds_alternative<io::LargeWalk>(request.body) ||
         std::holds_alternative<io::ReadHistory>(request.body);
}

bool BypassesQueues(const io::Request& request, const Responder& responder) {
  return !responder.lane &&
         (std::holds_alternative<io::KeepAlive>(request.body) || AsksForStatus(request));
}

void ReadPath::OnRead(io::Request&& arrived, Responder responder) {
  // A server that catches up would show an old state, so it lets the leader say how far it must
  // get.
  const bool awaits_serving =
      arrived.consistency == io::Consistency::kWhileServing &&
      ctx_.serving->state() != Serving::State::kServing &&
      (ReadsNodes(arrived) || std::holds_alternative<io::TakeBackup>(arrived.body)) &&
      !Is(model::Mutant::kCutOffServerAnswers);
  if (awaits_serving) arrived.consistency = io::Consistency::kLinearizable;
  // Fast path: a local Get, which is the most common request, is answered at once if it has nothing
  // to wait for.
  const auto* query = std::get_if<model::Query>(&arrived.body);
  if (query != nullptr && std::holds_alternative<model::Get>(query->body) &&
      arrived.consistency != io::Consistency::kLinearizable && ctx_.serving->readable() &&
      ctx_.MayWork() && arrived.min_revision <= ctx_.state.applied() &&
      ctx_.lanes.MayRead(responder)) {
    model::Reply reply = ctx_.state.machine().Query(*query);
    if (!HasLargeData(reply) || !read_queue_.LacksMemory(responder.tenant)) {
      AnswerQuery(responder, *query, std::move(reply));
      return ctx_.budget.Spend(1);
    }
  }
  if (const auto* first_page = query != nullptr ? FirstPageOf(*query) : nullptr) {
    arrived.min_revision = std::max(arrived.min_revision, first_page->revision);
  }
  Read read{.request = std::move(arrived), .responder = std::move(responder)};
  const io::Request& request = read.request;
  read.at_front = ctx_.lanes.MayRead(read.responder);
  // If min_revision is beyond this server's log, a majority must confirm the leader before the
  // server may answer that no such revision exists. A follower may just be behind, so it answers
  // without that confirmation if the revision arrives first.
  read.is_in_doubt = request.min_revision > ctx_.LastKnown();
  const bool needs_confirmation = ctx_.IsLeader() && read.is_in_doubt;
  read.granted = request.consistency != io::Consistency::kLinearizable && !needs_confirmation;
  if (!Is(model::Mutant::kMinRevisionIgnored)) read.needs = request.min_revision;
  read.deadline = std::min(request.deadline,
                           ctx_.now() + std::chrono::milliseconds(model::kMinRevisionWaitMsMax));
  if (!ctx_.serving->readable() && ReadsNodes(request)) {
    if ((read.granted || awaits_serving) && !read.needs)
      read.deadline = std::min(read.deadline, ctx_.now() + Serving::kStartWaitMax);
    read.needs = std::max(read.needs, model::Revision(1));
  }
  if (Reads::Ready(read, Readable())) {
    StartRead(std::move(read));
    return;
  }
  if (read.granted && read.needs <= Readable()) {
    // The read waits only to reach the front of its lane. It needs no deadline, because the writes
    // before it have theirs.
    read.deadline = base::kNever;
  } else {
    ctx_.lanes.HoldBack(read.responder);
  }
  const bool in_line = !read.at_front;
  const Responder place = read.responder;
  const Reads::Key key = reads_.Add(std::move(read));
  if (in_line) ctx_.lanes.RunAtFront(place, key);
}

// Returns the newest revision that reads may see, or none while the state is not readable.
inline model::Revision ReadPath::Readable() const {
  return ctx_.serving->readable() ? ctx_.state.applied() : model::Revision();
}

void ReadPath::StartRound() {
  if (const auto round = reads_.StartRound()) ctx_.raft.Read(ctx_.now(), raft::ReadId(*round));
}

void ReadPath::OnGrant(const raft::ReadGrant& grant) {
  // The grant covers every revision that was committed when the reads arrived.
  const model::Revision last = std::max(ctx_.LastKnown(), grant.index);
  for (Read& read : reads_.Grant(grant.id.value(), grant.index, last)) {
    ctx_.Refuse(read.responder,
                {.reason = model::Reason::kInvalidArgument,
                 .detail = absl::StrCat("min_revision ", read.needs.value(),
                                        " is newer than any revision of this ensemble")});
  }
}

void ReadPath::RunReady() {
  for (;;) {
    for (const Reads::Key key : ctx_.lanes.TakeFronts()) reads_.ReachedFront(key);
    std::vector<Read> ready = reads_.TakeReady(Readable());
    if (ready.empty()) return;
    for (Read& read : ready) StartRead(std::move(read));
  }
}

void ReadPath::RunQueued() {
  while (read_queue_.waits_for_memory() && ctx_.MayWork()) {
    std::optional<Read> read = read_queue_.TakeWithMemory();
    if (!read) break;
    Run(*std::move(read));
    RunReady();
    // A long read is charged only when its job has ended. So stop here, or further reads would be
    // let through for the same free memory.
    if (read_queue_.Has(ReadQueue::Length::kLong)) break;
  }
  while (read_queue_.Has(ReadQueue::Length::kShort) && ctx_.MayWork()) {
    Run(read_queue_.TakeOldest(ReadQueue::Length::kShort));
    RunReady();
  }
}

void ReadPath::Run(Read&& queued) {
  if (!RefuseIfExpired(queued)) StartRead(std::move(queued));
}

// Runs a read that waits for nothing but the core, or queues it if it is long or the core is busy.
void ReadPath::StartRead(Read&& read) {
  if (BypassesQueues(read.request, read.responder)) return RunRead(std::move(read));
  if (!ctx_.MayWork()) return read_queue_.Add(std::move(read), ReadQueue::Length::kShort);
  if (read_queue_.LacksMemory(read) && MayHaveLargeReply(read))
    return WaitForMemory(std::move(read));
  const uint64_t cost = CostOf(read);
  if (jobs_.IsLong(cost)) return read_queue_.Add(std::move(read), ReadQueue::Length::kLong);
  RunRead(std::move(read));
  ctx_.budget.Spend(cost);
}

bool ReadPath::MayHaveLargeReply(const Read& read) const {
  const auto* query = std::get_if<model::Query>(&read.request.body);
  // The request that redacts a page of the history needs no new memory, because the first request
  // has already read the page.
  if (const auto* history = std::get_if<io::ReadHistory>(&read.request.body))
    return !history->redacts;
  if (query == nullptr) return ReadsNodes(read.request);
  // A port's own queries, which it makes as the superuser, do not wait for memory. A port makes
  // them before it resumes a session, which must not expire meanwhile, and their replies never wait
  // for a slow client. Lists with stats are the exception, because thousands of calls may list the
  // queue of one lock at once.
  const auto* list = std::get_if<model::List>(&query->body);
  const bool lists_stats = list != nullptr && list->with_stat;
  if (query->identities == model::Identities{acl::kSuper} && !lists_stats) return false;
  // GetStats serves a client that restores its watches. That client gets only events, not the
  // reply.
  if (std::holds_alternative<model::GetStats>(query->body)) return false;
  return ctx_.state.machine().CostOf(*query) >= kLargeReplyCost;
}

void ReadPath::WaitForMemory(Read&& read) {
  // A lane has at most one read in this queue. Unary reads need a limit, because a client can start
  // and cancel any number of calls, whose reads stay in the queue.
  if (!read.responder.lane && read_queue_.size() >= model::kInboxRequestsMax) {
    return ctx_.Refuse(read.responder,
                       {.reason = model::Reason::kOverloaded,
                        .detail = "too many reads wait for memory: try again later"});
  }
  ctx_.lanes.HoldBack(read.responder);
  read_queue_.Add(std::move(read), ReadQueue::Length::kWithoutMemory);
}

// A Get, which is the most common request, touches one node and is never long. So it is spared the
// lookup that Machine::CostOf would make.
uint64_t ReadPath::CostOf(const Read& read) const {
  const auto* query = std::get_if<model::Query>(&read.request.body);
  // Requests other than queries are never jobs. A LargeWalk that is too much for one turn is passed
  // to the scan thread.
  if (query == nullptr) return 0;
  if (std::holds_alternative<model::Get>(query->body)) return 1;
  uint64_t cost = ctx_.state.machine().CostOf(*query);
  if (const model::List::FirstPage* first_page = FirstPageOf(*query)) {
    const watch::ChangeRun& recent = ctx_.state.streams().recent_changes();
    cost += recent.batches.size() - recent.FirstFrom(first_page->revision + 1);
  }
  return cost;
}

void ReadPath::RunRead(Read&& read) {
  if (const auto* query = std::get_if<model::Query>(&read.request.body)) {
    AnswerQuery(read.responder, *query,
                Execute(*query, ctx_.state.machine(), ctx_.state.streams()));
  } else if (const auto* keep_alive = std::get_if<io::KeepAlive>(&read.request.body)) {
    sessions_.KeepAlive(keep_alive->session, std::move(read.responder));
  } else if (std::holds_alternative<io::GetStatus>(read.request.body)) {
    ctx_.Answer(read.responder, {}, reports_.Status());
  } else if (std::holds_alternative<io::GetMembers>(read.request.body)) {
    ctx_.Answer(read.responder, {},
                {.revision = ctx_.state.applied(), .result = ctx_.raft.membership()});
  } else if (std::holds_alternative<io::GetDigest>(read.request.body)) {
    ctx_.Answer(
        read.responder, {},
        {.revision = ctx_.state.applied(),
         .result = model::DigestResult{ctx_.state.applied(), ctx_.state.machine().digest()}});
  } else if (std::holds_alternative<io::TakeBackup>(read.request.body)) {
    RunBackup(read);
  } else if (std::holds_alternative<io::LargeWalk>(read.request.body)) {
    RunLargeWalk(read);
  } else if (std::holds_alternative<io::ReadHistory>(read.request.body)) {
    RunHistory(read);
  } else {
    RunInspection(read);
  }
}

inline void ReadPath::AnswerQuery(const Responder& responder, const model::Query& query,
                                  model::Reply&& reply) {
  if (!ctx_.state.namespaces().empty()) OnQueryInNamespaces(query, reply);
  ctx_.load.Count(query, reply, ctx_.state.machine(), ctx_.now());
  ctx_.Answer(responder, query.session, std::move(reply));
}

void ReadPath::CountEntry(const model::Namespace* space, const model::Query& query,
                          model::Reason reason) {
  if (reason == model::Reason::kQuotaExceeded) return ctx_.limiter.CountRefused(space);
  if (space == nullptr) return;
  ctx_.joins.OnEntered(ctx_.state.machine(), *space, query.session, query.identities);
}

void ReadPath::OnQueryInNamespaces(const model::Query& query, const model::Reply& reply) {
  if (const auto* many = std::get_if<model::ManyResult>(&reply.result)) {
    auto part = many->parts.begin();
    for (const auto& read : std::get<model::ReadMany>(query.body).reads) {
      const auto* error = std::get_if<model::Error>(&*part++);
      const auto space_of = [this](const auto& one) {
        return ctx_.state.namespaces().Of(one.path);
      };
      CountEntry(std::visit(space_of, read), query,
                 error != nullptr ? error->reason : model::Reason::kOk);
    }
  } else {
    CountEntry(ctx_.state.machine().NamespaceOf(query), query, reply.error.reason);
  }
  const int64_t cost = admission::CostOfReply(reply);
  if (cost == 0) return;
  if (const std::optional<admission::Demand> demand =
          admission::DemandOf(ctx_.state.namespaces(), query)) {
    ctx_.limiter.Advance(ctx_.now());
    ctx_.limiter.AddCost(demand->tenant, cost);
  }
}

void ReadPath::RunHistory(const Read& read) {
  const auto& [reader, redacts] = std::get<io::ReadHistory>(read.request.body);
  const machine::Machine& machine = ctx_.state.machine();
  model::LastAcls& last_acls = ctx_.state.streams().last_acls();
  const auto present = [&](std::string_view path) {
    ctx_.budget.Spend(1);
    return machine.AclOf(path);
  };
  model::Error error = redacts ? reader->Redact(present, &last_acls)
                               : reader->Begin(machine.applied(), machine.namespaces(), last_acls);
  if (!error.ok()) return ctx_.Refuse(read.responder, std::move(error));
  if (!redacts) ctx_.adapters.store->ReadHistory(reader);
  ctx_.Answer(read.responder, {}, {.revision = ctx_.state.applied()});
}

void ReadPath::RunInspection(const Read& read) {
  const auto* watches = std::get_if<io::InspectWatches>(&read.request.body);
  ctx_.budget.Spend(ctx_.state.streams().size());
  if (watches != nullptr)
    return ctx_.Answer(read.responder, {}, InspectWatches(ctx_.state, watches->filter));
  model::Reply reply = InspectActivity(ctx_.state);
  ctx_.load.Report(ctx_.now(), &std::get<model::SessionActivity>(reply.result));
  ctx_.Answer(read.responder, {}, std::move(reply));
}

void ReadPath::RunLargeWalk(const Read& read) {
  const auto& large = std::get<io::LargeWalk>(read.request.body);
  const model::Query query{.identities = large.identities, .body = large.walk};
  model::Reply reply = ctx_.state.machine().Query(query);
  ctx_.budget.Spend(model::kWalkInTurnNodesMax);
  if (IsWalkTooLarge(reply)) {
    // The store sends the nodes. This completion only says that the request was accepted.
    reply = {.revision = ctx_.state.applied()};
    // The sink needs the ACLs before the nodes.
    codec::KeyRange acls = codec::AclRange();
    std::vector<io::Scan::Range> ranges = {{std::move(acls.begin), std::move(acls.end)}};
    for (codec::KeyRange& range : codec::SubtreeRanges(large.walk.path)) {
      ranges.push_back({std::move(range.begin), std::move(range.end)});
    }
    ctx_.adapters.store->StartScan({.ranges = std::move(ranges), .sink = large.sink});
  }
  AnswerQuery(read.responder, query, std::move(reply));
}

void ReadPath::RunBackup(const Read& read) {
  if (!ctx_.state.cluster()) {
    return ctx_.Refuse(read.responder,
                       {.reason = model::Reason::kNoLeader,
                        .detail = "the ensemble is not formed: there is no state yet"});
  }
  ctx_.adapters.store->StartScan(
      {.ranges = {}, .sink = std::get<io::TakeBackup>(read.request.body).sink});
  ctx_.Answer(read.responder, {}, {.revision = ctx_.state.applied()});
}

void ReadPath::StartJob(Read&& queued) {
  if (RefuseIfExpired(queued)) return;
  queued.has_waited_for_memory = true;
  if (read_queue_.LacksMemory(queued) && MayHaveLargeReply(queued))
    return WaitForMemory(std::move(queued));
  const auto query =
      std::make_shared<const model::Query>(std::get<model::Query>(std::move(queued.request.body)));
  const auto reply = std::make_shared<model::Reply>();
  jobs_.Start(
      [query, reply](AppliedState::Contents& state) {
        *reply = Execute(*query, *state.machine, state.streams);
      },
      [this, responder = queued.responder, query, reply] {
        AnswerQuery(responder, *query, std::move(*reply));
      });
}

// --- Refusals ---------------------------------------------------------------------------------

bool ReadPath::RefuseIfExpired(const Read& read) {
  if (ctx_.now() < read.request.deadline) return false;
  ctx_.Refuse(read.responder,
              {.reason = model::Reason::kTimeout,
               .detail = "the server was busy with other requests until the deadline"});
  return true;
}

// Refuses the reads that wait for memory although their deadline has passed or their lane is
// closed. Otherwise these reads, and the writes that wait behind them, would go on taking memory.
void ReadPath::RefuseAbandonedWaiters() {
  next_sweep_ = ctx_.now() + kSweepInterval;
  const auto is_abandoned = [this](const Read& read) {
    return read.request.deadline <= ctx_.now() || ctx_.lanes.IsClosed(read.responder.lane);
  };
  for (const Read& read : read_queue_.TakeWithoutMemoryIf(is_abandoned)) {
    ctx_.Refuse(
        read.responder,
        {.reason = model::Reason::kTimeout,
         .detail =
             "replies that clients have not read took all memory for replies until the deadline"});
  }
}

void ReadPath::RefuseExpired() {
  if (read_queue_.waits_for_memory() && ctx_.now() >= next_sweep_) RefuseAbandonedWaiters();
  for (Read& read : reads_.TakeExpired(ctx_.now())) {
    if (!ctx_.serving->readable()) {
      ctx_.Refuse(read.responder, ctx_.NotServing());
    } else if (read.granted) {
      ctx_.Refuse(read.responder, {.reason = model::Reason::kBehind,
                                   .detail = absl::StrCat("revision ", read.needs.value(),
                                                          " is not applied here yet")});
    } else {
      ctx_.Refuse(read.responder, {.reason = model::Reason::kNoLeader,
                                   .detail = "no leader confirmed the read in time"});
    }
  }
}

void ReadPath::RefuseAll() {
  for (const Read& read : reads_.TakeAll()) ctx_.Refuse(read.responder, ctx_.NotServing());
  for (const ReadQueue::Length length :
       {ReadQueue::Length::kShort, ReadQueue::Length::kLong, ReadQueue::Length::kWithoutMemory}) {
    while (read_queue_.Has(length))
      ctx_.Refuse(read_queue_.TakeOldest(length).responder, ctx_.NotServing());
  }
}

}  // namespace pando::replica
