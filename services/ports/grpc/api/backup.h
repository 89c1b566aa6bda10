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

#include "api/call.h"
#include "api/server_state.h"
#include "base/hash.h"
#include "base/mutex.h"
#include "codec/snapshot.h"
#include "io/store.h"
#include "pando/v1/cluster.pb.h"

namespace pando::api {

class BackupCall : public Reactor,
                   public io::ReplySink,
                   public io::ScanSink,
                   public Writer,
                   public std::enable_shared_from_this<BackupCall> {
 public:
  static std::shared_ptr<Reactor> Start(ServerState* server, const CallContext& context,
                                        const v1::SnapshotRequest& request);

  explicit BackupCall(const Call& call);

  void OnWriteDone(bool ok) override PANDO_EXCLUDES(mutex_);
  void OnCancel() override PANDO_EXCLUDES(mutex_);
  void OnDone() override;

  void Deliver(std::vector<io::Completion> completions) override PANDO_EXCLUDES(mutex_);
  void Begin(const io::StateMark& mark) override PANDO_EXCLUDES(mutex_);
  io::TakeResult Take(model::Revision revision,
                      const std::vector<model::RecordWrite>& records) override
      PANDO_EXCLUDES(mutex_);
  void Finish(model::Revision revision, absl::Status status) override PANDO_EXCLUDES(mutex_);
  void Pump() override PANDO_EXCLUDES(mutex_);

 private:
  void EndWith(const model::Error& error) PANDO_REQUIRES(mutex_);
  void SchedulePump() PANDO_REQUIRES(mutex_);
  // Writes the next chunk, or ends the call if nothing is left to write.
  void Proceed() PANDO_REQUIRES(mutex_);
  bool WriteChunk() PANDO_REQUIRES(mutex_);

  ServerState* const server_;
  const Call call_;

  base::Mutex mutex_;
  model::Revision revision_ PANDO_GUARDED_BY(mutex_);
  std::optional<codec::SnapshotEncoder> encoder_ PANDO_GUARDED_BY(mutex_);  // set by Begin
  std::string unsent_ PANDO_GUARDED_BY(mutex_);      // output taken from encoder_
  size_t unsent_from_ PANDO_GUARDED_BY(mutex_) = 0;  // where the rest of unsent_ begins
  uint64_t offset_ PANDO_GUARDED_BY(mutex_) = 0;
  base::Hasher hasher_ PANDO_GUARDED_BY(mutex_);  // checksum of all chunks
  v1::SnapshotResponse message_;                  // owned by gRPC while writing_
  bool scheduled_ PANDO_GUARDED_BY(mutex_) = false;
  bool writing_ PANDO_GUARDED_BY(mutex_) = false;
  bool broken_ PANDO_GUARDED_BY(mutex_) = false;
  // OK once the scan is complete.
  std::optional<grpc::Status> final_status_ PANDO_GUARDED_BY(mutex_);
  bool finished_ PANDO_GUARDED_BY(mutex_) = false;
};

}  // namespace pando::api

#endif  // PANDO_API_BACKUP_H_
