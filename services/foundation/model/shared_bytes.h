// SharedBytes: a node's data that is either a copy, or left where it is in memory of shared
// ownership.
#ifndef PANDO_MODEL_SHARED_BYTES_H_
#define PANDO_MODEL_SHARED_BYTES_H_

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include "model/node.h"

namespace pando::model {

class SharedBytes {
 public:
  // Null data.
  SharedBytes() = default;
  explicit SharedBytes(NodeBytes copy) {
    if (copy) bytes_ = *std::move(copy);
  }
  // REQUIRES: `bytes` stay as they are for as long as `owner` lives.
  SharedBytes(std::string_view bytes, std::shared_ptr<const void> owner)
      : bytes_(Borrowed{bytes, std::move(owner)}) {}

  // None for null data.
  std::optional<std::string_view> view() const {
    if (const auto* copy = std::get_if<std::string>(&bytes_)) return *copy;
    if (const auto* borrowed = std::get_if<Borrowed>(&bytes_)) return borrowed->bytes;
    return std::nullopt;
  }

 private:
  struct Borrowed {
    std::string_view bytes;
    std::shared_ptr<const void> owner;
  };
  std::variant<std::monostate, std::string, Borrowed> bytes_;
};

}  // namespace pando::model

#endif  // PANDO_MODEL_SHARED_BYTES_H_
