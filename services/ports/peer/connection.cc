#include "peer/connection.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/log.h"
#include "codec/succession.h"
#include "model/limits.h"
#include "net/detect_tls.h"
#include "pando/internal/v1/peer.pb.h"
#include "protocol/wire.h"

namespace pando::peer {
namespace {

using internal::v1::ChannelRequest;
using internal::v1::ChannelResponse;
using internal::v1::InstallRequest;

constexpr std::string_view kChannel = "/pando.internal.v1.PeerService/Channel";
constexpr std::string_view kInstall = "/pando.internal.v1.PeerService/Install";

// A peer sends its Hello with the first packet.
constexpr base::Duration kHelloTimeout = std::chrono::seconds(5);
// A peer makes one call on a connection.
constexpr size_t kCallsMax = 4;
// Messages that exceed the limit by less than this are read, and rejected with an explanation.
constexpr size_t kReceiveSlackBytes = 64 * model::kKiB;
constexpr size_t kMessageBytesMax = model::kPeerMessageBytesMax + kReceiveSlackBytes;
// How many bytes a channel may have in flight: what the core may hold, and one incomplete message.
constexpr size_t kChannelWindowBytes = model::kPeerHeldBytesMax + model::kPeerMessageBytesMax;
// nghttp2 enlarges the window again after half of it was consumed, so the largest message must fit
// into the other half.
constexpr size_t kInstallWindowBytes = 2 * (kMessageBytesMax + rpc::kPrefixBytes);
// Limit of incomplete messages on all connections. A legitimate peer whose connection is closed
// because of it reconnects.
constexpr size_t kUnfinishedBytesMax = 256 * model::kMiB;

}  // namespace

Connection::Connection(Shared* shared, std::unique_ptr<net::Socket> socket, std::string caller,
                       std::function<void()> on_end)
    : shared_(shared),
      socket_(std::move(socket)),
      caller_(std::move(caller)),
      on_end_(std::move(on_end)),
      server_(this, {.calls_max = kCallsMax, .message_bytes_max = kMessageBytesMax}),
      idle_since_(shared->options.now()) {}

Connection::~Connection() {
  if (is_plaintext_) --shared_->declined_tls;
  Close();
}

// --- Bytes ------------------------------------------------------------------------------------

void Connection::Start() {
  net::Socket::Events events;
  events.on_certificate = [this](X509* certificate) {
    X509_up_ref(certificate);
    certificate_.reset(certificate);
  };
  events.on_plaintext = [this] {
    is_plaintext_ = true;
    ++shared_->declined_tls;
  };
  events.on_refused = [this](net::Refusals::Reason reason, const std::string& why) {
    shared_->options.connection_refusals->Record(reason, caller_, why);
  };
  events.on_input = [this] { OnInput(); };
  events.on_written = [this] { ResumeReading(); };
  events.on_end = [this](const std::string&) { Close(); };
  socket_->Start(std::move(events));
}

void Connection::OnInput() {
  std::string* const input = socket_->input();
  const bool first = std::exchange(last_input_, shared_->options.now()) == base::kNever;
  if (first && net::BeginsTls(input->front()) && shared_->options.tls == nullptr) {
    shared_->options.connection_refusals->Record(
        net::Refusals::Reason::kTls, caller_,
        "the caller speaks TLS, but this port has no certificate configured");
    return Close();
  }
  for (const auto& [id, call] : calls_) {
    if (call.credit == nullptr) continue;
    if (const size_t done = call.credit->Take()) server_.Consume(id, done);
  }
  reading_ = true;
  const absl::Status read = server_.Read(*input);
  reading_ = false;
  input->clear();
  closing_ = closing_ || !read.ok();
  size_t unfinished = server_.unfinished_bytes();
  for (const auto& [id, call] : calls_) unfinished += call.reassembly.bytes();
  CountUnfinished(unfinished);
  // Lets the core process the messages before anything else: a client's write may wait for them.
  shared_->inbox->RunInline();
  ResumeReading();
}

// Reads on, unless the peer does not read the responses, which would pile up, or the core is
// behind.
void Connection::ResumeReading() {
  Flush();
  if (closing_ || closed_ || socket_->writing() || socket_->reading()) return;
  const bool behind = std::any_of(calls_.begin(), calls_.end(), [](const auto& known) {
    return known.second.credit != nullptr && known.second.credit->exhausted();
  });
  if (!behind) socket_->Read();
}

void Connection::CountUnfinished(size_t bytes) {
  size_t& all = shared_->unfinished_bytes;
  all = all - std::exchange(unfinished_bytes_, bytes) + bytes;
  if (all > kUnfinishedBytesMax && bytes > 0) shared_->end_largest();
}

void Connection::Flush() {
  if (closed_ || reading_ || socket_->writing()) return;
  server_.Write(&out_);
  closing_ = closing_ || server_.over();
  if (!out_.empty()) {
    socket_->Write(&out_);
  } else if (closing_) {
    Close();
  }
}

void Connection::Close() {
  if (std::exchange(closed_, true)) return;
  socket_->Close();
  CountUnfinished(0);
  for (auto& [id, call] : calls_) OnCallEnded(&call);
  asio::post(*shared_->context, on_end_);
}

// --- Calls ------------------------------------------------------------------------------------

void Connection::OnCall(rpc::CallId id, std::string_view method) {
  called_ = true;
  Call& call = calls_[id];
  call.is_snapshot = method == kInstall;
  if (!call.is_snapshot && method != kChannel) {
    return server_.Finish(
        id, absl::UnimplementedError("this is the port for other servers (--listen-peer): clients "
                                     "must use the port of --listen-client"));
  }
  if (const auto crowded_out = shared_->callers.OldestExcessUnidentified()) {
    crowded_out->connection->Refuse(
        crowded_out->id, Refusals::Reason::kCrowded,
        absl::ResourceExhaustedError(
            absl::StrCat(model::kPeerSilentMax,
                         " callers have not identified themselves yet, and this was the oldest")));
  }
  call.number = shared_->callers.Add({this, id}, shared_->options.now() + kHelloTimeout);
  idle_since_ = base::kNever;
}

void Connection::OnMessage(rpc::CallId id, std::string_view message) {
  Call& call = calls_.at(id);
  if (!call.number) return;
  if (!call.known)
    return call.is_snapshot ? OnSnapshotHello(id, &call, message) : OnHello(id, &call, message);
  if (call.is_snapshot) {
    shared_->installations.at(call.number)->Take(std::string(message));
  } else {
    OnRequest(id, &call, message);
  }
}

void Connection::OnUnreadable(rpc::CallId id, const absl::Status& why) {
  Refuse(id, Refusals::Reason::kUnreadable, why);
}

// A channel whose sending side is closed is useless. A snapshot is complete only then.
void Connection::OnHalfClose(rpc::CallId id) {
  Call& call = calls_.at(id);
  if (!call.number) return;
  if (call.known && call.is_snapshot) return shared_->installations.at(call.number)->Finish();
  OnCallEnded(&call);
  Finish(id, absl::InvalidArgumentError("the caller closed its side of the call"));
}

void Connection::OnClose(rpc::CallId id) {
  const auto found = calls_.find(id);
  CHECK(found != calls_.end());
  OnCallEnded(&found->second);
  calls_.erase(found);
}

// The call was ended by the caller, or broke.
void Connection::OnCallEnded(Call* call) {
  if (!call->number) return;
  if (!call->known) {
    shared_->refusals.Record(Refusals::Reason::kSilent, caller_,
                             "the caller ended the call before it identified itself");
  } else if (!call->is_snapshot) {
    base::Log(base::Severity::kInfo, "the channel from a peer was closed",
              {{"server", call->from}, {"caller", caller_}});
  }
  Unregister(call);
}

void Connection::Unregister(Call* call) {
  const io::ChannelId number = std::exchange(call->number, {});
  if (!number) return;
  // The call counts as ended even if the caller has not acknowledged that.
  const bool idle = std::none_of(calls_.begin(), calls_.end(),
                                 [](const auto& known) { return bool(known.second.number); });
  if (idle) idle_since_ = shared_->options.now();
  shared_->callers.Remove(number);
  const auto installation = shared_->installations.find(number);
  if (installation != shared_->installations.end()) installation->second->Abort();
  if (call->credit == nullptr) return;
  call->credit->Close();
  shared_->inbox->Post(io::PeerClosed{number});
}

void Connection::Finish(rpc::CallId id, const absl::Status& status) {
  Unregister(&calls_.at(id));
  server_.Finish(id, status);
  Flush();
}

void Connection::Refuse(rpc::CallId id, io::Refusal refusal, const std::string& detail,
                        const model::EnsembleSummary* ensemble) {
  shared_->refusals.Record(Refusals::ReasonOf(refusal), caller_, detail);
  ChannelResponse response;
  response.set_refusal(static_cast<uint32_t>(refusal));
  response.set_detail(detail);
  response.set_ensemble(codec::EncodeEnsembleSummary(ensemble));
  server_.Send(id, response.SerializeAsString());
  Finish(id, absl::OkStatus());
}

void Connection::Refuse(rpc::CallId id, Refusals::Reason reason, const absl::Status& why) {
  // Refusing one call of a connection can close it, with the others that are to be refused.
  const auto call = calls_.find(id);
  if (call == calls_.end() || !call->second.number) return;
  shared_->refusals.Record(reason, caller_, std::string(why.message()));
  Finish(id, why);
}

void Connection::ReleaseWindow(rpc::CallId id, size_t bytes) {
  server_.Consume(id, bytes);
  ResumeReading();
}

absl::Status Connection::CheckCertificate(const io::PeerHello& hello) const {
  if (shared_->options.tls == nullptr || is_plaintext_) return absl::OkStatus();
  return shared_->names.Check(certificate_.get(), hello);
}

// --- Channels ---------------------------------------------------------------------------------

void Connection::OnHello(rpc::CallId id, Call* call, std::string_view message) {
  ChannelRequest request;
  protocol::Greeting greeting;
  const bool read = request.ParseFromArray(message.data(), static_cast<int>(message.size())) &&
                    protocol::DecodeGreeting(request.frame(), &greeting);
  if (!read) {
    return Refuse(id, Refusals::Reason::kUnreadable,
                  absl::InvalidArgumentError(
                      absl::StrCat("its Hello of ", request.frame().size(),
                                   " bytes is malformed: the caller is not a Pando server")));
  }
  if (greeting.protocol != protocol::kProtocol) {
    return Refuse(id, io::Refusal::kWrongVersion,
                  absl::StrCat("this server speaks protocol ", protocol::kProtocol, ", the caller ",
                               greeting.protocol, ": run compatible versions of pandod"));
  }
  const model::ServerId self = shared_->options.id;
  if (greeting.to && greeting.to != self) {
    return Refuse(
        id, io::Refusal::kWrongServer,
        absl::StrCat("this is server ", self.value(), ", and the caller wants ",
                     greeting.to.value(), ": the caller has a wrong address for that server"));
  }
  if (const absl::Status named = CheckCertificate(greeting.hello); !named.ok()) {
    return Refuse(id, Refusals::Reason::kWrongName, named);
  }
  greeting.hello.has_certificate = shared_->options.tls != nullptr && !is_plaintext_;
  greeting.hello.ensemble = codec::DecodeEnsembleSummary(request.ensemble());
  const Callers::Caller caller = {greeting.hello.id, greeting.hello.storage};
  const io::ChannelId number = call->number;
  call->known = true;
  call->from = greeting.hello.id;
  call->credit = std::make_shared<Credit>([shared = shared_, number] {
    asio::post(*shared->context, [shared, number] {
      const auto found = shared->callers.Find(number);
      if (!found) return;
      Connection* const connection = found->connection;
      connection->ReleaseWindow(found->id, connection->calls_.at(found->id).credit->Take());
    });
  });
  shared_->callers.MarkIdentified(number, caller);
  CountReceived(*call, request.frame().size(), 0);
  shared_->on_server(greeting.hello.id);
  shared_->inbox->Post(io::PeerOpened{number, std::move(greeting.hello)});
  server_.SetWindow(id, kChannelWindowBytes);
  server_.Consume(id, message.size() + rpc::kPrefixBytes);
  server_.SendInitialMetadata(
      id, {{protocol::kReadyMetadata, "1"},
           {protocol::kFragmentsMetadata, "1"},
           {protocol::kTlsOptionalMetadata, shared_->options.tls_is_optional ? "1" : "0"},
           {protocol::kClusterMetadata, absl::StrCat(shared_->cluster.load())}});
  if (const auto older = shared_->callers.OldestExcessChannelOf(caller)) {
    older->connection->Refuse(older->id, Refusals::Reason::kCrowded,
                              absl::ResourceExhaustedError(absl::StrCat(
                                  "the calling server has opened ", model::kPeerChannelsMax,
                                  " newer channels, which replace this one")));
  }
}

void Connection::OnRequest(rpc::CallId id, Call* call, std::string_view message) {
  ChannelRequest request;
  if (!request.ParseFromArray(message.data(), static_cast<int>(message.size())) ||
      (request.has_fragment() && !request.frame().empty())) {
    return Refuse(id, Refusals::Reason::kUnreadable,
                  absl::InvalidArgumentError(
                      absl::StrCat("a message of ", message.size(), " bytes is malformed")));
  }
  const size_t wire_bytes = message.size() + rpc::kPrefixBytes;
  if (!request.has_fragment()) return OnFrame(id, call, request.frame(), wire_bytes);
  if (!call->reassembly.Add(std::move(*request.mutable_fragment()->mutable_part()))) {
    return Refuse(
        id, Refusals::Reason::kUnreadable,
        absl::InvalidArgumentError(absl::StrCat("the fragments of a frame exceed the limit of ",
                                                model::kPeerMessageBytesMax, " bytes")));
  }
  call->reassembly_wire_bytes += wire_bytes;
  if (!request.fragment().last()) return;
  OnFrame(id, call, call->reassembly.Take(), std::exchange(call->reassembly_wire_bytes, 0));
}

void Connection::OnFrame(rpc::CallId id, Call* call, std::string_view frame, size_t wire_bytes) {
  io::PeerMessages event{call->number, {}, nullptr};
  size_t parts = 0;
  const size_t bytes = frame.size();
  if (!protocol::DecodeFrame(frame, &event.messages, &parts)) {
    return Refuse(
        id, Refusals::Reason::kUnreadable,
        absl::InvalidArgumentError(absl::StrCat("a frame of ", bytes, " bytes is malformed")));
  }
  CountReceived(*call, bytes, event.messages.size());
  event.held = call->credit->Hold(wire_bytes, parts);
  shared_->inbox->Post(std::move(event), bytes <= io::Inbox::kInlineBytesMax
                                             ? io::Inbox::HandledBy::kCaller
                                             : io::Inbox::HandledBy::kCore);
}

void Connection::CountReceived(const Call& call, size_t bytes, size_t messages) {
  const std::shared_ptr<Counters> counters = shared_->counters->Of(call.from);
  counters->received_bytes += bytes;
  counters->received_messages += messages;
}

// --- Snapshots --------------------------------------------------------------------------------

// Accepts a snapshot only from a server with an open channel, which the core has not refused: the
// state of another ensemble must not be installed.
void Connection::OnSnapshotHello(rpc::CallId id, Call* call, std::string_view message) {
  using Reason = Refusals::Reason;
  InstallRequest part;
  protocol::Greeting greeting;
  const bool read = part.ParseFromArray(message.data(), static_cast<int>(message.size())) &&
                    protocol::DecodeGreeting(part.greeting(), &greeting) &&
                    greeting.protocol == protocol::kProtocol && greeting.to == shared_->options.id;
  if (!read) {
    return Refuse(id, Reason::kUnreadable,
                  absl::InvalidArgumentError(
                      "the first message of a snapshot is malformed, or meant for another server"));
  }
  if (const absl::Status named = CheckCertificate(greeting.hello); !named.ok()) {
    return Refuse(id, Reason::kWrongName, named);
  }
  if (!shared_->callers.HasChannelOf({greeting.hello.id, greeting.hello.storage})) {
    return Refuse(id, Reason::kNotAMember,
                  absl::PermissionDeniedError(
                      "the caller sent a snapshot without an accepted channel to this server"));
  }
  if (!shared_->options.receive_snapshot) {
    return Finish(id, absl::UnimplementedError("this server does not accept snapshots"));
  }
  if (shared_->installations.size() >= model::kInstallsMax) {
    return Finish(id,
                  absl::ResourceExhaustedError("this server is already receiving other snapshots"));
  }
  const io::ChannelId number = call->number;
  call->known = true;
  shared_->callers.MarkIdentified(number, {});
  server_.SetWindow(id, kInstallWindowBytes);
  Installation::Events events;
  events.on_taken = [shared = shared_, number](size_t bytes) {
    const auto found = shared->callers.Find(number);
    if (found) found->connection->ReleaseWindow(found->id, bytes + rpc::kPrefixBytes);
  };
  events.on_end = [shared = shared_, number](const absl::Status& status) {
    if (const auto found = shared->callers.Find(number)) {
      found->connection->OnInstalled(found->id, status);
    }
    shared->installations.erase(number);
  };
  auto installation =
      std::make_unique<Installation>(shared_->context, shared_->options, std::move(events));
  installation->Take(std::string(message));
  shared_->installations.emplace(number, std::move(installation));
}

void Connection::OnInstalled(rpc::CallId id, const absl::Status& status) {
  if (status.ok()) server_.Send(id, {});
  Finish(id, status);
}

}  // namespace pando::peer
