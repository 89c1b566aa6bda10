#include "api/watch_requests.h"

#include <cstdint>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "api/errors.h"
#include "api/from_proto.h"

namespace pando::api {
namespace {

size_t MemoryOf(const io::WatchUpdate::Add& add) {
  size_t bytes = sizeof(add);
  for (const model::WatchTarget& target : add.targets) bytes += sizeof(target) + target.path.size();
  if (add.refused == nullptr) return bytes;
  return bytes + sizeof(model::Error) + add.refused->path.size() + add.refused->detail.size();
}

io::WatchUpdate::Add ToAdd(const v1::AddWatch& in) {
  io::WatchUpdate::Add add{.watch = model::WatchId(static_cast<uint64_t>(in.watch_id()))};
  model::Error error = FromProto(in, &add);
  if (error.ok()) return add;
  return {.watch = add.watch, .refused = std::make_shared<model::Error>(std::move(error))};
}

}  // namespace

model::Error FromProto(const v1::WatchManyRequest& in, io::WatchUpdate* out) {
  if (in.report_revision() < 0) return InvalidArgument("report_revision is negative");
  out->report = model::Revision(static_cast<uint64_t>(in.report_revision()));
  out->bytes = sizeof(*out);
  out->add.reserve(static_cast<size_t>(in.add_size()));
  for (const v1::AddWatch& add : in.add()) {
    if (add.watch_id() <= 0) {
      return InvalidArgument(absl::StrCat("watch_id ", add.watch_id(), " is not positive"));
    }
    out->bytes += MemoryOf(out->add.emplace_back(ToAdd(add)));
  }
  for (const int64_t id : in.cancel()) {
    // An id that is not positive names no watch, so there is nothing to cancel.
    if (id > 0) out->cancel.emplace_back(static_cast<uint64_t>(id));
  }
  out->bytes += out->cancel.size() * sizeof(model::WatchId);
  return {};
}

model::Error FromProto(const v1::WatchRequest& in, io::WatchUpdate* out) {
  *out = {.add = {{.watch = model::WatchId(1)}}, .is_last = true};
  PANDO_RETURN_IF_INVALID(FromProto(in, &out->add.front()));
  out->bytes = sizeof(*out) + MemoryOf(out->add.front());
  return {};
}

}  // namespace pando::api
