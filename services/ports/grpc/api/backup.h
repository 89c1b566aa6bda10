// BackupCall: one call of Snapshot. Encodes the records of a scan of the whole state as a snapshot
// (codec/snapshot.h), and streams it in chunks.
#ifndef PANDO_API_BACKUP_H_
#define PANDO_API_BACKUP_H_

#include <cstdint>
#include <optional>
#include <vector>

#include "api/scan_call.h"
#include "base/hash.h"
#include "codec/snapshot.h"
#include "pando/v1/cluster.pb.h"

namespace pando::api {

class BackupCall : public ScanCall {
 public:
  explicit BackupCall(CallContext* context) : ScanCall(context) {}

  model::Error Serve(const v1::SnapshotRequest& request);
  void Begin(const io::StateMark& mark) override;

 private:
  model::Error OnReply(io::Completion& completion) override { return completion.reply.error; }
  bool EncodeRecords(model::Revision revision,
                     const std::vector<model::RecordWrite>& records) override;
  model::Error EncodeEnd(model::Revision revision) override;
  void SendEncoded(bool is_end);

  // Only the scan's thread uses these.
  model::Revision revision_;
  std::optional<codec::SnapshotEncoder> encoder_;  // set by Begin
  uint64_t offset_ = 0;
  base::Hasher hasher_;
};

}  // namespace pando::api

#endif  // PANDO_API_BACKUP_H_
