// WithdrawalFiles reads the file `withdrawn` from each folder that has a file of trusted CAs. Since
// `withdrawn` is distributed together with the CAs, a server knows the withdrawals even if it has
// no data and no leader (docs/decisions/0042).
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

  // Reads the files again. A missing file has no withdrawals. If a file cannot be used, returns an
  // error that names it. That error is not repeated by later calls while the file stays the same.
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
