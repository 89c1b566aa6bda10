// The opcodes and the fields of each request, and the fields of the handshake, listed once for
// writing and reading. Private to this module.
//
// Fields(v, record) passes the fields to `v`, an Encoder or a Decoder (jute/field_codec.h), in the
// order of their bytes. The C++ type of a field decides how it is encoded. `v.type()` is the opcode
// of the request, or of the current part if `v.in_multi()`.
#ifndef PANDO_JUTE_FIELDS_H_
#define PANDO_JUTE_FIELDS_H_

#include <array>
#include <concepts>
#include <cstdint>
#include <type_traits>
#include <variant>

#include "base/fields.h"
#include "jute/records.h"

namespace pando::jute {

using base::Of;

// Marks a string or an ACL for which null makes the request malformed, if `applies`. In any other
// field, null is read as empty.
//
// In reads, create, delete and all parts of a multi, ZooKeeper fails to process a null path before
// it validates paths. Elsewhere it rejects a null path like any other invalid path.
template <class T>
struct NonNullField {
  T& value;
  bool applies = true;
};
template <class T>
NonNullField<T> NonNull(T& value, bool applies = true) {
  return {value, applies};
}

// --- The handshake ----------------------------------------------------------------------------

void Fields(auto& v, Of<ConnectRequest> auto& m) {
  v(m.protocol_version, m.last_zxid_seen, m.timeout_ms, m.session_id, m.password);
  v.Trailing(m.read_only);
}
void Fields(auto& v, Of<ConnectResponse> auto& m) {
  int32_t protocol_version = 0;
  v(protocol_version, m.timeout_ms, m.session_id, m.password);
  v.Trailing(m.read_only);
}

// --- Requests ---------------------------------------------------------------------------------

// The largest valid `flags` of a create without a TTL.
inline constexpr int32_t kCreateFlagsMax = 4;

void Fields(auto& v, Of<RequestHeader> auto& m) { v(m.xid, m.type); }

void Fields(auto& v, Of<Create> auto& m) {
  const bool has_ttl = v.type() == Opcode::kCreateTtl;
  // ZooKeeper examines the ACL and the flags of these creates while it parses the multi.
  const bool is_strict = v.in_multi() && !has_ttl;
  v(NonNull(m.path), m.data, NonNull(m.acl, is_strict), m.flags);
  if (is_strict) v.RejectUnless(m.flags >= 0 && m.flags <= kCreateFlagsMax);
  if (has_ttl) v(m.ttl_ms);
}
void Fields(auto& v, Of<Delete> auto& m) { v(NonNull(m.path), m.version); }
void Fields(auto& v, Of<SetData> auto& m) { v(NonNull(m.path, v.in_multi()), m.data, m.version); }
void Fields(auto& v, Of<Check> auto& m) {
  v(NonNull(m.path, v.in_multi()), m.version);
  if (v.type() == Opcode::kCheckStat) v(m.stat);
}
void Fields(auto& v, Of<Read> auto& m) {
  v(NonNull(m.path), m.watch);
  if (v.type() == Opcode::kFilteredList) v(m.filter);
  if (v.type() == Opcode::kDetailedList) v(m.filter, m.with_stat, m.with_data);
}
void Fields(auto& v, Of<GetAcl> auto& m) { v(NonNull(m.path)); }
void Fields(auto& v, Of<SetAcl> auto& m) { v(m.path, m.acl, m.version); }
void Fields(auto& v, Of<Sync> auto& m) { v(m.path); }
void Fields(auto& v, Of<CheckNotExists> auto& m) { v(m.path, m.version); }
void Fields(auto& v, Of<RemoveRecursive> auto& m) { v(NonNull(m.path), m.nodes_max); }
void Fields(auto& /*v*/, Of<Ping> auto& /*m*/) {}
void Fields(auto& /*v*/, Of<CloseSession> auto& /*m*/) {}
void Fields(auto& v, Of<Multi> auto& m) { v.Parts(m.parts); }
void Fields(auto& v, Of<MultiRead> auto& m) { v.Parts(m.parts); }
void Fields(auto& v, Of<Reconfig> auto& m) { v(m.joining, m.leaving, m.new_members, m.config_id); }
void Fields(auto& v, Of<CheckWatches> auto& m) { v(m.path, m.type); }
void Fields(auto& v, Of<RemoveWatches> auto& m) { v(m.path, m.type); }
void Fields(auto& v, Of<Auth> auto& m) { v(m.type, m.scheme, m.credential); }
void Fields(auto& v, Of<SetWatches> auto& m) {
  v(m.relative_zxid, m.data, m.exist, m.child);
  if (v.type() == Opcode::kSetWatches2) v(m.persistent, m.persistent_recursive);
}
void Fields(auto& v, Of<Sasl> auto& m) { v(m.token); }
void Fields(auto& v, Of<GetEphemerals> auto& m) { v(m.prefix); }
void Fields(auto& v, Of<GetAllChildrenNumber> auto& m) { v(NonNull(m.path)); }
void Fields(auto& v, Of<AddWatch> auto& m) { v(m.path, m.mode); }
void Fields(auto& /*v*/, Of<WhoAmI> auto& /*m*/) {}

// --- Opcodes ----------------------------------------------------------------------------------

template <class T>
using For = std::type_identity<T>;

// Opcodes returns the opcodes that have the given record. Clients may send no others.
constexpr auto Opcodes(For<Create>) {
  return std::array{Opcode::kCreate, Opcode::kCreate2, Opcode::kCreateContainer, Opcode::kCreateTtl,
                    Opcode::kCreateIfNotExists};
}
constexpr auto Opcodes(For<Delete>) { return std::array{Opcode::kDelete, Opcode::kTryRemove}; }
constexpr auto Opcodes(For<SetData>) { return std::array{Opcode::kSetData}; }
constexpr auto Opcodes(For<Check>) { return std::array{Opcode::kCheck, Opcode::kCheckStat}; }
constexpr auto Opcodes(For<Read>) {
  return std::array{Opcode::kExists,       Opcode::kGetData,      Opcode::kGetChildren,
                    Opcode::kGetChildren2, Opcode::kFilteredList, Opcode::kDetailedList};
}
constexpr auto Opcodes(For<GetAcl>) { return std::array{Opcode::kGetAcl}; }
constexpr auto Opcodes(For<SetAcl>) { return std::array{Opcode::kSetAcl}; }
constexpr auto Opcodes(For<Sync>) { return std::array{Opcode::kSync}; }
constexpr auto Opcodes(For<CheckNotExists>) { return std::array{Opcode::kCheckNotExists}; }
constexpr auto Opcodes(For<RemoveRecursive>) { return std::array{Opcode::kRemoveRecursive}; }
constexpr auto Opcodes(For<Ping>) { return std::array{Opcode::kPing}; }
constexpr auto Opcodes(For<CloseSession>) { return std::array{Opcode::kCloseSession}; }
constexpr auto Opcodes(For<Multi>) { return std::array{Opcode::kMulti}; }
constexpr auto Opcodes(For<MultiRead>) { return std::array{Opcode::kMultiRead}; }
constexpr auto Opcodes(For<Reconfig>) { return std::array{Opcode::kReconfig}; }
constexpr auto Opcodes(For<CheckWatches>) { return std::array{Opcode::kCheckWatches}; }
constexpr auto Opcodes(For<RemoveWatches>) { return std::array{Opcode::kRemoveWatches}; }
constexpr auto Opcodes(For<Auth>) { return std::array{Opcode::kAuth}; }
constexpr auto Opcodes(For<SetWatches>) {
  return std::array{Opcode::kSetWatches, Opcode::kSetWatches2};
}
constexpr auto Opcodes(For<Sasl>) { return std::array{Opcode::kSasl}; }
constexpr auto Opcodes(For<GetEphemerals>) { return std::array{Opcode::kGetEphemerals}; }
constexpr auto Opcodes(For<GetAllChildrenNumber>) {
  return std::array{Opcode::kGetAllChildrenNumber};
}
constexpr auto Opcodes(For<AddWatch>) { return std::array{Opcode::kAddWatch}; }
constexpr auto Opcodes(For<WhoAmI>) { return std::array{Opcode::kWhoAmI}; }

// A record that has several opcodes, and says in its field `type` which one is meant.
template <class T>
concept StoresOpcode = std::same_as<decltype(T::type), Opcode>;

// OpcodeOf returns the opcode with which a record is sent.
template <class T>
Opcode OpcodeOf(const T& record) {
  if constexpr (StoresOpcode<T>) {
    return record.type;
  } else {
    static_assert(Opcodes(For<T>()).size() == 1, "this record needs an overload of OpcodeOf");
    return Opcodes(For<T>()).front();
  }
}
inline Opcode OpcodeOf(const Check& record) { return record.type(); }
inline Opcode OpcodeOf(const SetWatches& record) {
  const bool has_persistent = !record.persistent.empty() || !record.persistent_recursive.empty();
  return has_persistent ? Opcode::kSetWatches2 : Opcode::kSetWatches;
}
template <class... Ts>
Opcode OpcodeOf(const std::variant<Ts...>& any) {
  return std::visit([](const auto& record) { return OpcodeOf(record); }, any);
}

}  // namespace pando::jute

#endif  // PANDO_JUTE_FIELDS_H_
