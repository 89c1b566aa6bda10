#include "monitoring/serving.h"

namespace pando::server {

void Serving::Update(const State& state, base::Instant now) {
  using zookeeper::Service;
  const bool stopping = stopping_;
  const std::string_view reason = stopping ? "the server is stopping" : state.reason;
  if (state.has_leader) last_leader_ = now;

  Service service = Service::kNone;
  if (stopping) {
    service = Service::kStopping;
  } else if (reason.empty()) {
    service = Service::kFull;
  } else if (state.has_tree && !state.has_leader && now - last_leader_ >= read_only_after_) {
    service = Service::kReadOnly;
  }
  // A stop is not logged here, because Server::Stop writes its own line.
  if (!stopping) Log(reason, now);
  if (published_ == reason && service_ == service) return;
  published_ = reason;
  service_ = service;
  outputs_.publish(*published_, service);
}

void Serving::Log(std::string_view reason, base::Instant now) {
  if (logged_ == reason) return;
  const bool starts_or_stops_serving = reason.empty() || (logged_ && logged_->empty());
  if (!starts_or_stops_serving && now < next_log_) return;
  logged_ = reason;
  next_log_ = now + kLogInterval;
  outputs_.log(*logged_);
}

}  // namespace pando::server
