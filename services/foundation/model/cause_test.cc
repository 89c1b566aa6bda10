#include "model/cause.h"

#include <string>

#include "base/hash.h"
#include "gtest/gtest.h"
#include "model/reply.h"

namespace pando::model {
namespace {

constexpr int kLastCause = static_cast<int>(Cause::kTooManySessions);

TEST(Cause, StoredErrorIsCompletedToTheOriginal) {
  for (int cause = 1; cause <= kLastCause; ++cause) {
    const Error plain = ErrorOf(static_cast<Cause>(cause), "/a");
    const Error named = ErrorOf(static_cast<Cause>(cause), "/a", "a$\n" + std::string(100, 'x'));
    const Error& error = named.detail == plain.detail ? plain : named;
    Error stored{.reason = error.reason, .path = error.path, .detail = StoredDetail(error)};
    CompleteStoredError(&stored);
    EXPECT_EQ(stored, error) << error.detail;
  }
}

TEST(Cause, ErrorWithoutACauseIsStoredAsItIs) {
  const Error error{.reason = Reason::kInvalidAcl, .detail = "an ACL has at least"};
  Error stored{.reason = error.reason, .detail = StoredDetail(error)};
  CompleteStoredError(&stored);
  EXPECT_EQ(stored, error);
}

// Servers whose stored texts differ would get different digests from one log.
TEST(Cause, StoredTextsNeverChange) {
  uint64_t hash = 0;
  for (int cause = 1; cause <= kLastCause; ++cause) {
    hash = base::Hash64(StoredDetail(ErrorOf(static_cast<Cause>(cause), {}, "7")), hash);
  }
  EXPECT_EQ(hash, 16825949195418608237u);
}

}  // namespace
}  // namespace pando::model
