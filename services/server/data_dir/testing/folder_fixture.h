// FolderFixture gives each test a temporary folder. All names are relative to that folder.
#ifndef PANDO_DATA_DIR_TESTING_FOLDER_FIXTURE_H_
#define PANDO_DATA_DIR_TESTING_FOLDER_FIXTURE_H_

#include <filesystem>
#include <fstream>
#include <functional>
#include <iterator>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/status.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "posix/posix_disk.h"
#include "posix/testing/temp_dir.h"

namespace pando::server {

class FolderFixture : public testing::Test {
 protected:
  using Names = std::vector<std::string>;

  std::string Path(const std::string& name) const { return temp_.path() + "/" + name; }
  bool Exists(const std::string& name) const { return std::filesystem::exists(Path(name)); }
  void Remove(const std::string& name) const { std::filesystem::remove_all(Path(name)); }

  // Creates the file and its parents. A name that ends with a slash becomes an empty folder.
  void Write(const std::string& name, const std::string& bytes = "") const {
    std::filesystem::create_directories(std::filesystem::path(Path(name)).parent_path());
    if (!name.ends_with('/')) std::ofstream(Path(name), std::ios::binary) << bytes;
  }
  std::string Read(const std::string& name) const {
    std::ifstream file(Path(name), std::ios::binary);
    return {std::istreambuf_iterator<char>(file), {}};
  }

  // Creates the folder if it is missing.
  std::unique_ptr<posix::PosixDisk> Disk(const std::string& folder) const {
    return posix::PosixDisk::Open(Path(folder), posix::PosixDisk::IfMissing::kCreate, 0).value();
  }
  Names NamesIn(const std::string& folder) const { return Disk(folder)->List(".").value(); }
  // Returns the bytes of all files below the folder, by their names.
  std::map<std::string, std::string> FilesBelow(const std::string& folder) const {
    std::map<std::string, std::string> files;
    for (const auto& entry : std::filesystem::recursive_directory_iterator(Path(folder))) {
      const std::string name = entry.path().lexically_relative(temp_.path());
      if (entry.is_regular_file()) files[name] = Read(name);
    }
    return files;
  }

  // Runs the function, and returns what it has written to the standard error.
  static std::string LogOf(const std::function<void()>& function) {
    testing::internal::CaptureStderr();
    function();
    return testing::internal::GetCapturedStderr();
  }

  static testing::AssertionResult Fails(const absl::Status& status, absl::StatusCode code,
                                        const std::string& part_of_message) {
    if (status.code() == code && status.message().find(part_of_message) != std::string::npos) {
      return testing::AssertionSuccess();
    }
    return testing::AssertionFailure() << status.ToString();
  }

 private:
  posix::TempDir temp_;
};

}  // namespace pando::server

#endif  // PANDO_DATA_DIR_TESTING_FOLDER_FIXTURE_H_
