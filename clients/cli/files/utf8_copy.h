// Utf8Copy: gives a text file to code that takes a path, and reads only UTF-8. If the file is
// UTF-16, path() names a converted copy in memory for as long as this object lives. Otherwise, and
// if the file cannot be read, it names the file itself.
#ifndef PANDO_CLIENTS_CLI_FILES_UTF8_COPY_H_
#define PANDO_CLIENTS_CLI_FILES_UTF8_COPY_H_

#include <cstddef>
#include <string>

#include "absl/status/status.h"

namespace pando::cli {

class Utf8Copy {
 public:
  // An empty `path` stays empty. A pipe must then be read with base::ReadFileOrRememberedPipe.
  Utf8Copy(const std::string& path, size_t bytes_max);
  ~Utf8Copy();
  Utf8Copy(const Utf8Copy&) = delete;
  Utf8Copy& operator=(const Utf8Copy&) = delete;

  const std::string& path() const { return path_; }
  // Returns `error` with the name of the original file in place of that of the copy.
  absl::Status WithOriginalName(const absl::Status& error) const;

 private:
  const std::string original_;
  std::string path_;
  int fd_ = -1;
};

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_FILES_UTF8_COPY_H_
