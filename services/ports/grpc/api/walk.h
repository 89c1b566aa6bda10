// WalkCall: one call of Walk. The completion contains a small subtree. For a larger one it is
// empty, and a scan delivers the records.
//
// Holds at most kOutboxBytesMax unwritten bytes. Beyond that the scan has to offer its records
// again later. The lock is for the scan's thread, which leaves all writing to the loop.
#ifndef PANDO_API_WALK_H_
#define PANDO_API_WALK_H_

#include <cstddef>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "acl/read_filter.h"
#include "api/stream_call.h"
#include "base/mutex.h"
#include "codec/record.h"
#include "io/store.h"
#include "pando/v1/tree.pb.h"

namespace pando::api {

// Converts a scan of all ACLs and one subtree to the nodes that `identities` may read. The scan has
// each node's record, followed by its directory's record if it has one. Records of other kinds and
// nodes outside of the walk are ignored.
class WalkDecoder {
 public:
  WalkDecoder(model::Walk walk, std::vector<model::Identity> identities)
      : walk_(std::move(walk)), readable_(std::move(identities)) {}

  // Returns false if a record cannot be decoded, which means that the store is damaged.
  [[nodiscard]] bool Add(const model::RecordWrite& record,
                         std::vector<model::WalkResult::Node>* nodes);
  // Adds the last node, which might still have had a directory record.
  void Finish(std::vector<model::WalkResult::Node>* nodes);
  // Whether a node was left out because of its ACL.
  bool hid_any() const { return hid_any_; }

 private:
  struct Pending {
    std::string key;
    std::string value;
    std::string path;
  };
  void Emit(const codec::DirectoryRecord* directory, std::vector<model::WalkResult::Node>* nodes);
  bool Wants(std::string_view path) const;

  const model::Walk walk_;
  acl::ReadFilter readable_;
  bool hid_any_ = false;
  std::optional<Pending> pending_;
};

class WalkCall : public StreamCall, public io::ScanSink {
 public:
  static std::shared_ptr<Reactor> Start(ServerState* server, const CallContext& context,
                                        const v1::WalkRequest& request);

  WalkCall(const Call& call, model::Walk walk, std::vector<model::Identity> identities);

  void TakeReply(io::Completion& completion) override PANDO_REQUIRES(mutex_);
  io::TakeResult Take(model::Revision revision,
                      const std::vector<model::RecordWrite>& records) override
      PANDO_EXCLUDES(mutex_);
  // Called at the end of the scan.
  void Finish(model::Revision revision, absl::Status status) override PANDO_EXCLUDES(mutex_);

 private:
  struct Message {
    v1::WalkResponse response;
    size_t bytes = 0;
  };

  bool WriteNext() override PANDO_REQUIRES(mutex_);
  void OnWritten() override PANDO_REQUIRES(mutex_);
  void Release() override PANDO_REQUIRES(mutex_);
  // Ends the stream, and counts the messages that wait for the client.
  void Complete(const model::Error& error) PANDO_REQUIRES(mutex_);
  void AddNodes(model::Revision revision, const std::vector<model::WalkResult::Node>& nodes)
      PANDO_REQUIRES(mutex_);

  std::optional<io::Request> walk_request_
      PANDO_GUARDED_BY(mutex_);  // until the session is checked
  model::Revision stream_revision_ PANDO_GUARDED_BY(mutex_);
  WalkDecoder decoder_ PANDO_GUARDED_BY(mutex_);
  std::deque<Message> messages_ PANDO_GUARDED_BY(mutex_);
  size_t bytes_ PANDO_GUARDED_BY(mutex_) = 0;
  bool any_ PANDO_GUARDED_BY(mutex_) = false;
};

}  // namespace pando::api

#endif  // PANDO_API_WALK_H_
