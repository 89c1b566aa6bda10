// Diagnostics: the answer to GET /diagnostics, which `pando doctor` reads (docs/operations.md).
//
// Whoever reaches the HTTP port can read it, so it has no secrets, identities or names of files.
// Older versions of `pando` read it too: add fields, and keep those that exist.
//
// Thread-safe.
#ifndef PANDO_SERVER_DIAGNOSTICS_H_
#define PANDO_SERVER_DIAGNOSTICS_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "admin/recent_syncs.h"
#include "admin/status.h"
#include "base/time.h"
#include "server/config.h"
#include "server/damage.h"
#include "server/reach.h"
#include "tls/material.h"

namespace pando::server {

class Diagnostics {
 public:
  // What changes while the server runs.
  struct Present {
    uint64_t cluster = 0;
    admin::Status status;
    std::shared_ptr<const tls::Material> client_tls;  // null: the port has no TLS
    std::shared_ptr<const tls::Material> peer_tls;
    DamageRecord::Summary damage;
    uint64_t lost_write_refusals = 0;
  };

  // `config` must outlive this. Resolves the host names that the server listens on.
  explicit Diagnostics(const Config* config);

  void RecordSync(base::Duration taken);
  std::string ToJson(const Present& present) const;

 private:
  struct ListeningPort {
    const char* name;
    Address listen;
    bool authenticates;  // serves nobody without a valid certificate or password
    Reach reach_at_start;
  };

  const Config& config_;
  std::vector<ListeningPort> ports_;  // never changes
  admin::RecentSyncs syncs_;
};

}  // namespace pando::server

#endif  // PANDO_SERVER_DIAGNOSTICS_H_
