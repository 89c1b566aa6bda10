#include "scratch_folder.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

namespace pando::client {

ScratchFolder::ScratchFolder() : path_(testing::TempDir() + "pando-client-XXXXXX") {
  EXPECT_NE(mkdtemp(path_.data()), nullptr);
}

ScratchFolder::~ScratchFolder() { std::filesystem::remove_all(path_); }

std::string ScratchFolder::Write(const std::string& name, const std::string& text) {
  const std::string file = PathOf("version-" + std::to_string(++files_count_));
  std::ofstream(file, std::ios::binary) << text;
  std::filesystem::create_symlink(file, file + ".link");
  std::filesystem::rename(file + ".link", PathOf(name));
  return PathOf(name);
}

}  // namespace pando::client
