// TlsSocket: a Socket over TLS.
//
//   connected ──► first byte ──► handshake ──► input and output
//                     └── no TLS ───┴──► refused ──► input is discarded until the client closes
//
// Handshakes run on a thread of their own. Each takes milliseconds of processor time, and anyone
// can ask for one, so on the thread of the io_context they would delay all established connections.
//
// Uses OpenSSL directly: Asio's TLS stream holds about 70 KB for each idle connection, this one
// almost nothing. It may write to a closed connection, so the process must ignore SIGPIPE.
#ifndef PANDO_NET_TLS_SOCKET_H_
#define PANDO_NET_TLS_SOCKET_H_

#include <asio.hpp>
#include <atomic>
#include <cstddef>
#include <functional>
#include <memory>
#include <utility>

#include "net/socket.h"
#include "tls/material.h"
#include "tls/openssl.h"

namespace pando::net {

// HandshakeThread: runs the steps of TLS handshakes, one after the other. The methods are called by
// the thread of the sockets.
class HandshakeThread {
 public:
  HandshakeThread();

  // Whether new connections must be refused, because so many wait that they would not be served in
  // time.
  bool full() const;
  // `step` is destroyed without a call if this object ends first.
  void Run(std::function<void()> step);

 private:
  std::atomic<size_t> waiting_{0};
  asio::thread_pool thread_{1};  // last, because its end waits for a step that uses the others
};

// Makes sockets that use the current certificates. Used by one thread. Must be destroyed before the
// sockets' io_context, when no thread runs that any more.
class TlsSockets {
 public:
  using Source = std::function<std::shared_ptr<const tls::Material>()>;
  using MakeContext = std::function<tls::Context(const tls::Material&)>;
  TlsSockets(Source current, MakeContext make_context)
      : current_(std::move(current)), make_context_(std::move(make_context)) {}

  std::unique_ptr<Socket> Make(asio::ip::tcp::socket socket);
  // Returns a socket that uses TLS if the client begins with it, and plaintext otherwise.
  std::unique_ptr<Socket> MakeOptional(asio::ip::tcp::socket socket);

 private:
  const Source current_;
  const MakeContext make_context_;
  std::shared_ptr<const tls::Material> material_;  // what context_ was made from
  tls::Context context_;
  std::unique_ptr<HandshakeThread> handshakes_;  // set with the first socket
};

}  // namespace pando::net

#endif  // PANDO_NET_TLS_SOCKET_H_
