#include "net/responder.h"

#include <pthread.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "tls/server_context.h"

namespace pando::net {
namespace {

// Without bytes, ends the output and waits for the caller to close the connection.
void WriteOrFinish(std::string bytes, Socket* socket) {
  if (!bytes.empty()) return socket->Write(&bytes);
  socket->CloseWrite();
  socket->Read();
}

}  // namespace

Responder::Responder(Options options)
    : options_(std::move(options)), tls_sockets_(options_.tls, tls::MakeServerContext) {}

Responder::~Responder() {
  context_.stop();
  if (thread_.joinable()) thread_.join();
}

absl::StatusOr<std::unique_ptr<Responder>> Responder::Start(Options options) {
  const Listener::Options listen = {options.address, options.name, options.now};
  std::unique_ptr<Responder> responder(new Responder(std::move(options)));
  Responder* const self = responder.get();
  auto listener = Listener::Listen(&self->context_, listen);
  if (!listener.ok()) return listener.status();
  self->listener_ = *std::move(listener);
  self->listener_->Start([self](asio::ip::tcp::socket socket) { self->Accept(std::move(socket)); });
  self->thread_ = std::thread([self] {
    pthread_setname_np(pthread_self(), ("pando-" + self->options_.name).c_str());
    self->context_.run();
  });
  return responder;
}

void Responder::Accept(asio::ip::tcp::socket accepted) {
  if (callers_.size() >= options_.connections_max) {
    const auto oldest = std::ranges::min_element(
        callers_, {}, [](const auto& one) { return one.second.last_progress; });
    Refuse(oldest->second, Refusals::Reason::kCrowded,
           absl::StrCat("closed the oldest of ", callers_.size(),
                        " connections to make room for a new one"));
    callers_.erase(oldest);
  }
  const uint64_t id = ++sequence_;
  Caller& caller = callers_.try_emplace(id, context_).first->second;
  caller.last_progress = id;
  caller.address = RemoteAddress(accepted);
  caller.socket = !options_.tls              ? MakePlainSocket(std::move(accepted))
                  : options_.tls_is_optional ? tls_sockets_.MakeOptional(std::move(accepted))
                                             : tls_sockets_.Make(std::move(accepted));
  EndAfter(options_.request_time, id);
  caller.socket->Start(
      {.on_certificate = [&caller](X509* shown) { caller.certificate.reset(X509_dup(shown)); },
       .on_refused = std::bind_front(&Responder::Refuse, this, std::cref(caller)),
       .on_input = [this, id] { OnInput(id); },
       .on_written = [this, id] { OnWritten(id); },
       .on_end = [this, id](const std::string&) { callers_.erase(id); }});
}

void Responder::Refuse(const Caller& caller, Refusals::Reason reason,
                       const std::string& why) const {
  if (options_.refusals != nullptr) options_.refusals->Record(reason, caller.address, why);
}

void Responder::EndAfter(base::Duration time, uint64_t id) {
  asio::steady_timer& deadline = callers_.at(id).deadline;
  deadline.expires_after(time);
  deadline.async_wait([this, id](const asio::error_code& cancelled) {
    const auto found = callers_.find(id);
    if (cancelled || found == callers_.end()) return;
    const Caller& late = found->second;
    // The deadline may have been extended while this was already due.
    if (late.deadline.expiry() > asio::steady_timer::clock_type::now()) return;
    if (!late.asked) {
      Refuse(
          late, Refusals::Reason::kSilent,
          absl::StrCat("it sent no complete request within ", options_.request_time.count(), " s"));
    }
    callers_.erase(found);
  });
}

void Responder::OnInput(uint64_t id) {
  Caller& caller = callers_.at(id);
  const auto reply = [this, id](Response response) {
    asio::post(context_, [this, id, response = std::move(response)]() mutable {
      const auto found = callers_.find(id);
      if (found == callers_.end()) return;
      found->second.rest = std::move(response.rest);
      WriteOrFinish(std::move(response.head), found->second.socket.get());
    });
  };
  std::string* const input = caller.socket->input();
  if (caller.asked) input->clear();
  if (caller.asked || !options_.answer(*input, caller.certificate.get(), reply)) {
    return caller.socket->Read();
  }
  // Nothing is read until the response is sent, so a caller that has closed its side still gets it.
  caller.asked = true;
  EndAfter(options_.piece_time, id);
}

void Responder::OnWritten(uint64_t id) {
  Caller& caller = callers_.at(id);
  std::string piece = caller.rest ? caller.rest() : "";
  if (!piece.empty()) {
    caller.last_progress = ++sequence_;
    EndAfter(options_.piece_time, id);
  }
  WriteOrFinish(std::move(piece), caller.socket.get());
}

}  // namespace pando::net
