// BackupCall: one call of Snapshot. Encodes the records of a scan of the whole state as a snapshot
// (codec/snapshot.h), and streams it in chunks.
//
// Holds at most kOutboxBytesMax unwritten bytes. Beyond that the scan has to offer its records
// again later. The lock is for the scan's thread, which leaves all writing to the loop.
#ifndef PANDO_API_BACKUP_H_
#define PANDO_API_BACKUP_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "api/stream_call.h"
#include "base/hash.h"
#include "base/mutex.h"
#include "codec/snapshot.h"
#include "io/store.h"
#include "pando/v1/cluster.pb.h"

namespace pando::api {

class BackupCall : public StreamCall, public io::ScanSink {
 public:
  static std::shared_ptr<Reactor> Start(ServerState* server, const CallContext& context,
                                        const v1::SnapshotRequest& request);

  explicit BackupCall(const Call& call);

  void TakeReply(io::Completion& completion) override PANDO_REQUIRES(mutex_);
  void Begin(const io::StateMark& mark) override PANDO_EXCLUDES(mutex_);
  io::TakeResult Take(model::Revision revision,
                      const std::vector<model::RecordWrite>& records) override
      PANDO_EXCLUDES(mutex_);
  void Finish(model::Revision revision, absl::Status status) override PANDO_EXCLUDES(mutex_);

 private:
  bool WriteNext() override PANDO_REQUIRES(mutex_);

  model::Revision revision_ PANDO_GUARDED_BY(mutex_);
  std::optional<codec::SnapshotEncoder> encoder_ PANDO_GUARDED_BY(mutex_);  // set by Begin
  std::string unsent_ PANDO_GUARDED_BY(mutex_);      // output taken from encoder_
  size_t unsent_from_ PANDO_GUARDED_BY(mutex_) = 0;  // where the rest of unsent_ begins
  uint64_t offset_ PANDO_GUARDED_BY(mutex_) = 0;
  base::Hasher hasher_ PANDO_GUARDED_BY(mutex_);
};

}  // namespace pando::api

#endif  // PANDO_API_BACKUP_H_
