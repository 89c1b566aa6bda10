// ScratchFolder: a temporary folder for the files of one test, which its destructor deletes.
#ifndef PANDO_CLIENTS_CPP_TESTS_SCRATCH_FOLDER_H_
#define PANDO_CLIENTS_CPP_TESTS_SCRATCH_FOLDER_H_

#include <string>

namespace pando::client {

class ScratchFolder final {
 public:
  ScratchFolder();
  ~ScratchFolder();
  ScratchFolder(const ScratchFolder&) = delete;
  ScratchFolder& operator=(const ScratchFolder&) = delete;

  std::string PathOf(const std::string& name) const { return path_ + "/" + name; }
  // Makes `name` a symbolic link to a new file with this text, as Kubernetes replaces the files of
  // a secret. Returns the path of the link.
  std::string Write(const std::string& name, const std::string& text);

 private:
  std::string path_;
  int files_count_ = 0;
};

}  // namespace pando::client

#endif  // PANDO_CLIENTS_CPP_TESTS_SCRATCH_FOLDER_H_
