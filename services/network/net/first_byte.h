#ifndef PANDO_NET_FIRST_BYTE_H_
#define PANDO_NET_FIRST_BYTE_H_

#include <asio.hpp>
#include <cstddef>
#include <memory>
#include <optional>
#include <utility>

namespace pando::net {

// Calls `handler` with the first byte of `socket`, which stays there for the next read, or with
// nullopt if the connection ends first. A wait for input would not do, because Asio can pass the
// event of a socket that was just closed on to a new one.
template <class Handler>
void PeekFirstByte(asio::ip::tcp::socket* socket, Handler handler) {
  const auto byte = std::make_shared<unsigned char>();
  socket->async_receive(asio::buffer(byte.get(), 1), asio::socket_base::message_peek,
                        [byte, then = std::move(handler)](const asio::error_code& error, size_t) {
                          then(error ? std::nullopt : std::optional(*byte));
                        });
}

}  // namespace pando::net

#endif  // PANDO_NET_FIRST_BYTE_H_
