// Config: the validated configuration of a server. Each option can be set as a flag, as a PANDO_…
// variable, or in a file. A flag overrides its variable, and a variable overrides the file.
//
// A flag that concerns one module is bound to a field of that module's options, which Config holds.
// Config has fields of its own only for what several modules need, or only pandod itself.
#ifndef PANDO_CONFIG_CONFIG_H_
#define PANDO_CONFIG_CONFIG_H_

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "api/server.h"
#include "base/log.h"
#include "base/quantity.h"
#include "base/time.h"
#include "frontend/access_policy.h"
#include "frontend/connection_limit.h"
#include "migration/replaced_server.h"
#include "migration/surroundings.h"
#include "model/ids.h"
#include "model/limits.h"
#include "peer/options.h"
#include "replica/options.h"
#include "sasl/options.h"
#include "store/store_thread.h"
#include "tls/material.h"
#include "wal/wal.h"
#include "zookeeper/options.h"

namespace pando::server {

using base::Address;

// Administrators choose and type ids, so they are small.
inline constexpr uint64_t kServerIdMax = 65'535;

// Where a port listens, and the address at which others reach it.
struct Port {
  Address listen;
  Address advertise;
};

// Returns true if only this machine can reach an address with this host.
bool IsLoopback(const std::string& host);

struct Ports {
  // Returns true if other machines can reach one of the ports for clients.
  bool AdmitRemoteClients() const;

  Port client, peer, http, zookeeper;
  // If this is false, the peer port stays closed, so that no other server can join.
  bool listens_to_peers = true;
  // If one of these is false, that port stays closed, and its Port has the default address.
  bool listens_to_http = true;
  bool listens_to_zookeeper = true;
  std::optional<Address> zookeeper_tls;  // nullopt: disabled
  // Stands in for ZooKeeper's AdminServer. It may be the same as http.listen.
  std::optional<Address> zookeeper_admin;
};

struct InitialMember {
  model::ServerId id;
  Address peer;
  friend bool operator==(const InitialMember&, const InitialMember&) = default;
};

struct Config {
  enum class Action : uint8_t {
    kServe,
    kCheckConfig,     // try the configuration and the files that it names
    kRehearse,        // try a takeover from ZooKeeper in rehearsal_dir
    kCheck,           // verify data_dir offline
    kRecover,         // rebuild data_dir's store from its newest snapshot
    kRestore,         // make data_dir from restore_file
    kBackup,          // write a backup of data_dir to stdout
    kBackupTree,      // the same, without the log
    kBackupComplete,  // like kBackup, but only if data_dir has all that its server acknowledged
  };
  Action action = Action::kServe;
  // Every file and the host name that a setting comes from must be read through this.
  migration::Surroundings surroundings;

  model::ServerId id;
  std::string data_dir;
  // The failure domains of this server. Each is empty if it is not known.
  std::string machine;
  std::string zone;
  // Set by --from-zookeeper. It has only the differences that are not accepted.
  std::optional<migration::ReplacedServer> replaced;
  std::string rehearsal_dir;
  std::string restore_file;
  model::Revision restore_above;  // last revision of the ensemble that is being replaced
  Ports ports;
  bool http_uses_tls = true;  // if client_tls has a certificate
  // Certificate and client CAs of the HTTP port.
  tls::Files http_tls() const {
    return {.certificate = client_tls.certificate,
            .key = client_tls.key,
            .ca = http_client_ca,
            .key_password = client_tls.key_password};
  }
  bool serves_read_only = true;  // ZooKeeper clients that accept it, without a majority
  // This says whether ports.zookeeper.advertise is in /zookeeper/config and the list of members. It
  // is nullopt without --advertise-zookeeper; see config/advertised_zookeeper.h.
  std::optional<bool> advertises_zookeeper;
  // Sorted by id, including this server. Empty if it joins an ensemble.
  std::vector<InitialMember> initial_cluster;
  std::vector<Address> join;  // peer addresses of the ensemble to join
  // For the client port and zookeeper_tls. Without a certificate, they do not use TLS.
  tls::Files client_tls;
  tls::Files peer_tls;  // all three files, or none
  // These ports take both TLS and plaintext. `zookeeper` is the port of --listen-zookeeper.
  struct TlsOptional {
    bool client = false;
    bool peer = false;
    bool http = false;
    bool zookeeper = false;
  };
  TlsOptional tls_optional;
  std::string http_client_ca;  // CAs that HTTP clients need a certificate from; empty: any client
  base::LogFormat log_format{};
  base::Severity log_level{};

  uint64_t connections_max = 10'000;  // for the client port, and again for the ZooKeeper ports
  // The reserve becomes 0 if everyone is an administrator.
  frontend::ClientLimits client_limits{.reserve = 16};
  uint64_t value_bytes_max = model::kValueBytesDefault;
  base::Duration scrub_interval = std::chrono::hours(1);  // 0: no scrub
  uint64_t disk_reserve_bytes = 256 * model::kMiB;
  // These sizes were not given, so they are lowered if the volume is small or nearly full.
  struct FittedSizes {
    bool disk_reserve = false;
    bool wal_segment = false;
    bool snapshot_wal = false;
    bool changes = false;
  };
  FittedSizes fitted;
  uint64_t tree_bytes_max = 0;      // the flag, or else a share of the memory limit
  bool tree_bytes_derived = false;  // it is such a share, and follows the memory limit

  frontend::AccessPolicy access;
  bool has_admin_credential = false;  // see data_dir/admin_credential.h
  std::string audit_log;              // file name, or "-" for stderr; empty: none
  bool audit_writes = false;

  // These are the options of the modules. Whoever starts a module adds what no flag can say:
  // callbacks, pointers to other modules, and what is read from the data directory. Server also
  // adds the members to `replica`, because a takeover from ZooKeeper can still change them.
  api::Options api;
  peer::Options peer;
  replica::Options replica;
  sasl::Options sasl;
  store::StoreOptions store;
  wal::Options wal;
  zookeeper::Options zookeeper;

  // The flags that the servers of an ensemble should have in common, by name, in a form that anyone
  // may see. Equal values have equal texts, however they were written. Of files, identities and
  // names, it says only whether or how many are set: not even a hash, from which a password could
  // be guessed.
  std::map<std::string, std::string> shared_settings;
  // The text of each setting that was given, which administrators can query. It contains no
  // password, because flags only say where a password is stored.
  std::map<std::string, std::string> given_settings;
  std::vector<std::string> warnings;  // of settings that have no effect or look like slips
};

// Returned instead of a Config: print `text` and exit with `status`.
struct Exit {
  int status = 0;    // 0: print to stdout (--help); 2: invalid flags, print to stderr
  std::string text;  // ends with a newline
};

// Reads the command line, the environment and the file named by --config.
std::variant<Config, Exit> ParseConfig(
    int argc, const char* const* argv,
    migration::Surroundings surroundings = migration::ThisProcess());

// Returns the surroundings of this process, which give each answer as they gave it first
// (base/remembered.h). A server that restarts itself thus gets the settings that it had.
migration::Surroundings RememberedSurroundings();

// Returns the address of the peer port, or none if it stays closed. `has_peers` says whether the
// server's data names other members.
std::optional<Address> PeerListenAddress(const Config& config, bool has_peers);

}  // namespace pando::server

#endif  // PANDO_CONFIG_CONFIG_H_
