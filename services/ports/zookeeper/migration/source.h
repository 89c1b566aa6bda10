// Sources: the bytes of a file, piece by piece, so that no file has to fit into memory.
#ifndef PANDO_MIGRATION_SOURCE_H_
#define PANDO_MIGRATION_SOURCE_H_

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>

#include "base/status.h"

namespace pando::migration {

// Returns the next piece, which is valid until the next call. An empty piece is the end. DATA_LOSS
// means that the bytes are damaged; any other error, that they cannot be read.
using Source = std::function<absl::StatusOr<std::string_view>()>;

// The size of the pieces of a file.
inline constexpr size_t kPieceBytes = size_t{1} << 20;

// Only reads the file. Errors name it.
Source FileSource(std::string path);

// Recognises gzip and the stream format of snappy-java by their first bytes. Passes on anything
// else as it is.
Source Decompress(Source compressed);

}  // namespace pando::migration

#endif  // PANDO_MIGRATION_SOURCE_H_
