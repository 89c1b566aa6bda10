// The encoding of messages between servers (io/peers.h). Decoders accept or refuse any input, and
// never allocate much more memory than the input has bytes. Every value has exactly one encoding.
//
//   hello     protocol (varint), the called server's id, then a PeerHello
//   frame     messages one after the other, each: the number of its alternative, then its fields
//
// The numbers are the positions of the alternatives in io::PeerMessage and raft::Message. Servers
// with another kProtocol refuse each other, so a rolling upgrade cannot change it. A new
// alternative goes to the end of its list instead, and is sent only once the ensemble runs a
// machine version that implies it.
#ifndef PANDO_PROTOCOL_WIRE_H_
#define PANDO_PROTOCOL_WIRE_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "io/peers.h"
#include "model/ids.h"

namespace pando::protocol {

inline constexpr uint64_t kProtocol = 3;

// Initial metadata from the called server: it has read the Hello and is ready for messages.
inline constexpr char kReadyMetadata[] = "pando-listens";
// Comes with kReadyMetadata from a server that accepts fragments (fragments.h) and frequent pings.
inline constexpr char kFragmentsMetadata[] = "pando-fragments";
// Comes with kReadyMetadata, and has the called server's cluster id as a decimal number, or 0.
inline constexpr char kClusterMetadata[] = "pando-cluster";
// Comes with kReadyMetadata, and is "1" if the called port takes both TLS and plaintext.
inline constexpr char kTlsOptionalMetadata[] = "pando-tls-optional";

// The first frame of a channel.
struct Greeting {
  uint64_t protocol = kProtocol;
  model::ServerId to;  // the server that the caller expects: the address may have passed to another
  io::PeerHello hello;
};
std::string EncodeGreeting(const Greeting& greeting);
// Also returns true for another protocol; then only `protocol` is decoded.
bool DecodeGreeting(std::string_view bytes, Greeting* greeting);

// Appends to `*frame`. Returns the number of parts: the message, and each entry and command in it.
// REQUIRES: entries of an AppendRequest are numbered consecutively after `previous`.
size_t EncodeMessage(const io::PeerMessage& message, std::string* frame);
// Returns false unless `frame` is a sequence of valid messages with at most kPeerFramePartsMax
// parts in all, counted as by EncodeMessage.
bool DecodeFrame(std::string_view frame, std::vector<io::PeerMessage>* messages,
                 size_t* parts = nullptr);

}  // namespace pando::protocol

#endif  // PANDO_PROTOCOL_WIRE_H_
