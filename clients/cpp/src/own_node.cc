#include "own_node.h"

#include <utility>

#include "pando/client/transaction.h"

namespace pando::client {
namespace {

// A session may compare the Stat of its own node without the permission READ. That costs an entry
// in the servers' log, so a read is tried first.
void CheckHiddenNode(Core* core, const std::string& path, int64_t create_revision,
                     std::function<void(bool exists)> done) {
  if (core->link() == nullptr) return;
  v1::PipelineOperation check;
  *check.mutable_transact()->add_compares() =
      create_revision == 0 ? CompareOf(path, v1::COMPARE_SUBJECT_EPHEMERAL_OWNER,
                                       v1::COMPARE_RELATION_EQUAL, core->id())
                           : CompareOf(path, v1::COMPARE_SUBJECT_CREATE_REVISION,
                                       v1::COMPARE_RELATION_EQUAL, create_revision);
  core->link()->Probe(std::move(check), [done = std::move(done)](const v1::PipelineResult& result) {
    if (result.has_transact()) return done(result.transact().compared_true());
    if (result.error().reason() == v1::REASON_PERMISSION_DENIED) done(false);
  });
}

}  // namespace

void CheckOwnNode(Core* core, const std::string& path, int64_t create_revision,
                  std::function<void(bool exists)> done) {
  if (core->link() == nullptr) return;
  v1::PipelineOperation read;
  read.mutable_get()->set_path(path);
  read.mutable_get()->set_without_data(true);
  core->link()->Probe(std::move(read),
                      [=, done = std::move(done)](const v1::PipelineResult& result) {
                        if (result.has_get()) {
                          const v1::Stat& stat = result.get().stat();
                          done(stat.ephemeral_owner() == core->id() &&
                               (create_revision == 0 || stat.create_revision() == create_revision));
                        } else if (result.error().reason() == v1::REASON_NO_NODE) {
                          done(false);
                        } else if (result.error().reason() == v1::REASON_PERMISSION_DENIED) {
                          CheckHiddenNode(core, path, create_revision, done);
                        }
                      });
}

}  // namespace pando::client
