// Cause: why the state machine has refused a command, in more detail than its Reason.
//
// A session keeps the replies to its requests, and they count for the digest. So the text with
// which an error is stored must never change. An error that has a Cause is stored with that fixed
// text, while clients get a text that may be improved at any time.
#ifndef PANDO_MODEL_CAUSE_H_
#define PANDO_MODEL_CAUSE_H_

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

namespace pando::model {

struct Error;

// The numbers exist only in memory.
enum class Cause : uint8_t {
  kNone,
  kAuthWithoutCredentials,
  kInvalidWorldId,
  kInvalidDigestId,
  kInvalidIpId,
  kEmptyX509Id,
  kUnknownScheme,
  kEmptyAcl,
  kTooManyAclEntries,
  kAclTooLarge,
  kIdNotUtf8,
  kDeniedByAcl,
  kOnlyForSuperuser,
  kNegativeVersion,
  kTtlOutOfRange,
  kTtlOfOtherKind,
  kFirstSequenceOutOfRange,
  kFirstSequenceOfEphemeral,
  kSequentialContainer,
  kSequentialIfNotExists,
  kEphemeralParent,
  kTooManyRecursiveNodes,
  kTooManyRewrittenBytes,
  kTooManyReadBytes,
  kTooManyEphemerals,
  kSequenceOverflow,
  kTooManySessions,
};

// The limit or the name that the text of an error mentions. It takes less space than a string,
// because every request creates and moves several errors that are OK.
class ErrorSubject {
 public:
  ErrorSubject() = default;
  explicit ErrorSubject(std::string text)
      : text_(std::make_shared<const std::string>(std::move(text))) {}

  std::string_view text() const { return text_ ? *text_ : std::string_view(); }
  friend bool operator==(const ErrorSubject& a, const ErrorSubject& b) {
    return a.text() == b.text();
  }

 private:
  std::shared_ptr<const std::string> text_;
};

// Returns the error with its reason and its text for clients.
// REQUIRES: `cause` is not kNone.
Error ErrorOf(Cause cause, std::string path = {}, std::string subject = {});

// Returns the text that stands for `error.detail` in a kept reply.
std::string StoredDetail(const Error& error);
// Completes an error that was decoded from a kept reply, so that it equals the original.
void CompleteStoredError(Error* error);

}  // namespace pando::model

#endif  // PANDO_MODEL_CAUSE_H_
