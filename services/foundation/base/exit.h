// Exit: stops pandod for a reason that is neither a bug (CHECK) nor a failed disk (Fatal). The
// status tells a supervisor whether a restart can help; docs/configuration.md lists them all.
#ifndef PANDO_BASE_EXIT_H_
#define PANDO_BASE_EXIT_H_

#include <cstdint>
#include <string_view>

namespace pando::base {

// The numbers are those of sysexits.h.
enum class ExitStatus : uint8_t {
  kWrongData = 65,      // the data directory must not be used in this ensemble
  kSystemRefused = 71,  // the operating system refused a resource; a restart may help
  kBinaryTooOld = 78,   // this server or another member needs a newer binary
};

// Prints `why` and ends the process at once, without a core dump. Thread-safe.
[[noreturn]] void Exit(ExitStatus status, std::string_view why);

}  // namespace pando::base

#endif  // PANDO_BASE_EXIT_H_
