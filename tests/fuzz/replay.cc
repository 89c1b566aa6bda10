// The main function of the fuzz targets without libFuzzer: `fuzz_replay CORPUS NAME` runs the
// target NAME on each file in CORPUS/NAME. Exit status 1: there is no such target, or it has no
// files.
#include <cstddef>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>
#include <string>

#include "fuzz.h"

namespace pando::fuzz {
namespace {

// The targets by the names of their source files.
std::map<std::string, void (*)(std::string_view)>& Targets() {
  static std::map<std::string, void (*)(std::string_view)> targets;
  return targets;
}

}  // namespace

bool Register(std::string_view file, void (*target)(std::string_view bytes)) {
  Targets()[std::filesystem::path(file).filename()] = target;
  return true;
}

}  // namespace pando::fuzz

int main(int argc, char** argv) {
  const auto& targets = pando::fuzz::Targets();
  const auto target = argc == 3 ? targets.find(std::string(argv[2]) + "_fuzz.cc") : targets.end();
  if (target == targets.end()) {
    std::fprintf(stderr, "usage: %s CORPUS NAME, where NAME_fuzz.cc is a target\n", argv[0]);
    return 1;
  }
  size_t seeds = 0;
  const std::filesystem::path folder = std::filesystem::path(argv[1]) / argv[2];
  for (const auto& entry : std::filesystem::directory_iterator(folder)) {
    std::ifstream file(entry.path(), std::ios::binary);
    const std::string bytes{std::istreambuf_iterator<char>(file), {}};
    std::fprintf(stderr, "%s\n", entry.path().c_str());
    target->second(bytes);
    ++seeds;
  }
  std::fprintf(stderr, "%zu seeds\n", seeds);
  return seeds == 0 ? 1 : 0;
}
