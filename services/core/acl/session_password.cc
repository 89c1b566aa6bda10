#include "acl/session_password.h"

#include "model/limits.h"

namespace pando::acl {

// new java.util.Random(session ^ secret).nextBytes(), whose algorithm Java specifies.
std::string SessionPassword(uint64_t session) {
  constexpr uint64_t kSecret = 0xb3415c00;
  constexpr uint64_t kMultiplier = 0x5deece66d;
  constexpr uint64_t kIncrement = 0xb;
  constexpr uint64_t kSeedMask = (uint64_t{1} << 48) - 1;
  uint64_t seed = (session ^ kSecret ^ kMultiplier) & kSeedMask;
  std::string password;
  while (password.size() < model::kTokenBytes) {
    seed = (seed * kMultiplier + kIncrement) & kSeedMask;
    for (int shift = 16; shift < 48; shift += 8) password += static_cast<char>(seed >> shift);
  }
  return password;
}

}  // namespace pando::acl
