// WalkCall: one call of Walk. The completion contains a small subtree. For a larger one it is
// empty, and a scan delivers the records.
#ifndef PANDO_API_WALK_H_
#define PANDO_API_WALK_H_

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "acl/read_filter.h"
#include "api/scan_call.h"
#include "codec/record.h"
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

class WalkCall : public ScanCall {
 public:
  explicit WalkCall(CallContext* context) : ScanCall(context) {}

  model::Error Serve(const v1::WalkRequest& request);

 private:
  model::Error PostWalk();
  model::Error OnReply(io::Completion& completion) override;
  bool EncodeRecords(model::Revision revision,
                     const std::vector<model::RecordWrite>& records) override;
  model::Error EncodeEnd(model::Revision revision) override;
  void SendNodes(model::Revision revision, const std::vector<model::WalkResult::Node>& nodes);

  std::optional<model::Walk> walk_;  // This is kept until it is posted.
  // Once the walk is posted, only the scan's thread uses these.
  std::optional<WalkDecoder> decoder_;
  bool found_any_ = false;
};

}  // namespace pando::api

#endif  // PANDO_API_WALK_H_
