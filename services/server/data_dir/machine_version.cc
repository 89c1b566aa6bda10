#include "data_dir/machine_version.h"

#include "absl/strings/str_cat.h"

namespace pando::server {

absl::Status CheckMachineVersion(std::string_view what, uint32_t version) {
  if (version <= kMachineVersionMax) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat(base::View(what), " needs state machine version ", version,
                   ", but this pandod supports versions up to ", kMachineVersionMax,
                   ": install a newer pandod"));
}

}  // namespace pando::server
