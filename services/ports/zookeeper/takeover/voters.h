// Voters: reads the reports and the backups of the other voters, from their election ports.
//
// Not thread-safe. It works only while one of its methods runs.
#ifndef PANDO_TAKEOVER_VOTERS_H_
#define PANDO_TAKEOVER_VOTERS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string_view>

#include "base/quantity.h"
#include "base/status.h"
#include "base/time.h"
#include "takeover/agreement.h"
#include "tls/material.h"

namespace pando::takeover {

using TlsSource = std::function<std::shared_ptr<const tls::Material>()>;  // null: plaintext

struct CallerTls {
  TlsSource source;
  // If this is true, a voter that closes a connection with TLS is called again without it.
  bool is_optional = false;
};

class Voters {
 public:
  using Sink = std::function<absl::Status(std::string_view bytes)>;
  // The last answer of each voter, or why there was none:
  //   UNKNOWN          the first call has not ended yet
  //   UNIMPLEMENTED    its election port takes calls, but not as a pandod, so ZooKeeper runs there
  //   UNAUTHENTICATED  one side has rejected the certificate of the other
  //   UNAVAILABLE      any other reason
  using Answers = std::map<model::ServerId, absl::StatusOr<Report>>;

  Voters(model::ServerId self, const std::map<model::ServerId, base::Address>& others,
         CallerTls tls);
  ~Voters();

  // Asks for reports, and collects answers for `duration`. A voter that has not answered is asked
  // again only after some seconds, because a ZooKeeper logs each call as an error; but at once if
  // it is among `callers`, the servers that have just called this one.
  const Answers& Poll(base::Duration duration, const std::set<model::ServerId>& callers);

  // Passes a voter's backup to `sink`. That gets no bytes if the voter does not have the backup.
  absl::Status Fetch(model::ServerId from, uint64_t backup_key, const Sink& sink);

 private:
  struct State;
  const std::unique_ptr<State> state_;
};

}  // namespace pando::takeover

#endif  // PANDO_TAKEOVER_VOTERS_H_
