#include "migration/source.h"

#include <fcntl.h>
#include <snappy.h>
#include <unistd.h>
#define ZLIB_CONST
#include <zlib.h>

#include <cerrno>
#include <memory>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "migration/input.h"

namespace pando::migration {
namespace {

using Piece = absl::StatusOr<std::string_view>;

constexpr std::string_view kGzipMagic = "\x1f\x8b";
constexpr std::string_view kSnappyMagic = "\x82SNAPPY";
// The magic with its NUL, a version, and the oldest version that can read the stream.
constexpr size_t kSnappyHeaderBytes = 16;
// snappy-java writes blocks of 32 KiB.
constexpr size_t kSnappyBlockBytesMax = size_t{4} << 20;
constexpr size_t kInflatedBytes = size_t{256} << 10;
// Added to zlib's window size, it selects the gzip container.
constexpr int kGzipWindowFlag = 16;

class FileReader {
 public:
  explicit FileReader(std::string path) : path_(std::move(path)) {}
  ~FileReader() {
    if (fd_ >= 0) ::close(fd_);
  }
  FileReader(const FileReader&) = delete;
  FileReader& operator=(const FileReader&) = delete;

  Piece Next() {
    if (fd_ < 0) fd_ = ::open(path_.c_str(), O_RDONLY | O_CLOEXEC);
    if (fd_ < 0) return Failure();
    buffer_.resize(kPieceBytes);
    while (true) {
      const ssize_t size = ::read(fd_, buffer_.data(), buffer_.size());
      if (size >= 0) return std::string_view(buffer_.data(), static_cast<size_t>(size));
      if (errno != EINTR) return Failure();
    }
  }

 private:
  absl::Status Failure() const {
    const std::string reason = std::generic_category().message(errno);
    return absl::InternalError(absl::StrCat("cannot read ", path_, ": ", reason));
  }

  const std::string path_;
  int fd_ = -1;
  std::string buffer_;
};

class Decompressor {
 public:
  explicit Decompressor(Source compressed) : input_(std::move(compressed)) {}
  ~Decompressor() {
    if (format_ == Format::kGzip) ::inflateEnd(&gzip_);
  }
  Decompressor(const Decompressor&) = delete;
  Decompressor& operator=(const Decompressor&) = delete;

  Piece Next() {
    if (format_ == Format::kUnknown) Recognise();
    Piece piece = format_ == Format::kGzip     ? NextOfGzip()
                  : format_ == Format::kSnappy ? NextOfSnappy()
                                               : Piece(input_.Raw(input_.Available().size()));
    if (!input_.source_status().ok()) return input_.source_status();
    return piece;
  }

 private:
  enum class Format { kUnknown, kPlain, kGzip, kSnappy };

  void Recognise() {
    const std::string_view start = input_.Peek(kSnappyHeaderBytes);
    format_ = Format::kPlain;
    if (start.starts_with(kGzipMagic)) {
      const int result = inflateInit2(&gzip_, MAX_WBITS + kGzipWindowFlag);
      CHECK(result == Z_OK);
      format_ = Format::kGzip;
    } else if (start.starts_with(kSnappyMagic)) {
      input_.Raw(kSnappyHeaderBytes);
      format_ = Format::kSnappy;
    }
  }

  Piece NextOfGzip() {
    buffer_.resize(kInflatedBytes);
    gzip_.next_out = reinterpret_cast<Bytef*>(buffer_.data());
    gzip_.avail_out = static_cast<uInt>(buffer_.size());
    while (!gzip_ended_ && gzip_.avail_out == buffer_.size()) {
      const std::string_view bytes = input_.Available().substr(0, kPieceBytes);
      gzip_.next_in = reinterpret_cast<const Bytef*>(bytes.data());
      gzip_.avail_in = static_cast<uInt>(bytes.size());
      const int result = ::inflate(&gzip_, Z_NO_FLUSH);
      input_.Raw(bytes.size() - gzip_.avail_in);
      gzip_ended_ = result == Z_STREAM_END;
      if (result == Z_BUF_ERROR) return absl::DataLossError("its gzip stream is cut off");
      if (result != Z_OK && !gzip_ended_) return absl::DataLossError("its gzip stream is invalid");
    }
    return std::string_view(buffer_.data(), buffer_.size() - gzip_.avail_out);
  }

  Piece NextOfSnappy() {
    buffer_.clear();
    while (buffer_.empty() && !input_.at_end()) {
      const std::string_view block = input_.String();
      if (!input_.ok()) return absl::DataLossError("its snappy stream is cut off");
      size_t size = 0;
      if (!snappy::GetUncompressedLength(block.data(), block.size(), &size) ||
          size > kSnappyBlockBytesMax ||
          !snappy::Uncompress(block.data(), block.size(), &buffer_)) {
        return absl::DataLossError("its snappy stream is invalid");
      }
    }
    return static_cast<std::string_view>(buffer_);
  }

  Input input_;
  Format format_ = Format::kUnknown;
  z_stream gzip_ = {};
  bool gzip_ended_ = false;
  std::string buffer_;
};

}  // namespace

Source FileSource(std::string path) {
  return [reader = std::make_shared<FileReader>(std::move(path))] { return reader->Next(); };
}

Source Decompress(Source compressed) {
  return [state = std::make_shared<Decompressor>(std::move(compressed))] { return state->Next(); };
}

}  // namespace pando::migration
