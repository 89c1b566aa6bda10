#include "data_dir/backup_file.h"

#include <cstdint>
#include <memory>
#include <string_view>

#include "codec/backup_form.h"

namespace pando::server {

absl::StatusOr<codec::SnapshotHeader> ReadBackupFile(
    io::Disk* folder, const std::string& name, const std::string& path,
    const codec::SnapshotDecoder::OnRecord& on_record) {
  constexpr size_t kPieceBytes = size_t{1} << 20;
  const absl::StatusOr<std::unique_ptr<io::File>> file = folder->Open(name, io::OpenMode::kRead);
  if (!file.ok()) return file.status();
  const auto read = [&](const codec::TakeBytes& take) {
    for (uint64_t offset = 0;;) {
      std::string bytes;
      PANDO_RETURN_IF_ERROR((*file)->ReadAt(offset, kPieceBytes, &bytes));
      if (bytes.empty()) return absl::OkStatus();
      offset += bytes.size();
      PANDO_RETURN_IF_ERROR(take(bytes));
    }
  };
  codec::SnapshotDecoder decoder(on_record);
  PANDO_RETURN_IF_ERROR(codec::UnpackBackup(path, read, [&](std::string_view bytes) {
    const absl::Status taken = decoder.Feed(bytes);
    return absl::IsDataLoss(taken) ? base::Annotate(taken, path + " is damaged") : taken;
  }));
  return decoder.header().value_or(codec::SnapshotHeader());
}

}  // namespace pando::server
