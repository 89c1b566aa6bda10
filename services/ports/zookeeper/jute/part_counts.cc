#include "jute/part_counts.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <type_traits>
#include <variant>
#include <vector>

#include "jute/fields.h"
#include "jute/reader.h"
#include "model/limits.h"

namespace pando::jute {
namespace {

// PartCounter passes over the fields that jute/fields.h lists, as a Decoder does, but stores none.
class PartCounter {
 public:
  explicit PartCounter(Reader* in) : in_(*in) {}

  const PartCounts& counts() const { return counts_; }

  // Passes over a record of the opcode `type`. Returns false if that opcode has another record.
  template <class T>
  bool Skip(Opcode type, For<T> kind) {
    if (!std::ranges::contains(Opcodes(kind), type)) return false;
    type_ = type;
    T unused;
    Fields(*this, unused);
    return true;
  }
  template <class... Ts>
  bool Skip(Opcode type, For<std::variant<Ts...>> /*kinds*/) {
    return (Skip(type, For<Ts>()) || ...);
  }

  // Fields uses the following functions.
  Opcode type() const { return type_; }
  static bool in_multi() { return false; }  // It only decides which requests are rejected.
  void operator()(auto&&... fields) { (One(fields), ...); }
  void RejectUnless(bool /*is_valid*/) {}
  template <class T>
  void Parts(const std::vector<T>& /*parts*/) {
    size_t& count = std::is_same_v<T, Read> ? counts_.reads : counts_.operations;
    for (PartHeader header = in_.Part(); in_.ok() && !header.done; header = in_.Part()) {
      if (++count > model::kTransactOperationsMax || !Skip(header.type, For<T>())) return;
    }
  }

 private:
  void One(bool /*value*/) { in_.Byte(); }
  void One(uint8_t /*value*/) { in_.Byte(); }
  void One(int32_t /*value*/) { in_.Int(); }
  void One(uint32_t /*value*/) { in_.Int(); }
  void One(int64_t /*value*/) { in_.Long(); }
  void One(const std::string& /*value*/) { in_.SkipBuffer(); }
  void One(const std::optional<std::string>& /*value*/) { in_.SkipBuffer(); }
  void One(const std::vector<std::string>& /*values*/) { counts_.paths += in_.SkipStrings(); }
  void One(const model::Acl& /*acl*/) { counts_.acl_entries += in_.SkipAcl(); }
  void One(const std::optional<model::Stat>& /*stat*/) { in_.Stat(); }
  template <class T>
  void One(NonNullField<T> field) {
    One(field.value);
  }

  Reader& in_;
  Opcode type_ = Opcode::kError;
  PartCounts counts_;
};

}  // namespace

PartCounts CountParts(std::string_view payload) {
  Reader in(payload);
  in.Int();
  const auto type = static_cast<Opcode>(in.Int());
  PartCounter counter(&in);
  // The other requests have no lists.
  counter.Skip(type, For<std::variant<Create, SetAcl, Multi, MultiRead, SetWatches>>());
  return counter.counts();
}

}  // namespace pando::jute
