#include "data_dir/changed_records.h"

#include <string_view>
#include <utility>

namespace pando::server {

void ChangedRecords::Add(const model::Delta& delta) {
  for (model::RecordWrite& write : delta.Copy()) {
    changed_.insert_or_assign(std::move(write.key), std::move(write.value));
  }
}

absl::Status ChangedRecords::Merge(const RecordSource& source,
                                   const store::TreeDb::RecordReader& write) const {
  auto next = changed_.begin();
  const auto write_next = [&] {
    const auto& record = *next++;
    return record.second ? write(record.first, *record.second) : absl::OkStatus();
  };
  PANDO_RETURN_IF_ERROR(source([&](std::string_view key, std::string_view value) -> absl::Status {
    while (next != changed_.end() && next->first < key) PANDO_RETURN_IF_ERROR(write_next());
    return next != changed_.end() && next->first == key ? write_next() : write(key, value);
  }));
  while (next != changed_.end()) PANDO_RETURN_IF_ERROR(write_next());
  return absl::OkStatus();
}

}  // namespace pando::server
