#include "lease.h"

#include <algorithm>
#include <utility>

#include "pando/client/internal/channel.h"
#include "pando/client/internal/root.h"

namespace pando::client {

Lease::Lease(Loop* loop, const Options& options, Loop::Task expired)
    : loop_(loop),
      root_(internal::SplitRoot(options.endpoints)->root),
      name_(options.name),
      expired_(std::move(expired)),
      cluster_id_(options.cluster_id),
      timeout_(options.session_timeout) {}

v1::RequestHeader Lease::Header() const {
  v1::RequestHeader header;
  header.set_cluster_id(cluster_id_);
  header.set_session_id(id_);
  header.set_min_revision(revision_);
  return header;
}

void Lease::Sign(grpc::ClientContext* context) const {
  internal::AddIdentities(identities_, context);
  if (!root_.empty()) context->AddMetadata(internal::kRootKey, root_);
  if (token_.empty() && !name_.empty()) context->AddMetadata("pando-client-name-bin", name_);
  if (token_.empty()) return;
  context->AddMetadata("pando-session-token-bin", token_);
  // This lets the servers refuse an attempt of Lock that arrives after its release.
  context->AddMetadata("pando-claim-ids", "ascending");
}

void Lease::Opened(const v1::OpenResponse& response) {
  OnResponseHeader(response.header());
  id_ = response.session_id();
  token_ = response.token();
  timeout_ = std::chrono::milliseconds(response.timeout_ms());
}

void Lease::OnResponseHeader(const v1::ResponseHeader& header) {
  // A server whose ensemble is not formed yet has no cluster id.
  if (header.cluster_id() != 0) cluster_id_ = header.cluster_id();
  Advance(header.revision());
}

void Lease::Advance(int64_t revision) { revision_ = std::max(revision_, revision); }

std::chrono::milliseconds Lease::time_left() const {
  return std::max(std::chrono::floor<std::chrono::milliseconds>(until_.load() - Loop::Clock::now()),
                  std::chrono::milliseconds(0));
}

void Lease::Renew(Loop::Clock::time_point sent, std::chrono::milliseconds left) {
  until_ = sent + left;
  expiry_ = loop_->At(sent + left, [this] { expired_(); });
}

}  // namespace pando::client
