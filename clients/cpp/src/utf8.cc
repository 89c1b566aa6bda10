#include "utf8.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "absl/strings/ascii.h"
#include "errors.h"

namespace pando::client {
namespace {

template <class Message>
bool HasUtf8Only(const Message& message);

template <class Messages>
bool AllHaveUtf8Only(const Messages& messages) {
  return std::all_of(messages.begin(), messages.end(),
                     [](const auto& one) { return HasUtf8Only(one); });
}

// Without reflection, which would cost more than the rest of a call.
template <class Message>
bool HasUtf8Only(const Message& message) {
  bool ok = true;
  if constexpr (requires { message.path(); }) ok = IsUtf8(message.path());
  if constexpr (requires { message.prefix(); }) ok = ok && IsUtf8(message.prefix());
  if constexpr (requires { message.acl(); }) ok = ok && AllHaveUtf8Only(message.acl());
  if constexpr (requires { message.identity(); }) {
    ok = IsUtf8(message.identity().scheme()) && IsUtf8(message.identity().id());
  }
  if constexpr (requires { message.set_acl(); }) {
    ok = HasUtf8Only(message.create()) && HasUtf8Only(message.get()) &&
         HasUtf8Only(message.set()) && HasUtf8Only(message.delete_()) &&
         HasUtf8Only(message.set_acl());
  }
  if constexpr (requires { message.check(); }) {
    ok = ok && HasUtf8Only(message.check()) && HasUtf8Only(message.import_stat());
  }
  return ok;
}

absl::Status Utf8Status(bool ok) {
  return ok ? absl::OkStatus() : Invalid("a path or another string of the request is not UTF-8");
}

}  // namespace

bool IsUtf8(const std::string& text) {
  // By the number of continuation bytes: lower code points have a shorter form.
  constexpr uint32_t kLowest[] = {0, 0x80, 0x800, 0x1'0000};
  for (size_t at = 0; at < text.size();) {
    const auto first = static_cast<unsigned char>(text[at++]);
    if (first < 0x80) continue;
    const size_t more = first >= 0xf0 ? 3 : first >= 0xe0 ? 2 : 1;
    if (first < 0xc0 || first > 0xf4 || text.size() - at < more) return false;
    uint32_t point = first & (0x3fU >> more);
    for (const size_t end = at + more; at < end; ++at) {
      const auto next = static_cast<unsigned char>(text[at]);
      if ((next & 0xc0) != 0x80) return false;
      point = point << 6 | (next & 0x3fU);
    }
    const bool is_surrogate = point >= 0xd800 && point <= 0xdfff;
    if (point < kLowest[more] || point > 0x10'ffff || is_surrogate) return false;
  }
  return true;
}

bool HasControlCharacter(const std::string& text) {
  return std::any_of(text.begin(), text.end(),
                     [](char c) { return absl::ascii_iscntrl(static_cast<unsigned char>(c)); });
}

absl::Status CheckIdentities(const std::vector<std::string>& identities) {
  if (std::none_of(identities.begin(), identities.end(), HasControlCharacter)) {
    return absl::OkStatus();
  }
  return Invalid("an identity has a control character, such as a line end");
}

absl::Status CheckUtf8(const v1::PipelineOperation& operation) {
  const v1::TransactRequest& transaction = operation.transact();
  return Utf8Status(HasUtf8Only(operation) && HasUtf8Only(operation.list()) &&
                    HasUtf8Only(operation.get_acl()) && AllHaveUtf8Only(transaction.compares()) &&
                    AllHaveUtf8Only(transaction.then_operations()) &&
                    AllHaveUtf8Only(transaction.else_operations()));
}

absl::Status CheckUtf8(const v1::AddWatch& watch) {
  return Utf8Status(AllHaveUtf8Only(watch.targets()));
}

}  // namespace pando::client
