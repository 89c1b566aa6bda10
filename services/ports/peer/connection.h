// Connection: an accepted connection at the peer port, and its calls.
//
//   silent ── Hello ──► a server's channel: PeerOpened, PeerMessages …, PeerClosed ──► Inbox
//     └───── greeting ─► a snapshot, whose parts go to an Installation
//
// Only checks that messages can be decoded and are meant for this server; the core decides
// everything else. Used by the context's thread only, and so is everything in Shared.
#ifndef PANDO_PEER_CONNECTION_H_
#define PANDO_PEER_CONNECTION_H_

#include <asio.hpp>
#include <atomic>
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "base/status.h"
#include "base/time.h"
#include "io/inbox.h"
#include "io/peers.h"
#include "net/socket.h"
#include "peer/callers.h"
#include "peer/counters.h"
#include "peer/credit.h"
#include "peer/installation.h"
#include "peer/member_names.h"
#include "peer/options.h"
#include "peer/refusals.h"
#include "protocol/fragments.h"
#include "rpc/server.h"
#include "tls/openssl.h"

namespace pando::peer {

class Connection : private rpc::Server::Service {
 public:
  // State shared by all connections of the port. Must outlive them.
  struct Shared {
    asio::io_context* context;
    const Options& options;
    io::Inbox* inbox;
    CountersByPeer* counters;
    // Called when a server has said Hello, and so is up.
    std::function<void(model::ServerId)> on_server;
    // This server's cluster id, which callers are told; 0 while it has none. Any thread may set it.
    std::atomic<uint64_t> cluster = 0;
    Refusals refusals{options.now};
    MemberNames names{options.names, !options.tls || options.tls()->verify_hosts};
    Callers callers;
    std::map<io::ChannelId, std::unique_ptr<Installation>> installations;
    // Bytes of incomplete messages on all connections, and a function that closes the connection
    // with most of them.
    size_t unfinished_bytes = 0;
    std::function<void()> end_largest;
    // This counts the connections that have declined an optional TLS. Any thread may read it.
    std::atomic<size_t> declined_tls = 0;
  };

  // `caller` is the client's address. `on_end` is called once, by the context.
  Connection(Shared* shared, std::unique_ptr<net::Socket> socket, std::string caller,
             std::function<void()> on_end);
  ~Connection() override;

  void Start();
  void Close();
  // When the connection last had an active call; kNever while it has one.
  base::Instant idle_since() const { return idle_since_; }
  // When input last arrived; kNever before the first.
  base::Instant last_input() const { return last_input_; }
  // Whether there was ever a call.
  bool called() const { return called_; }
  bool closed() const { return closed_; }
  const std::string& caller() const { return caller_; }
  size_t unfinished_bytes() const { return unfinished_bytes_; }

  // Both end a call that is in shared->callers, and tell the caller why. Nothing of the call is
  // posted to the inbox afterwards except PeerClosed.
  void Refuse(rpc::CallId id, io::Refusal refusal, const std::string& detail,
              const model::EnsembleSummary* ensemble = nullptr);
  void Refuse(rpc::CallId id, Refusals::Reason reason, const absl::Status& why);

 private:
  struct Call {
    // Its number in Shared::callers; none once the call is over for this side.
    io::ChannelId number;
    bool is_snapshot = false;
    bool known = false;              // whether the caller has identified itself
    model::ServerId from;            // set once known
    std::shared_ptr<Credit> credit;  // set once known, for channels only
    protocol::Reassembly reassembly;
    size_t reassembly_wire_bytes = 0;  // what its fragments take of the flow-control window
  };

  void OnCall(rpc::CallId id, std::string_view method) override;
  void OnMessage(rpc::CallId id, std::string_view message) override;
  void OnUnreadable(rpc::CallId id, const absl::Status& why) override;
  void OnHalfClose(rpc::CallId id) override;
  void OnClose(rpc::CallId id) override;

  void OnInput();
  void ResumeReading();
  void Flush();
  void CountUnfinished(size_t bytes);

  void OnHello(rpc::CallId id, Call* call, std::string_view message);
  void OnRequest(rpc::CallId id, Call* call, std::string_view message);
  void OnFrame(rpc::CallId id, Call* call, std::string_view frame, size_t wire_bytes);
  void OnSnapshotHello(rpc::CallId id, Call* call, std::string_view message);
  void OnInstalled(rpc::CallId id, const absl::Status& status);
  void ReleaseWindow(rpc::CallId id, size_t bytes);
  void CountReceived(const Call& call, size_t bytes, size_t messages);
  // Returns an error unless the certificate belongs to the server that says `hello`. OK without
  // TLS.
  absl::Status CheckCertificate(const io::PeerHello& hello) const;

  void Finish(rpc::CallId id, const absl::Status& status);
  void OnCallEnded(Call* call);
  void Unregister(Call* call);

  Shared* const shared_;
  const std::unique_ptr<net::Socket> socket_;
  const std::string caller_;
  const std::function<void()> on_end_;
  tls::X509Certificate certificate_;  // the client's, if it presented one
  rpc::Server server_;
  std::map<rpc::CallId, Call> calls_;
  std::string out_;
  size_t unfinished_bytes_ = 0;
  base::Instant idle_since_;
  base::Instant last_input_ = base::kNever;
  bool is_plaintext_ = false;  // TLS is optional, and the caller does not use it
  bool called_ = false;
  bool reading_ = false;  // during server_.Read, when Flush must not write
  bool closing_ = false;  // close once everything is written
  bool closed_ = false;
};

}  // namespace pando::peer

#endif  // PANDO_PEER_CONNECTION_H_
