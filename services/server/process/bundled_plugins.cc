#include "process/bundled_plugins.h"

#include <cstdlib>
#include <filesystem>
#include <system_error>

namespace pando::server {

void UseBundledPlugins() {
  std::error_code error;
  const std::filesystem::path program = std::filesystem::read_symlink("/proc/self/exe", error);
  const std::filesystem::path libraries = program.parent_path().parent_path() / "lib/pando";
  if (error || !std::filesystem::is_directory(libraries / "sasl2", error)) return;
  setenv("SASL_PATH", (libraries / "sasl2").c_str(), /*replace=*/0);
  setenv("OPENSSL_MODULES", (libraries / "ossl-modules").c_str(), /*replace=*/0);
}

}  // namespace pando::server
