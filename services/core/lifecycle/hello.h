// These pure functions judge the Hello with which another server opens a channel.
#ifndef PANDO_LIFECYCLE_HELLO_H_
#define PANDO_LIFECYCLE_HELLO_H_

#include <cstdint>
#include <string>

#include "io/peers.h"
#include "lifecycle/legacy/guesses.h"
#include "lifecycle/server_view.h"

namespace pando::lifecycle {

// A Caller is a Hello together with what the called server knows about servers with that id.
struct Caller {
  const io::PeerHello& hello;
  // This is the Hello of the channel that is open for the id, or null.
  const io::PeerHello* connected = nullptr;
  bool connected_is_silent = false;
  // A leader knows the newest start of each member.
  model::StartCount newest_start = {};
  bool is_invited = false;  // An operator has just asked to take it back.
  // If the ensemble's version has no self-repair, this says until when.
  std::string no_repair_until = {};
};

struct Verdict {
  enum class Kind : uint8_t {
    kAccepted,
    kRefused,
    // The other kinds are about the caller's ensemble, so nothing that it sends can change them.
    kOtherEnsemble,
    kFoundedAgain,  // The other ensemble has the same cluster id.
  };
  Kind kind = Kind::kAccepted;
  io::Refusal refusal = io::Refusal::kWrongCluster;
  std::string detail = {};
};

Verdict JudgeHello(const ServerView& self, const Guesses& guesses, const Caller& caller);

// Returns true if a state with this server's cluster id and with `origin` belongs to another
// ensemble. `shares_member` is true if one data directory is a member of both.
bool IsFoundedAgain(const ServerView& self, uint64_t origin, bool shares_member);
// Returns true if the caller asks to become a member, or was invited and can become one.
bool AsksToJoin(const ServerView& self, const Caller& caller);
// Returns why the caller cannot replace the member with its id, or "" if it may.
std::string WhyNoReplacement(const ServerView& self, const Caller& caller);

}  // namespace pando::lifecycle

#endif  // PANDO_LIFECYCLE_HELLO_H_
