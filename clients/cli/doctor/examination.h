// Examination: all that the members say about themselves. The checks judge it (checks.h).
#ifndef PANDO_CLIENTS_CLI_DOCTOR_EXAMINATION_H_
#define PANDO_CLIENTS_CLI_DOCTOR_EXAMINATION_H_

#include <chrono>
#include <cstdint>
#include <future>
#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/connection/connection.h"
#include "cli/doctor/server_diagnostics.h"
#include "cli/doctor/tree_access.h"
#include "cli/ensemble/survey.h"
#include "model/sequence.h"
#include "model/withdrawal.h"

namespace pando::cli::doctor {

// How long a member has to answer on each port, and to catch up. A shorter --timeout applies.
inline constexpr std::chrono::milliseconds kMemberTimeMax{3'000};

// What is known about a member from the client ports.
struct MemberState {
  int64_t id = 0;
  bool votes = false;
  bool becomes_voter = false;
  std::string address;
  v1::MemberHealth health = v1::MEMBER_HEALTH_UNSPECIFIED;  // the leader's verdict, if it sends one
  bool heard = false;       // the leader hears it; without a leader, some member does
  std::string silence;      // why it has not answered; empty: it has
  bool refused = false;     // it has answered that the caller is no administrator
  bool runs_empty = false;  // a server with its id answers at its address, but is in no ensemble
  bool waits_for_takeover = false;  // `silence` then has the server's own explanation
  // The member has not answered because it runs on another machine and its client port listens only
  // on loopback. The examined server is set up in the same way.
  bool is_local_elsewhere = false;
  // How many of the revisions that were committed when the examination began the member had not
  // applied when its time was up.
  int64_t behind = 0;
  std::string version;      // empty: unknown
  int machine_version = 0;  // the newest that it supports; 0: unknown

  bool works() const { return heard || silence.empty(); }
  bool healthy() const {
    return health == v1::MEMBER_HEALTH_UNSPECIFIED ? heard : health == v1::MEMBER_HEALTH_HEALTHY;
  }
};

// What is known about a server from its HTTP port.
struct ServerState {
  ServerDiagnostics says;
  int64_t clock_ahead_ms = 0;  // relative to this machine's clock
  int64_t clock_error_ms = 0;  // the largest possible error of `clock_ahead_ms`
};

struct MissingServer {
  int64_t id = 0;  // 0: unknown
  std::string address;
  absl::Status why;
};

struct Examination {
  uint64_t cluster = 0;
  int64_t leader = 0;  // 0: none
  int64_t time_ms = 0;
  std::chrono::milliseconds member_time{0};
  bool administrator = false;  // the caller may read the status, as administrators always may
  // The caller may read nothing but the status, which the server has made public.
  bool has_only_public_status = false;
  Survey survey;  // empty if the caller is no administrator
  // By id. None if the caller is no administrator, or the server is in no ensemble yet.
  std::vector<MemberState> members;
  absl::Status machine_versions;  // the error if the members' machine versions are unknown
  // The members' answers to DescribeServer, by id.
  std::map<int64_t, v1::DescribeServerResponse> descriptions;
  std::map<int64_t, absl::Status> undescribed;  // the errors of members that are up, but gave none
  std::vector<ServerState> servers;             // by id
  std::vector<MissingServer> missing;
  absl::StatusOr<TreeAccess> tree = TreeAccess();  // Only ExamineTree fills this in.
  // The withdrawals in the file beside the profile. The caller of Examine fills them in.
  absl::StatusOr<model::Withdrawals> folder_withdrawals = model::Withdrawals();
  bool move_is_reversible = false;
  bool is_adopted = false;  // `pando init --adopt` has taken on servers that replace ZooKeepers
  std::vector<model::HighSequence> high_sequences;
};

// Asks all endpoints and members in parallel. `http_addresses` replace those that the members
// advertise. Fails only if `connection` gets no answer, or is refused for another reason than a
// lack of rights.
absl::StatusOr<Examination> Examine(Connection* connection,
                                    const std::vector<std::string>& http_addresses,
                                    bool plain_http);

// Reads the ACLs of the whole tree, which only the check of access needs.
void ExamineTree(const Connection& connection, Examination* examination);

// Returns the explanations of those endpoints that wait for the takeover from ZooKeeper. Such
// servers answer no request, so Examine fails if all endpoints are waiting.
std::vector<std::string> FindTakeoverWaits(const Connection& connection);

// Returns the options for a connection to one member.
ConnectionOptions OptionsForMember(const Connection& connection, const std::string& address);

// Returns the options for the reads of the checks. They see all earlier writes if the server of
// `connection` can. Otherwise they take its state as it is, and warn that this may be old.
ConnectionOptions OptionsForTree(Connection* connection, const Examination& examination);

// Calls `ask` for all members in parallel, and returns the result of each by its id.
template <class Result>
auto AskEachMember(const Connection& connection, const Examination& examination,
                   absl::StatusOr<Result> (*ask)(Connection*)) {
  std::map<int64_t, std::future<absl::StatusOr<Result>>> results;
  for (const MemberState& member : examination.members) {
    results[member.id] =
        std::async(std::launch::async, [&connection, &member, ask]() -> absl::StatusOr<Result> {
          if (!member.silence.empty())
            return absl::UnavailableError("its client port does not answer");
          Connection to_member(OptionsForMember(connection, member.address));
          return ask(&to_member);
        });
  }
  return results;
}

}  // namespace pando::cli::doctor

#endif  // PANDO_CLIENTS_CLI_DOCTOR_EXAMINATION_H_
