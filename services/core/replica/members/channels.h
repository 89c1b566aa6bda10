// Channels: the incoming channels of a replica. Only those of a peer's newest start count.
//
// One process may have several, because a joining server calls both the addresses of --join and the
// servers that it has heard from. It sends on one of them, which need not be the last to arrive. So
// a channel counts until a later one has carried a message; that keeps the messages in order.
//
// Owned by the replica.
#ifndef PANDO_REPLICA_MEMBERS_CHANNELS_H_
#define PANDO_REPLICA_MEMBERS_CHANNELS_H_

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "base/time.h"
#include "io/peers.h"
#include "model/ids.h"

namespace pando::replica {

// Two processes that start in the same millisecond have the same start count.
inline bool IsSameProcess(const io::PeerHello& a, const io::PeerHello& b) {
  return a.storage == b.storage && a.start == b.start && a.last == b.last && a.self == b.self;
}

class Channels {
 public:
  struct Channel {
    std::vector<io::ChannelId> ids;  // oldest first; never empty
    io::PeerHello hello;
    base::Instant heard;  // when the Hello or the last message arrived
    // It has answered a heartbeat, so it is the process at the address of the member with its id.
    bool has_address = false;
  };

  // Returns false if a later start of the peer is known. The channel does not count then.
  bool Open(io::ChannelId id, io::PeerHello hello, base::Instant now = {}) {
    const auto [place, fresh] = by_peer_.try_emplace(hello.id);
    Channel& newest = place->second;
    if (!fresh && newest.hello.storage == hello.storage && newest.hello.start > hello.start) {
      return false;
    }
    if (!IsSameProcess(newest.hello, hello)) newest = {};
    newest.ids.push_back(id);
    newest.hello = std::move(hello);
    newest.heard = now;
    return true;
  }
  void Heard(io::ChannelId id, base::Instant now) {
    for (auto& [peer, channel] : by_peer_) {
      const auto found = std::find(channel.ids.begin(), channel.ids.end(), id);
      if (found == channel.ids.end()) continue;
      channel.ids.erase(channel.ids.begin(), found);
      channel.heard = now;
    }
  }
  void AnsweredHeartbeat(model::ServerId peer) { by_peer_.at(peer).has_address = true; }
  // The peer is a member. If it is removed later, this channel is not a new request to join.
  void LetIn(model::ServerId peer, model::StorageId storage) {
    const auto found = by_peer_.find(peer);
    if (found != by_peer_.end() && found->second.hello.storage == storage) {
      found->second.hello.joins = false;
    }
  }
  // Returns null if the channel is closed or does not count.
  const io::PeerHello* Find(io::ChannelId id) const {
    for (const auto& [peer, channel] : by_peer_) {
      if (std::find(channel.ids.begin(), channel.ids.end(), id) != channel.ids.end())
        return &channel.hello;
    }
    return nullptr;
  }
  const io::PeerHello* Of(model::ServerId peer) const {
    const auto found = by_peer_.find(peer);
    return found == by_peer_.end() ? nullptr : &found->second.hello;
  }
  // Returns the peer if this was its last channel, else none.
  model::ServerId Close(io::ChannelId id) {
    for (auto at = by_peer_.begin(); at != by_peer_.end(); ++at) {
      if (std::erase(at->second.ids, id) == 0 || !at->second.ids.empty()) continue;
      const model::ServerId peer = at->first;
      by_peer_.erase(at);
      return peer;
    }
    return {};
  }
  // Sorted by peer. There are about as many as members.
  const absl::btree_map<model::ServerId, Channel>& all() const { return by_peer_; }

 private:
  absl::btree_map<model::ServerId, Channel> by_peer_;
};

}  // namespace pando::replica

#endif  // PANDO_REPLICA_MEMBERS_CHANNELS_H_
