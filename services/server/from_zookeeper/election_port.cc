#include "from_zookeeper/election_port.h"

#include <filesystem>
#include <string>
#include <system_error>
#include <utility>

#include "migration/source.h"
#include "peer/member_names.h"
#include "posix/clock.h"
#include "takeover/encoding.h"

namespace pando::server {

absl::Status ElectionPort::Open() {
  const std::optional<Address>& address = config_.replaced->listen_election;
  if (!address) return absl::OkStatus();
  if (!config_.peer_tls.certificate.empty()) {
    auto watcher = tls::Watcher::Start(
        {.name = "election", .files = config_.peer_tls, .now = posix::WallNow, .mutual = true});
    if (!watcher.ok()) return watcher.status();
    tls_ = *std::move(watcher);
  }
  const auto answer = [this](std::string_view input, X509* certificate, const auto& reply) {
    if (input.size() < takeover::kRequestBytes) return false;
    reply(Answer(input.substr(0, takeover::kRequestBytes), certificate));
    return true;
  };
  auto responder = net::Responder::Start({.address = address->ToString(),
                                          .name = "takeover",
                                          .now = posix::Now,
                                          .tls = tls(),
                                          .answer = answer});
  if (!responder.ok()) return responder.status();
  responder_ = *std::move(responder);
  return absl::OkStatus();
}

void ElectionPort::Publish(const takeover::Report& report) {
  const base::MutexLock lock(&mutex_);
  report_ = report;
}

std::set<model::ServerId> ElectionPort::TakeCallers() {
  const base::MutexLock lock(&mutex_);
  return std::exchange(callers_, {});
}

takeover::TlsSource ElectionPort::tls() const {
  if (tls_ == nullptr) return nullptr;
  return [this] { return tls_->current(); };
}

net::Responder::Response ElectionPort::Answer(std::string_view bytes, X509* certificate) {
  const std::optional<takeover::Request> request = takeover::DecodeRequest(bytes);
  const base::MutexLock lock(&mutex_);
  if (!request || !report_) return {};
  const model::Member* const caller = report_->configured.Find(request->caller);
  if (caller != nullptr) callers_.insert(caller->id);
  if (request->backup_key == 0) {
    const std::string report = takeover::EncodeReport(*report_);
    return {takeover::EncodeResponseHeader(report.size()) + report};
  }
  // A backup has the whole tree, so its reader must pass the checks of the peer port.
  const peer::MemberNames names(config_.peer.names, config_.peer_tls.verify_hosts);
  const bool may_read =
      caller != nullptr &&
      (tls_ == nullptr || names.Check(certificate, {.id = caller->id, .self = *caller}).ok());
  const std::string path = dirs_.BackupPath(request->backup_key);
  std::error_code missing;
  const uint64_t size = std::filesystem::file_size(path, missing);
  if (!may_read || missing) return {takeover::EncodeResponseHeader(0)};
  return {takeover::EncodeResponseHeader(size),
          [file = migration::FileSource(path)] { return std::string(file().value_or("")); }};
}

}  // namespace pando::server
