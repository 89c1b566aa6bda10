#include "from_zookeeper/election_port.h"

#include <filesystem>
#include <string>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/log.h"
#include "migration/source.h"
#include "peer/member_names.h"
#include "posix/clock.h"
#include "takeover/encoding.h"
#include "tls/certificate.h"

namespace pando::server {
namespace {

constexpr absl::Duration kMembersPollInterval = absl::Milliseconds(200);

// Returns true if a member is not connected, or if zoo.cfg has more servers than the ensemble.
bool MissesServer(const model::ServerStatus& status, const migration::ReplacedServer& replaced) {
  return status.members_reachable != status.members || status.members < replaced.servers.size();
}

}  // namespace

absl::Status ElectionPort::LoadTls() {
  if (config_.peer_tls.certificate.empty()) return absl::OkStatus();
  auto watcher = tls::Watcher::Start(
      {.name = "peer", .files = config_.peer_tls, .now = posix::WallNow, .mutual = true});
  if (!watcher.ok()) return watcher.status();
  tls_ = *std::move(watcher);
  return absl::OkStatus();
}

absl::Status ElectionPort::Open() {
  if (!config_.replaced->listen_election) return absl::OkStatus();
  PANDO_RETURN_IF_ERROR(LoadTls());
  return Listen();
}

absl::Status ElectionPort::Listen() {
  const auto answer = [this](std::string_view input, X509* certificate, const auto& reply) {
    if (input.size() < takeover::kRequestBytes) return false;
    reply(Answer(input.substr(0, takeover::kRequestBytes), certificate));
    return true;
  };
  auto responder = net::Responder::Start({.address = config_.replaced->listen_election->ToString(),
                                          .name = "takeover",
                                          .now = posix::Now,
                                          .tls = tls().source,
                                          .tls_is_optional = config_.tls_optional.peer,
                                          .answer = answer});
  if (!responder.ok()) return responder.status();
  responder_ = *std::move(responder);
  return absl::OkStatus();
}

std::unique_ptr<posix::Thread> ElectionPort::FollowMembers(
    std::function<model::ServerStatus()> status, const absl::Notification* stop) {
  if (responder_ == nullptr) return nullptr;
  return std::make_unique<posix::Thread>("pando-election", [this, status = std::move(status),
                                                            stop] {
    absl::Status opened;
    while (!stop->WaitForNotificationWithTimeout(kMembersPollInterval)) {
      const bool is_needed = MissesServer(status(), *config_.replaced);
      if (!is_needed && responder_ != nullptr) {
        responder_.reset();
        dirs_.DeleteBackupsExcept(/*key=*/0);
      } else if (is_needed && responder_ == nullptr) {
        const absl::Status before = std::exchange(opened, Listen());
        if (opened.ok() || opened == before) continue;
        base::Log(base::Severity::kWarning, "cannot open the election port for a missing server",
                  {{"error", static_cast<std::string>(opened.message())}});
      }
    }
  });
}

void ElectionPort::Publish(const takeover::Report& report) {
  const base::MutexLock lock(&mutex_);
  report_ = report;
}

std::set<model::ServerId> ElectionPort::TakeCallers() {
  const base::MutexLock lock(&mutex_);
  return std::exchange(callers_, {});
}

takeover::CallerTls ElectionPort::tls() const {
  if (tls_ == nullptr) return {};
  return {.source = [this] { return tls_->current(); }, .is_optional = config_.tls_optional.peer};
}

absl::Status ElectionPort::CheckAcceptedBy(const takeover::Report& other) const {
  const model::Member* const row = other.configured.Find(config_.id);
  if (tls_ == nullptr || row == nullptr || row->peer_address.empty()) return absl::OkStatus();
  const auto chain = tls::ReadCertificates(tls_->current()->certificate_pem);
  const absl::Status accepted = CheckCertificate(chain->front().get(), *row);
  if (accepted.ok()) return accepted;
  return absl::UnauthenticatedError(
      absl::StrCat("it rejects this server's certificate: ", accepted.message()));
}

absl::Status ElectionPort::CheckCertificate(X509* certificate, const model::Member& member) const {
  const peer::MemberNames names(config_.peer.names, config_.peer_tls.verify_hosts);
  return names.Check(certificate, {.id = member.id, .self = member});
}

net::Responder::Response ElectionPort::Answer(std::string_view bytes, X509* certificate) {
  const std::optional<takeover::Request> request = takeover::DecodeRequest(bytes);
  const base::MutexLock lock(&mutex_);
  if (!request || (!report_ && request->backup_key != 0)) return {};
  // A caller would take a connection that is closed without a response for that of a ZooKeeper.
  if (!report_) return {takeover::EncodeResponseHeader(0)};
  const model::Member* const caller = report_->configured.Find(request->caller);
  if (caller != nullptr) callers_.insert(caller->id);
  if (request->backup_key == 0) {
    const std::string report = takeover::EncodeReport(*report_);
    return {takeover::EncodeResponseHeader(report.size()) + report};
  }
  // A backup has the whole tree, so its reader must pass the checks of the peer port.
  const bool is_plaintext =
      tls_ == nullptr || (config_.tls_optional.peer && certificate == nullptr);
  const bool may_read =
      caller != nullptr && (is_plaintext || CheckCertificate(certificate, *caller).ok());
  const std::string path = dirs_.BackupPath(request->backup_key);
  std::error_code missing;
  const uint64_t size = std::filesystem::file_size(path, missing);
  if (!may_read || missing) return {takeover::EncodeResponseHeader(0)};
  return {takeover::EncodeResponseHeader(size),
          [file = migration::FileSource(path)] { return std::string(file().value_or("")); }};
}

}  // namespace pando::server
