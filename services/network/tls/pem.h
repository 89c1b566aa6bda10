// PEM files as people save and paste them, turned into the form that every TLS library reads.
#ifndef PANDO_TLS_PEM_H_
#define PANDO_TLS_PEM_H_

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "tls/openssl.h"

namespace pando::tls {

// Large enough for a bundle of CAs.
inline constexpr size_t kPemFileBytesMax = size_t{4} << 20;

// Returns the blocks of a PEM text, whatever their indentation, blank lines or line lengths, and
// also if blanks or "\n" stand for their line breaks. Drops all else, such as a block that is
// commented out. A damaged block stays, for OpenSSL to report.
std::string NormalizePem(std::string_view text);

// Reads, decodes (base/text.h) and normalises a file. A pipe, or "-", is read once in the life of
// the process, and later calls return the same. An error names the file. Thread-safe.
absl::StatusOr<std::string> ReadPemFile(const std::string& path);

// These return "" for what OpenSSL cannot write. The key is written as PKCS #8.
std::string WritePem(const std::vector<X509Certificate>& certificates);
std::string WritePem(const std::vector<RevocationList>& lists);
std::string WritePem(const PrivateKey& key);

}  // namespace pando::tls

#endif  // PANDO_TLS_PEM_H_
