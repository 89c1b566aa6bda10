// These pure functions judge the Hello with which another server opens a channel.
#ifndef PANDO_LIFECYCLE_HELLO_H_
#define PANDO_LIFECYCLE_HELLO_H_

#include <cstdint>
#include <string>

#include "io/peers.h"
#include "lifecycle/known_ensembles.h"
#include "lifecycle/server_view.h"

namespace pando::lifecycle {

// A Caller is a Hello together with what the called server knows about the server id in it.
struct Caller {
  const io::PeerHello& hello;
  // The Hello of the channel that is already open for the same server id, or null.
  const io::PeerHello* connected = nullptr;
  bool connected_is_silent = false;
  // The highest start count that Raft has seen of this member. Only a leader knows it.
  model::StartCount newest_start = {};
  bool is_invited = false;  // An operator has just asked to promote the caller.
};

struct Verdict {
  enum class Kind : uint8_t {
    kAccepted,
    kRefused,
    // The following two kinds refuse the caller because of its ensemble. These verdicts are final:
    // no later message of the caller can change them.
    kOtherEnsemble,
    kFoundedAgain,  // The caller's ensemble is a second founding with the same cluster id.
  };
  Kind kind = Kind::kAccepted;
  io::Refusal refusal = io::Refusal::kWrongCluster;
  std::string detail = {};
};

Verdict JudgeHello(const ServerView& self, const KnownEnsembles& known, const Caller& caller);

// Returns true if data that has this server's cluster id and the given `origin` belongs to a
// different ensemble, which was founded with the same id. `shares_member` is true if some data
// directory is a member of both.
bool IsFoundedAgain(const ServerView& self, uint64_t origin, bool shares_member);
// Returns true if the caller may become a member: it asks to, and has a peer's certificate or a
// line in zoo.cfg, or else an administrator has invited it.
bool MayJoin(const ServerView& self, const Caller& caller);
// Returns why the caller cannot replace the member with its id, or "" if it may.
std::string WhyNoReplacement(const ServerView& self, const Caller& caller);

}  // namespace pando::lifecycle

#endif  // PANDO_LIFECYCLE_HELLO_H_
