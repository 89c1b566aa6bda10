#include "api/call.h"

#include <algorithm>
#include <chrono>
#include <tuple>
#include <utility>
#include <variant>

#include "api/audit.h"
#include "api/connection_certificate.h"
#include "api/identity.h"
#include "api/raw.h"
#include "model/release.h"

namespace pando::api {
namespace {

// Upper bound of the time that a response takes to reach the client.
constexpr base::Duration kAnswerMax = std::chrono::milliseconds(100);
constexpr uint64_t kUnchargedBatchesMax = 4;
// A waiting call holds its request, and up to two more copies of the data in that request.
constexpr size_t kKeptCopiesMax = 3;
// The approximate memory of one place in the listing of a lock's queue.
constexpr size_t kPlaceBytes = 256;

base::Instant DeadlineOf(const CallContext& context, base::Instant now) {
  const std::optional<base::Duration> left = context.TimeLeft();
  if (!left) return base::kNever;
  // gRPC has rounded the client's timeout up, by up to one percent.
  return now + *left - std::min(*left / 10, kAnswerMax + *left / 100);
}

bool MayBeRelease(const io::RequestBatch& batch) {
  if (batch.requests.size() != 1) return false;
  const auto* command = std::get_if<model::Command>(&batch.requests.front().body);
  return command != nullptr && model::DeletionOfRelease(*command) != nullptr;
}

}  // namespace

Call::Call(CallContext* context, Lifetime lifetime)
    : server_(context->server()),
      context_(context),
      began_(server_->options().now()),
      lifetime_(lifetime),
      keeps_session_(context->method() != nullptr && context->method()->access == Access::kSession),
      outages_at_start_(server_->outages()),
      withdrawals_seen_(server_->options().access.withdrawn->generation()),
      deadline_(DeadlineOf(*context, began_)),
      alarm_(server_->loop()) {}

// --- Events -----------------------------------------------------------------------------------

void Call::Start(absl::FunctionRef<model::Error()> serve) {
  context_->Bind(shared_from_this());
  if (lifetime_ != Lifetime::kUntilAnswered) server_->AddStream(this);
  FollowServer();
  if (server_->options().tls != nullptr) EndIfError(AdmitCertificate(*context_));
  if (!ending()) EndIfError(serve());
  Proceed();
}

void Call::OnReadDone(Buffer request) {
  if (ending()) return;
  may_read_ = request != nullptr;
  if (may_read_) {
    EndIfError(OnRequest(std::move(request)));
  } else {
    OnRequestsEnd();
  }
  Proceed();
}

void Call::OnWriteDone(bool ok) {
  writing_ = false;
  EndWrite();
  if (!ok) return OnClosed();
  OnWritten();
  Proceed();
}

void Call::OnClosed() {
  closed_ = true;
  RunTasks();  // A result that is decided already counts for the metrics and the audit log.
  response_.reset();
  unstarted_.reset();
  if (!ending()) {
    EndWithStatus(grpc::Status::CANCELLED);
    OnCancelled();
  }
  Proceed();
}

void Call::OnDone() {
  alarm_.Cancel();
  Release();
  if (lifetime_ != Lifetime::kUntilAnswered) server_->RemoveStream(this);
  EndWrite();
  kept_request_.reset();
  context_ = nullptr;
}

void Call::Deliver(std::vector<io::Completion> completions) {
  for (io::Completion& completion : completions) {
    if (completion.tag == kStreamRevisionTag) {
      OnStreamRevision(completion);
      continue;
    }
    if (completion.tag == kRenewalTag) continue;
    answered_ = std::min(answered_ + 1, posted_);
    if (!request_charges_.empty() && request_charges_.front().first <= answered_) {
      charged_request_bytes_ -= request_charges_.front().second.bytes();
      request_charges_.pop_front();
    }
    while (!parts_charges_.empty() && parts_charges_.front().first <= answered_) {
      parts_charges_.pop_front();
    }
    if (!ending() || takes_replies_after_end_) EndIfError(OnReply(completion));
  }
  Proceed();
}

// A session that has ended, or is not the caller's, has no streams. After any other refusal, the
// response's own revision is a safe bound.
void Call::OnStreamRevision(const io::Completion& completion) {
  const model::Reason reason = completion.reply.error.reason;
  const bool is_known = completion.reply.ok() || reason == model::Reason::kSessionExpired ||
                        reason == model::Reason::kUnauthenticated;
  stream_revision_ = is_known ? completion.stream_revision : ordered_through_;
}

void Call::Pump() {
  inbox_full_ = false;
  Proceed();
}

// A stream is cancelled with UNAVAILABLE, because that status makes clients open their watches and
// pipelines again.
void Call::CancelStalled() {
  server_->options().on_limit(
      {.detail = frontend::kStalledReader, .limit = model::LimitKind::kStalledClient},
      caller_.identities);
  context_->Cancel(
      lifetime_ == Lifetime::kUntilAnswered ? GRPC_STATUS_CANCELLED : GRPC_STATUS_UNAVAILABLE,
      frontend::kStalledReader);
}

void Call::RunOnLoop(std::function<void()> task) {
  const base::MutexLock lock(&mutex_);
  if (ending()) return;
  tasks_.push_back(std::move(task));
  SchedulePump();
}

void Call::SchedulePump() {
  if (!scheduled_.exchange(true)) server_->loop()->Schedule(shared_from_this());
}

void Call::SetAlarm(base::Duration after, std::function<void()> task) {
  alarm_.Set(after, [this, task = std::move(task)] {
    if (!ending()) task();
    Proceed();
  });
}

// --- The life cycle ---------------------------------------------------------------------------

void Call::Proceed() {
  if (finished_) return;
  if (!ending()) RunTasks();
  if (!ending()) FollowServer();
  if (!ending()) Advance();
  if (!ending() && KeepsUnchargedRequest()) EndIfError(CountStream(/*may_use_reserve=*/true));
  // A unary call sends its response in one batch with its status.
  if (!writing_ && !closed_ && !context_->is_unary()) {
    if (unstarted_ == nullptr) unstarted_ = NextResponse();
    writing_ = unstarted_ != nullptr && MayWrite(unstarted_);
    if (writing_) context_->Write(std::move(unstarted_));
  }
  // A client can also stall on a small response while large ones are queued behind it. Register the
  // write with CallMemory, so that such a stall is detected too.
  if (writing_ && !has_large_write_ && HasQueuedResponses()) {
    has_large_write_ = server_->call_memory()->MayWrite(this, CopyToBuffer({}), tenant_);
  }
  if (ending()) {
    // A client that does not read its response keeps the call, but the request is charged no more.
    if (context_->is_unary()) kept_request_.reset();
    KeepPartsUntilAnswered();
    finished_ = !writing_ && unstarted_ == nullptr &&
                (closed_ || !status_.ok() || stream_revision_.has_value()) &&
                (response_ == nullptr || MayWrite(response_));
    if (finished_) context_->Finish(std::move(status_), std::move(response_));
  } else if (may_read_ && WantsRequest()) {
    may_read_ = false;
    context_->Read();
  }
}

bool Call::KeepsUnchargedRequest() const {
  return request_bytes_ >= io::kChargedBytesMin && kept_request_ != nullptr &&
         request_charges_.empty() && !is_charged_as_stream_;
}

bool Call::MayWrite(const Buffer& response) {
  if (response->data.raw.slice_buffer.length < model::kLargeResponseBytes) return true;
  has_large_write_ = true;
  return server_->call_memory()->MayWrite(this, response, tenant_);
}

void Call::EndWrite() {
  if (std::exchange(has_large_write_, false)) server_->call_memory()->EndWrite(this);
}

void Call::RunTasks() {
  if (!scheduled_) return;
  std::vector<std::function<void()>> tasks;
  {
    const base::MutexLock lock(&mutex_);
    scheduled_ = false;
    tasks.swap(tasks_);
  }
  for (const std::function<void()>& task : tasks) {
    if (!ending()) task();
  }
}

void Call::FollowServer() {
  if (lifetime_ == Lifetime::kWhileServing && server_->outages() != outages_at_start_) {
    EndWithStatus(NotServing());
  } else if (lifetime_ != Lifetime::kUntilAnswered && server_->stopping()) {
    OnShutdown();
  }
  // A withdrawn password ends only the calls that have used it. The connection stays open, because
  // it may come from a proxy that also serves other clients.
  const uint64_t withdrawals = server_->options().access.withdrawn->generation();
  if (std::exchange(withdrawals_seen_, withdrawals) != withdrawals) {
    EndIfError(CheckPasswords(server_->options(), caller_.identities));
  }
}

void Call::EndWith(const model::Error& error) {
  EndWithStatus(error.ok() ? grpc::Status::OK : ToStatus(error), error);
}

void Call::EndIfError(const model::Error& error) {
  if (!error.ok()) EndWith(error);
}

void Call::EndWithStatus(grpc::Status status, const model::Error& error) {
  {
    const base::MutexLock lock(&mutex_);
    if (ending_.exchange(true)) return;
  }
  status_ = std::move(status);
  if (!error.ok()) server_->options().on_limit(error, caller_.identities);
  if (context_->method() == nullptr) return;
  const char* outcome = model::ReasonName(error.reason);
  if (context_->method()->counted != Counted::kByCall) {
    return Audit(*context_, nullptr, outcome, error);
  }
  if (error.ok() && status_.error_code() == grpc::StatusCode::CANCELLED) outcome = "CANCELLED";
  if (error.ok() && status_.error_code() == grpc::StatusCode::INTERNAL) outcome = "INTERNAL";
  Count(began_, outcome, error);
}

// --- Messages ---------------------------------------------------------------------------------

model::Error Call::Parse(Buffer bytes, google::protobuf::Message* out) {
  const size_t bytes_max = RequestBytesMax(server_->options().value_bytes_max);
  ReceivedMessage message;
  PANDO_RETURN_IF_INVALID(message.Read(std::move(bytes), bytes_max));
  if (message.size() > bytes_max) return OversizedMessage(message.size(), bytes_max);
  PANDO_RETURN_IF_INVALID(
      server_->message_parts()->Measure(out->GetDescriptor(), message.text(), &parts_bytes_));
  if (parts_bytes_ > io::kSmallPartsBytesMax &&
      !server_->options().memory->HasRoom(io::MemoryUse::kParts, {})) {
    return {.reason = model::Reason::kOverloaded,
            .detail =
                "the server is busy with other requests that have very many parts: try again "
                "later, or split the request"};
  }
  return ParseMeasured(message.text(), out);
}

model::Error Call::ParseMeasured(std::string_view text, google::protobuf::Message* out) {
  if (parts_bytes_ > io::kSmallPartsBytesMax) {
    large_parts_ = std::make_unique<io::Charge>(server_->options().memory, io::MemoryUse::kParts,
                                                io::Tenant(), parts_bytes_);
  }
  PANDO_RETURN_IF_INVALID(ParseMessage(text, out));
  return root() == nullptr ? model::Error() : root()->Resolve(out);
}

void Call::KeepPartsUntilAnswered() {
  std::unique_ptr<io::Charge> charge = std::move(large_parts_);
  if (charge != nullptr && answered_ < posted_) {
    parts_charges_.emplace_back(posted_, std::move(charge));
  }
}

void Call::KeepRequest(std::unique_ptr<google::protobuf::Message> request) {
  request_bytes_ = request->ByteSizeLong() + std::min(parts_bytes_, io::kSmallPartsBytesMax);
  kept_request_ = std::move(request);
}

// A server that does not serve has ended all watch streams, and might not answer a query.
bool Call::TryWriteHeader(model::Revision revision, v1::ResponseHeader* out) {
  if (!stream_revision_) return false;
  const model::SessionId session =
      caller_.header.session ? caller_.header.session : caller_.forgotten_session;
  if (session && revision > ordered_through_ && server_->serving()) {
    ordered_through_ = revision;
    stream_revision_.reset();
    const model::Query query{.session = session, .body = model::GetRevision{}};
    io::RequestBatch batch{.sink = shared_from_this(), .may_be_old = true};
    batch.requests.push_back(
        {.tag = kStreamRevisionTag, .token_hash = caller_.token_hash, .body = query});
    // Each call has at most one such request, so a full inbox does not refuse it.
    server_->inbox()->Post(std::move(batch));
    return false;
  }
  WriteHeader(revision, std::min(*stream_revision_, revision), out);
  return true;
}

void Call::WriteHeader(model::Revision revision, model::Revision stream_revision,
                       v1::ResponseHeader* out) const {
  const Options& options = server_->options();
  out->set_cluster_id(options.cluster().value());
  out->set_server_id(static_cast<int64_t>(options.server.value()));
  out->set_revision(static_cast<int64_t>(revision.value()));
  out->set_term(static_cast<int64_t>(options.term().value()));
  out->set_stream_revision(static_cast<int64_t>(stream_revision.value()));
}

Buffer Call::Encode(google::protobuf::Message* response) const {
  if (root() != nullptr) root()->Strip(response);
  return MakeBuffer(*response);
}

model::Error Call::Authorize(const v1::RequestHeader& header) {
  caller_ = {};
  return AuthorizeCaller(*context_, header, &caller_);
}

model::Error Call::AuthorizeInStream(const v1::RequestHeader& header) {
  if (!first_cluster_) {
    first_cluster_ = header.cluster_id();
    return Authorize(header);
  }
  Header later;
  PANDO_RETURN_IF_INVALID(FromProto(header, server_->options().cluster(), &later));
  if (header.cluster_id() != 0 && header.cluster_id() != *first_cluster_) {
    return InvalidArgument(
        "header.cluster_id is set, but was not in the first message of the stream");
  }
  if (later.session && later.session != caller_.header.session) return SessionChanged();
  later.session = caller_.header.session;
  caller_.header = later;
  return {};
}

// --- Requests to the core ---------------------------------------------------------------------

io::Request Call::CommandOf(model::CommandBody body) const {
  return MakeCommand(*server_, caller_, deadline_, std::move(body));
}

io::Request Call::QueryOf(model::QueryBody body) const {
  return MakeQuery(caller_, deadline_, std::move(body));
}

io::Request Call::ReadOf(decltype(io::Request::body) body) const {
  return {.min_revision = caller_.header.min_revision,
          .consistency = caller_.header.consistency,
          .deadline = deadline_,
          .body = std::move(body)};
}

io::RequestBatch Call::BatchOf(io::Request&& request) {
  io::RequestBatch batch{
      .sink = shared_from_this(), .bytes = request_bytes_, .may_be_old = !renews_session_};
  batch.requests.push_back(std::move(request));
  return batch;
}

// A request without a tenant is not charged if it is small and the call has few unanswered ones.
// The call's own charge covers those.
bool Call::Post(io::RequestBatch* batch, bool waits) {
  const io::Tenant tenant = server_->tenants()->Of(*batch);
  if (tenant && !tenant_) tenant_ = tenant;
  const std::shared_ptr<io::MemoryAccount>& memory = server_->options().memory;
  const size_t count = batch->requests.size();
  const size_t bytes = batch->bytes + count * io::MemoryLimits::kRequestBytes;
  const bool is_charged =
      tenant || bytes >= io::kChargedBytesMin || posted_ - answered_ >= kUnchargedBatchesMax;
  // Session upkeep bypasses the limits. It is recognised here only by its shape, which any request
  // can imitate, so the exemption ends once the tenant's share is overdrawn.
  const bool is_upkeep = bytes < io::kChargedBytesMin &&
                         (keeps_session_ || (posted_ == answered_ && MayBeRelease(*batch))) &&
                         !(is_charged && memory->IsOverdrawn(io::MemoryUse::kRequests, tenant));
  if (tenant && context_ != nullptr && !context_->charged_tenant()) {
    if (!waits && !is_upkeep && !memory->HasReserve(io::MemoryUse::kStreams, tenant)) return false;
    context_->Charge(tenant, 0);
  }
  if (is_upkeep) {
    server_->loop()->Post(std::move(*batch));
  } else if (is_charged &&
             !(waits ? server_->call_memory()->MayPost(this, tenant, charged_request_bytes_ + bytes)
                     : memory->HasRoom(io::MemoryUse::kRequests, tenant))) {
    return false;
  } else if (!server_->loop()->TryPost(std::move(*batch),
                                       waits ? weak_from_this() : std::weak_ptr<Call>())) {
    inbox_full_ = waits;
    return false;
  }
  posted_ += count;
  if (is_charged) {
    request_charges_.emplace_back(std::piecewise_construct, std::tuple(posted_),
                                  std::tuple(memory, io::MemoryUse::kRequests, tenant, bytes));
    charged_request_bytes_ += bytes;
  }
  return true;
}

model::Error Call::TryPost(io::Request&& request, bool from_new_connection) {
  io::RequestBatch batch = BatchOf(std::move(request));
  batch.from_new_connection = from_new_connection;
  if (Post(&batch, /*waits=*/false)) return {};
  return {.reason = model::Reason::kOverloaded,
          .detail = "the server, or the namespace's share of it, has too many requests waiting"};
}

bool Call::PostWithBackpressure(io::RequestBatch* batch) {
  batch->sink = shared_from_this();
  const bool is_posted = !inbox_full_ && Post(batch, /*waits=*/true);
  batch->sink = nullptr;  // A batch that this call keeps must not keep the call.
  return is_posted;
}

void Call::RenewSession() {
  io::RequestBatch batch{.sink = shared_from_this()};
  batch.requests.push_back({.tag = kRenewalTag,
                            .token_hash = caller_.token_hash,
                            .body = io::KeepAlive{caller_.header.session}});
  server_->loop()->Post(std::move(batch));
}

bool Call::IsFirstOfItsConnection() const {
  Tenants* const tenants = server_->tenants();
  return tenants->any() && tenants->connections()->Add(context_->peer());
}

// --- Quotas and metrics -----------------------------------------------------------------------

void Call::SetTenant(std::string_view path) {
  tenant_ = server_->tenants()->Of(path, caller_.identities);
}

void Call::ChargeStream() {
  is_charged_as_stream_ = true;
  context_->Charge(tenant_, kept_request_ == nullptr ? 0 : kKeptCopiesMax * request_bytes_);
}

model::Error Call::CountStream(bool may_use_reserve) {
  const io::MemoryAccount& account = *server_->options().memory;
  if (!(may_use_reserve ? account.HasReserve(io::MemoryUse::kStreams, tenant_)
                        : account.HasRoom(io::MemoryUse::kStreams, tenant_))) {
    return TooManyCalls();
  }
  ChargeStream();
  return {};
}

model::Error Call::CountPage(const model::Reply& reply) {
  const auto* page = std::get_if<model::ListResult>(&reply.result);
  if (page == nullptr) return {};
  if (page->next_after.empty() || ending()) {
    kept_pages_.reset();
    return {};
  }
  const std::shared_ptr<io::MemoryAccount>& memory = server_->options().memory;
  if (!memory->HasReserve(io::MemoryUse::kStreams, tenant_)) return TooManyCalls();
  if (kept_pages_ == nullptr) {
    // The data is charged only once, because a listing keeps only the data of the first few places.
    const size_t data_bytes = std::min(model::BytesOf(reply), model::kListPageBytesMax);
    kept_pages_ = std::make_unique<io::Charge>(memory, io::MemoryUse::kStreams, tenant_,
                                               kKeptCopiesMax * data_bytes);
  }
  kept_pages_->Add(page->children.size() * kPlaceBytes);
  return {};
}

model::Error Call::CheckRoomForResponse(size_t bytes, bool is_write) const {
  const bool is_refused = bytes >= model::kLargeResponseBytes &&
                          server_->options().memory->IsOverdrawn(io::MemoryUse::kReplies, tenant_);
  return is_refused ? TooManyUnreadResponses(is_write) : model::Error();
}

void Call::CountOperation(base::Instant began, const model::Error& error) const {
  if (!error.ok()) server_->options().on_limit(error, caller_.identities);
  Count(began, model::ReasonName(error.reason), error);
}

void Call::Count(base::Instant began, const char* outcome, const model::Error& error) const {
  const Options& options = server_->options();
  if (options.on_request)
    options.on_request(context_->method()->name, options.now() - began, outcome);
  Audit(*context_, kept_request_.get(), outcome, error);
}

}  // namespace pando::api
