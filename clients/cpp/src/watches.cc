#include "watches.h"

#include <algorithm>
#include <iterator>

#include "errors.h"
#include "utf8.h"

namespace pando::client {

absl::Status Watches::Add(const std::shared_ptr<Subscription>& watch, int64_t seen,
                          std::function<void(absl::Status)> started) {
  if (watch->closed) return Closed();
  if (watch->request.ByteSizeLong() > kWatchBytesMax) {
    return TooLarge("the targets of the watch have more than 4 MiB: split them among watches");
  }
  if (absl::Status status = CheckUtf8(watch->request); !status.ok()) return status;
  watch->initial.clear();
  watch->cursor = seen;
  watch->on_start = std::move(started);
  Enqueue(watch, State::kStarting);
  changed_();
  return absl::OkStatus();
}

void Watches::Remove(const std::shared_ptr<Subscription>& watch) {
  watch->on_start = nullptr;
  Detach(watch);
  changed_();
}

void Watches::Close(const std::shared_ptr<Subscription>& watch) {
  watch->closed = true;
  const auto started = std::exchange(watch->on_start, nullptr);
  Remove(watch);
  if (started) started(Closed());
}

void Watches::Resume(const std::shared_ptr<Subscription>& watch) {
  if (paused_.erase(watch) == 0) return;
  watch->lagging = false;
  Enqueue(watch, State::kResuming);
  changed_();
}

void Watches::End(const absl::Status& end) {
  std::vector<std::shared_ptr<Subscription>> all(paused_.begin(), paused_.end());
  for (const auto& [id, watch] : by_id_) all.push_back(watch);
  for (const auto& watch : all) EndOne(watch, end);
  stream_ = {};
}

// --- The stream ----------------------------------------------------------------------------------

void Watches::ReportStall() const {
  for (const auto& [id, watch] : by_id_) {
    if (watch->on_stalled) watch->on_stalled();
  }
}

std::optional<v1::WatchManyRequest> Watches::NextRequest() {
  v1::WatchManyRequest request;
  // In messages without adds, because one watch can fill a message.
  while (!stream_.cancels.empty() && static_cast<size_t>(request.cancel_size()) < kCancelsMax) {
    request.add_cancel(stream_.cancels.back());
    stream_.cancels.pop_back();
  }
  for (size_t bytes = 0; request.cancel().empty() && last_sent_id_ < last_id_; ++last_sent_id_) {
    const std::shared_ptr<Subscription> watch = Find(last_sent_id_ + 1);
    if (watch == nullptr) continue;
    bytes += watch->request.ByteSizeLong();
    if (bytes > kMessageBytesMax && !request.add().empty()) break;
    v1::AddWatch& add = *request.add_add() = watch->request;
    add.set_watch_id(watch->id);
    if (watch->state == State::kResuming) {
      add.set_start_revision(watch->cursor + 1);
      add.set_send_initial(false);
    }
  }
  if (stream_.report != 0 && !std::exchange(stream_.report_sent, true)) {
    request.set_report_revision(stream_.report);
  } else if (request.add().empty() && request.cancel().empty()) {
    return std::nullopt;
  }
  stream_.used = true;
  return request;
}

void Watches::Take(v1::WatchManyResponse message) {
  stream_.server_id = message.header().server_id();
  std::vector<Matched>& received = stream_.received;
  for (int i = 0; i < std::min(message.events_size(), message.matches_size()); ++i) {
    received.push_back(
        {std::move(*message.mutable_events(i)), std::move(*message.mutable_matches(i))});
  }
  int64_t progress = message.progress_revision();
  size_t whole = received.size();
  if (message.partial() && whole > 0) {
    // A new stream would send this whole revision again.
    const int64_t last = received.back().event.revision();
    while (whole > 0 && received[whole - 1].event.revision() == last) --whole;
    progress = std::min(progress, last - 1);
  }
  if (progress < stream_.progress) {
    for (const auto& [id, watch] : by_id_) {
      if (watch->state == State::kActive) watch->cursor = std::max(watch->cursor, stream_.progress);
    }
    stream_.progress = progress;
  }

  for (v1::WatchInitial& part : *message.mutable_initial()) {
    if (const std::shared_ptr<Subscription> watch = Find(part.watch_id())) {
      std::move(part.mutable_nodes()->begin(), part.mutable_nodes()->end(),
                std::back_inserter(watch->initial));
    }
  }
  for (const v1::WatchStarted& started : message.started()) Start(started, message.header());
  Deliver(whole, progress);
  for (const v1::WatchEnded& ended : message.ended()) {
    if (const std::shared_ptr<Subscription> watch = Find(ended.watch_id())) {
      EndOne(watch, ended.has_error() ? OperationFailure(ended.error()) : Closed());
    }
  }
  if (progress >= stream_.report) {
    stream_.report = 0;
    stream_.report_sent = false;
  }
  changed_();
}

void Watches::Disconnected() {
  if (!stream_.used) return;
  std::vector<std::shared_ptr<Subscription>> all;
  all.reserve(by_id_.size());
  for (const auto& [id, watch] : by_id_) all.push_back(watch);
  for (const auto& watch : all) {
    const bool is_starting = watch->state == State::kStarting;
    if (is_starting) watch->initial.clear();
    Detach(watch);
    Enqueue(watch, is_starting ? State::kStarting : State::kResuming);
  }
  stream_ = {};
}

bool Watches::HasDelivered(const v1::ResponseHeader& header) {
  if (resuming_count_ > 0) return false;
  if (active_count_ == 0) return true;
  // Behind a proxy, the server that answered may know nothing of the stream.
  const bool same_server = header.server_id() == stream_.server_id;
  const int64_t uncovered =
      same_server ? std::min(header.revision(), stream_.caught_up_at) : header.revision();
  if (uncovered > stream_.progress && stream_.report == 0) stream_.report = uncovered;
  return std::max(uncovered, header.stream_revision()) <= stream_.progress;
}

// --- One watch -----------------------------------------------------------------------------------

std::shared_ptr<Subscription> Watches::Find(int64_t id) const {
  const auto found = by_id_.find(id);
  return found == by_id_.end() ? nullptr : found->second;
}

void Watches::Enqueue(const std::shared_ptr<Subscription>& watch, State state) {
  watch->id = ++last_id_;
  by_id_[watch->id] = watch;
  SetState(watch.get(), state);
}

void Watches::Detach(const std::shared_ptr<Subscription>& watch) {
  if (watch->state == State::kActive) watch->cursor = std::max(watch->cursor, stream_.progress);
  if (watch->id != 0 && watch->id <= last_sent_id_) stream_.cancels.push_back(watch->id);
  by_id_.erase(std::exchange(watch->id, 0));
  paused_.erase(watch);
  SetState(watch.get(), State::kOff);
}

void Watches::SetState(Subscription* watch, State state) {
  if (watch->state == State::kActive) --active_count_;
  if (watch->state == State::kResuming) --resuming_count_;
  watch->state = state;
  if (state == State::kActive) ++active_count_;
  if (state == State::kResuming) ++resuming_count_;
}

void Watches::Start(const v1::WatchStarted& started, const v1::ResponseHeader& header) {
  const std::shared_ptr<Subscription> watch = Find(started.watch_id());
  if (watch == nullptr) return;
  const bool is_new = watch->state == State::kStarting;
  const bool from_now = is_new && watch->request.start_revision() == 0;
  // Behind a proxy, the stream's server may lack what the session has seen through another.
  if (from_now && watch->request.send_initial() && started.progress_revision() < watch->cursor) {
    return EndOne(watch, MakeError(Reason::kBehind, absl::StatusCode::kUnavailable,
                                   "the server of the watches is behind", {{"retriable", "true"}}));
  }
  SetState(watch.get(), State::kActive);
  if (!from_now) stream_.caught_up_at = header.revision();
  if (!is_new) return;
  watch->cursor = from_now ? std::max(watch->cursor, started.progress_revision())
                           : watch->request.start_revision() - 1;
  watch->start_revision = watch->cursor + 1;
  std::exchange(watch->on_start, nullptr)(absl::OkStatus());
}

void Watches::Deliver(size_t count, int64_t progress) {
  std::unordered_map<std::shared_ptr<Subscription>, std::vector<v1::WatchEvent>> batches;
  const auto end = stream_.received.begin() + static_cast<ptrdiff_t>(count);
  for (auto one = stream_.received.begin(); one != end; ++one) {
    int left = one->match.watch_ids_size();
    for (const int64_t id : one->match.watch_ids()) {
      const bool is_last = --left == 0;
      const std::shared_ptr<Subscription> watch = Find(id);
      if (watch == nullptr || one->event.revision() <= watch->cursor) continue;
      v1::WatchEvent& event = batches[watch].emplace_back();
      if (is_last) {
        event = std::move(one->event);
      } else {
        event = one->event;
      }
      if (event.has_data() && !watch->WantsData(event)) event.clear_data();
    }
  }
  stream_.received.erase(stream_.received.begin(), end);
  stream_.progress = progress;
  for (auto& [watch, events] : batches) {
    watch->cursor = events.back().revision();
    if (watch->on_events) {
      watch->on_events(std::move(events));
      continue;
    }
    // Before Put, so that the thread that reads the last event sees it and resumes the watch.
    if (watch->events.size() + events.size() > Subscription::kEventsMax) {
      Detach(watch);
      SetState(watch.get(), State::kPaused);
      paused_.insert(watch);
      watch->lagging = true;
    }
    watch->events.Put(std::move(events));
    if (watch->on_ready) watch->on_ready->Post();
  }
}

void Watches::EndOne(const std::shared_ptr<Subscription>& watch, const absl::Status& end) {
  Detach(watch);
  if (watch->on_start) return std::exchange(watch->on_start, nullptr)(end);
  watch->events.End(end);
  if (watch->on_ready) watch->on_ready->Post();
  if (watch->on_end) watch->on_end(end);
}

}  // namespace pando::client
