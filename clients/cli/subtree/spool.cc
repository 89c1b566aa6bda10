// A record of a run:   [key bytes: 4][value bytes: 4][key][value]
// The key is the path with NUL for each slash, so that its byte order is that of PathBefore.
#include "cli/subtree/spool.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <utility>

#include "base/status.h"
#include "base/wire.h"
#include "cli/files/files.h"

namespace pando::cli::subtree {
namespace {

constexpr size_t kSizesBytes = 8;
constexpr size_t kCursorBytes = 32 << 10;
constexpr size_t kWriteBytes = 256 << 10;

std::string SpoolName() { return "a temporary file in " + TemporaryFolder() + " (see TMPDIR)"; }

}  // namespace

std::string TemporaryFolder() {
  const char* const folder = std::getenv("TMPDIR");
  return folder != nullptr && *folder != '\0' ? folder : "/tmp";
}

absl::Status Spool::Add(std::string_view path, std::string_view value) {
  const size_t offset = pending_bytes_.size();
  pending_.push_back(
      {offset, static_cast<uint32_t>(path.size()), static_cast<uint32_t>(value.size())});
  pending_bytes_.append(path);
  std::replace(pending_bytes_.begin() + static_cast<ptrdiff_t>(offset), pending_bytes_.end(), '/',
               '\0');
  pending_bytes_.append(value);
  ++size_;
  if (pending_bytes_.size() + pending_.size() * sizeof(Pending) < run_bytes_) {
    return absl::OkStatus();
  }
  if (file_ == nullptr) PANDO_RETURN_IF_ERROR(OpenFile());
  return EndRun();
}

absl::Status Spool::ForEach(
    const std::function<absl::Status(const std::string&, const std::string&)>& take) {
  Reader reader(this);
  while (reader.Next()) PANDO_RETURN_IF_ERROR(take(reader.path(), reader.value()));
  return reader.status();
}

absl::Status Spool::EndRun() {
  if (pending_.empty()) return absl::OkStatus();
  const auto key = [this](const Pending& record) {
    return std::string_view(pending_bytes_.data() + record.offset, record.key_bytes);
  };
  std::stable_sort(pending_.begin(), pending_.end(),
                   [&](const Pending& a, const Pending& b) { return key(a) < key(b); });
  std::string part;
  base::Writer writer(&part);
  for (const Pending& record : pending_) {
    writer.Fixed32(record.key_bytes);
    writer.Fixed32(record.value_bytes);
    part.append(pending_bytes_, record.offset, record.key_bytes + record.value_bytes);
    if (part.size() < kWriteBytes && &record != &pending_.back()) continue;
    PANDO_RETURN_IF_ERROR(Append(part));
    part.clear();
  }
  run_ends_.push_back(stored_bytes_);
  pending_.clear();
  pending_bytes_.clear();
  return absl::OkStatus();
}

absl::Status Spool::OpenFile() {
  std::string name = TemporaryFolder() + "/pando-XXXXXX";
  const int fd = ::mkostemp(name.data(), O_CLOEXEC);
  if (fd < 0) return LocalError("cannot write", SpoolName(), errno);
  ::unlink(name.c_str());
  file_.reset(::fdopen(fd, "r+"));
  if (file_ == nullptr) return LocalError("cannot write", SpoolName(), errno);
  return WriteAll(fd, SpoolName(), std::exchange(stored_, {}));
}

absl::Status Spool::Append(std::string_view bytes) {
  stored_bytes_ += bytes.size();
  if (file_ != nullptr) return WriteAll(::fileno(file_.get()), SpoolName(), bytes);
  stored_.append(bytes);
  return absl::OkStatus();
}

absl::Status Spool::ReadAt(uint64_t offset, size_t bytes, char* out) const {
  if (file_ == nullptr) {
    stored_.copy(out, bytes, offset);
    return absl::OkStatus();
  }
  for (size_t done = 0; done < bytes;) {
    const ssize_t got =
        ::pread(::fileno(file_.get()), out + done, bytes - done, static_cast<off_t>(offset + done));
    if (got < 0 && errno == EINTR) continue;
    if (got <= 0) return LocalError("cannot read", SpoolName(), got < 0 ? errno : EIO);
    done += static_cast<size_t>(got);
  }
  return absl::OkStatus();
}

Spool::Reader::Reader(Spool* spool) : spool_(*spool), status_(spool->EndRun()) {
  spool->pending_.shrink_to_fit();
  spool->pending_bytes_.shrink_to_fit();
  cursors_.resize(spool_.run_ends_.size());
  for (size_t run = 0; run < cursors_.size(); ++run) {
    cursors_[run].at = run == 0 ? 0 : spool_.run_ends_[run - 1];
    cursors_[run].end = spool_.run_ends_[run];
    Advance(run);
  }
}

bool Spool::Reader::Next() {
  if (heap_.empty() || !status_.ok()) return false;
  std::pop_heap(heap_.begin(), heap_.end(), [this](size_t a, size_t b) { return IsLater(a, b); });
  const size_t run = heap_.back();
  heap_.pop_back();
  Cursor& cursor = cursors_[run];
  path_ = cursor.key;
  std::replace(path_.begin(), path_.end(), '\0', '/');
  Take(&cursor, cursor.value_bytes, &value_);
  Advance(run);
  return status_.ok();
}

bool Spool::Reader::IsLater(size_t a, size_t b) const {
  const int order = cursors_[a].key.compare(cursors_[b].key);
  return order != 0 ? order > 0 : a > b;
}

void Spool::Reader::Take(Cursor* cursor, size_t bytes, std::string* out) {
  out->clear();
  while (out->size() < bytes && status_.ok()) {
    if (cursor->used == cursor->buffer.size()) {
      cursor->buffer.resize(std::min<uint64_t>(kCursorBytes, cursor->end - cursor->at));
      cursor->used = 0;
      status_ = spool_.ReadAt(cursor->at, cursor->buffer.size(), cursor->buffer.data());
    }
    const size_t part = std::min(bytes - out->size(), cursor->buffer.size() - cursor->used);
    out->append(cursor->buffer, cursor->used, part);
    cursor->used += part;
    cursor->at += part;
  }
}

void Spool::Reader::Advance(size_t run) {
  Cursor& cursor = cursors_[run];
  if (cursor.at == cursor.end) return;
  std::string sizes;
  Take(&cursor, kSizesBytes, &sizes);
  base::Reader reader(sizes);
  const uint32_t key_bytes = reader.Fixed32();
  cursor.value_bytes = reader.Fixed32();
  Take(&cursor, key_bytes, &cursor.key);
  heap_.push_back(run);
  std::push_heap(heap_.begin(), heap_.end(), [this](size_t a, size_t b) { return IsLater(a, b); });
}

}  // namespace pando::cli::subtree
