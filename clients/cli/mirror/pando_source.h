// PandoSource: a tree in Pando as the source of a Mirror.
//
// The C++ client watches the subtree. If its server dies, the watch resumes on another one. Changed
// nodes are read from a server that has applied the change. An answer that is ahead of the watch
// waits for it.
#ifndef PANDO_CLIENTS_CLI_MIRROR_PANDO_SOURCE_H_
#define PANDO_CLIENTS_CLI_MIRROR_PANDO_SOURCE_H_

#include <condition_variable>
#include <cstdint>
#include <mutex>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cli/connection/connection.h"
#include "cli/connection/pipeline.h"
#include "cli/mirror/mirror.h"
#include "cli/process/doorbell.h"
#include "pando/v1/tree.pb.h"

namespace pando::cli {

class PandoSource {
 public:
  // `bell` rings when the watch has events. It must outlive this object.
  // Without `no_namespaces`, Exchange fails once the tree has a namespace that this client can
  // read.
  PandoSource(ConnectionOptions options, std::string top, bool no_namespaces, Doorbell* bell);
  PandoSource(const PandoSource&) = delete;
  PandoSource& operator=(const PandoSource&) = delete;

  // Passes events to the mirror, and answers its questions. Returns true if there was anything.
  // Must always be called by the same thread.
  absl::StatusOr<bool> Exchange(Mirror* mirror);

 private:
  absl::Status Watch();
  absl::Status CheckHasNoNamespace();
  bool TakeChanges(Mirror* mirror);
  // Waits until the watch has reached `revision`, and passes its events to the mirror.
  absl::Status CatchUp(int64_t revision, Mirror* mirror);
  // Sends the next operation for `question`. `answer` has the results of its earlier ones.
  void Ask(v1::PipelineOperation operation, const Question& question, Answer answer,
           Mirror* mirror);
  bool AskNext(Mirror* mirror);
  absl::Status TakeResult(const Pipeline::Answer& got, const Question& question, Answer answer,
                          Mirror* mirror);

  const std::string top_;
  const bool no_namespaces_;
  Doorbell& bell_;
  Connection reads_;
  Pipeline pipeline_{&reads_, /*reads=*/true};
  bool watching_ = false;

  // --- Pending questions ---
  Answer node_;       // result of a Get, until its GetAcl is answered
  int64_t told_ = 0;  // the mirror has the events up to this revision
  // CatchUp has passed events. Their questions wait for the next Exchange, or this one might not
  // end.
  bool paused_ = false;

  // --- Guarded by mutex_, except connected_ ---
  std::mutex mutex_;
  std::condition_variable advanced_;  // progress_ or ended_ has changed
  std::vector<std::string> changed_;
  int64_t progress_ = 0;    // changed_ is complete up to this revision
  int64_t revision_ = 0;    // of the latest event
  bool in_place_ = false;   // the watch is established
  absl::Status ended_;      // error that ended the watch; OK while it runs
  bool connected_ = false;  // Connected was called; used by the thread that calls Exchange

  Connection watch_;  // last, because the callbacks of its client use the other members
};

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_MIRROR_PANDO_SOURCE_H_
