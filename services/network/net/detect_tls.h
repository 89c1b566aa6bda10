// Every port tells TLS from plaintext by the first byte of a connection.
#ifndef PANDO_NET_DETECT_TLS_H_
#define PANDO_NET_DETECT_TLS_H_

#include <asio.hpp>
#include <cstddef>
#include <memory>
#include <optional>
#include <utility>

#include "tls/openssl.h"

namespace pando::net {

// A TLS connection begins with a record of the type "handshake". No plaintext that a port takes
// begins with that byte: HTTP, HTTP/2 and the four-letter words begin with a letter, and the first
// frame of a ZooKeeper client would be 369 MB long.
inline bool BeginsTls(char first_byte) { return first_byte == SSL3_RT_HANDSHAKE; }

// Waits for the first byte of `socket`, which stays there for the next read. Calls `handler` with
// whether it begins TLS, or with nullopt if the connection ends first. A wait for input would not
// do, because Asio can pass the event of a socket that was just closed on to a new one.
template <class Handler>
void DetectTls(asio::ip::tcp::socket* socket, Handler handler) {
  const auto byte = std::make_shared<char>();
  socket->async_receive(asio::buffer(byte.get(), 1), asio::socket_base::message_peek,
                        [byte, then = std::move(handler)](const asio::error_code& error, size_t) {
                          then(error ? std::nullopt : std::optional(BeginsTls(*byte)));
                        });
}

}  // namespace pando::net

#endif  // PANDO_NET_DETECT_TLS_H_
