// Socket: a byte stream over one TCP connection, plain or under TLS.
//
// Used only by the thread that runs its io_context.
#ifndef PANDO_NET_SOCKET_H_
#define PANDO_NET_SOCKET_H_

#include <asio.hpp>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>

#include "base/rope.h"
#include "net/refusals.h"
#include "tls/openssl.h"

namespace pando::net {

class Socket {
 public:
  // Called by the io_context, never from within a method of the socket.
  struct Events {
    // TLS only: the client presented this certificate, and it was accepted. Comes before any input.
    std::function<void(X509* certificate)> on_certificate;
    // The connection was rejected. on_end follows once the client has closed it.
    std::function<void(Refusals::Reason, const std::string& why)> on_refused;
    std::function<void()> on_input;    // input() has new bytes
    std::function<void()> on_written;  // everything given to Write was sent
    // Called once, with the error; empty if the client closed the connection.
    std::function<void(std::string)> on_end;
    // Only where TLS is optional: the client does not use it. Comes before any input. May be null.
    std::function<void()> on_plaintext = nullptr;
  };
  virtual ~Socket() = default;

  virtual void Start(Events events) = 0;
  // The received bytes. The caller removes what it has consumed from the front.
  virtual std::string* input() = 0;
  // Waits for more input, then calls on_input. If the caller has reserved memory in input(), more
  // is read at once. REQUIRES: !reading().
  virtual void Read() = 0;
  virtual bool reading() const = 0;
  // Sends all of `*bytes`, which it takes over. REQUIRES: !writing().
  virtual void WriteRope(base::Rope* bytes) = 0;
  void Write(std::string* bytes);
  virtual bool writing() const = 0;
  // Ends the output: the client sees the end once it has read everything. Its input can still be
  // read. Closing a connection with unread input resets it, and the client might lose the end of
  // what was written. REQUIRES: !writing().
  virtual void CloseWrite() = 0;
  // Closes the connection. No event follows.
  virtual void Close() = 0;
};

// Capacity that an empty buffer may keep, so that one large response does not occupy memory as long
// as its connection is open.
inline constexpr size_t kSpareBytesMax = size_t{16} << 10;
void ShrinkIfEmpty(std::string* bytes);

std::unique_ptr<Socket> MakePlainSocket(asio::ip::tcp::socket socket);

}  // namespace pando::net

#endif  // PANDO_NET_SOCKET_H_
