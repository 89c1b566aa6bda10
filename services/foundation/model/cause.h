// Cause: why the state machine has refused a command, in more detail than its Reason.
//
// The code that refuses a command names the cause in ErrorOf. The text for clients follows from the
// cause, and may be improved at any time, because a kept reply stores another, fixed text for each
// cause (codec/stored_detail.h). The detail of an error without a cause is stored as it is, so it
// must never change.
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
  kNotNamespaceMember,
  kReaderNeedsWriteRole,
  kReaderNeedsAdminRole,
  kWriterNeedsAdminRole,
  kDeleteOfNamespaceTop,
  kNoNamespace,
  kNamespaceExists,
  kNamespaceNotEmpty,
  kLast = kNamespaceNotEmpty,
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

// Returns `pattern` with `subject` in place of its '$', if it has one.
std::string WithSubject(std::string_view pattern, std::string_view subject);

}  // namespace pando::model

#endif  // PANDO_MODEL_CAUSE_H_
