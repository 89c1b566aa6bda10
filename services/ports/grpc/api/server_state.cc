#include "api/server_state.h"

#include <utility>

namespace pando::api {

ServerState::ServerState(Options options, io::Inbox* inbox)
    : options_(std::move(options)), inbox_(inbox), loop_(inbox) {}

std::set<std::string> ServerState::Services() const {
  std::set<std::string> names;
  for (const auto& [path, route] : routes_) names.insert(path.substr(1, path.rfind('/') - 1));
  return names;
}

void ServerState::SetServing(bool serving) {
  serving_.store(serving, std::memory_order_relaxed);
  PumpStreams(/*stop=*/false);
}

void ServerState::NotifyNotServing() {
  ++outages_;
  PumpStreams(/*stop=*/false);
}

void ServerState::StopStreams() { PumpStreams(/*stop=*/true); }

// A stream may finish here, but its OnDone, which removes it, is called later.
void ServerState::PumpStreams(bool stop) {
  struct Task : Writer {
    Task(ServerState* owner, bool stops) : server(owner), stop(stops) {}
    void Pump() override {
      server->stopping_ |= stop;
      if (stop) server->delayed_leaves_.PostAll();
      for (Writer* stream : server->streams_) stream->Pump();
    }
    ServerState* const server;
    const bool stop;
  };
  loop_.Schedule(std::make_shared<Task>(this, stop));
}

}  // namespace pando::api
