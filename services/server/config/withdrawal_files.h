// WithdrawalFiles reads the file `withdrawn` in the folder of each file of trusted CAs. That file
// travels with the CAs, so a server knows the withdrawals even if it has no data and no leader
// (docs/decisions/0042). No flag names it, so release 0.5.0 starts with the same configuration.
//
// The class is thread-safe.
#ifndef PANDO_CONFIG_WITHDRAWAL_FILES_H_
#define PANDO_CONFIG_WITHDRAWAL_FILES_H_

#include <map>
#include <string>

#include "base/mutex.h"
#include "base/status.h"
#include "config/config.h"
#include "model/withdrawal.h"

namespace pando::server {

class WithdrawalFiles {
 public:
  explicit WithdrawalFiles(const Config& config);

  // Reads the files again. A missing file has no withdrawals. Returns an error that names a file
  // which cannot be used, but only if the previous call has not found the same.
  absl::Status Read() PANDO_EXCLUDES(mutex_);
  // Returns the withdrawals of the files that were usable at the last Read.
  model::Withdrawals all() const PANDO_EXCLUDES(mutex_);

 private:
  struct File {
    absl::StatusOr<std::string> text = "";
    model::Withdrawals withdrawals;
  };

  mutable base::Mutex mutex_;
  std::map<std::string, File> files_ PANDO_GUARDED_BY(mutex_);  // by path
};

}  // namespace pando::server

#endif  // PANDO_CONFIG_WITHDRAWAL_FILES_H_
