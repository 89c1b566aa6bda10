#include "codec/command.h"

#include <algorithm>
#include <cstring>
#include <type_traits>
#include <utility>

#include "base/fields.h"
#include "base/hash.h"
#include "base/wire.h"
#include "codec/parts.h"
#include "model/limits.h"

namespace pando::codec {
namespace {

using base::Reader;
using base::Writer;

// The first byte of a command. DecodeCommand refuses others, such as those of later formats.
constexpr uint8_t kFormat = 1;
// An OpenSession that is followed by the protocol, the name and the root of its client.
constexpr uint8_t kFormatWithClient = 2;
// A Transaction that sets a node, or else creates it with the same large data. The data is encoded
// only once: the Create is written with null data.
constexpr uint8_t kFormatWithSharedData = 3;
// A CreateNamespace that is followed by members_own_top_node and the members.
constexpr uint8_t kFormatWithMembers = 4;
// A command of the first format that is followed by its released_claim.
constexpr uint8_t kFormatWithClaim = 5;
// Most commands fit this and are encoded without a reallocation.
constexpr size_t kUsualBytes = 256;
// Data of this size is written with room for the fields after it, which seldom need more than
// kBytesAfterData. Otherwise the next field would make the string copy all of the data again.
constexpr size_t kLargeDataBytes = 16 * model::kKiB;
constexpr size_t kBytesAfterData = model::kKiB;

// --- The fields of each struct, listed once for writing and reading ----------------------------

using base::Of;

// The head is the part of a command between its format and its body.
auto HeadFields(auto& v, Of<model::Command> auto& m) {
  return v(m.source.storage, m.source.start, m.number, m.stamp, m.identities, m.session,
           m.attachment, m.request, m.first_outstanding, m.request_hash);
}

void Fields(auto& v, Of<model::Create> auto& m) {
  v(m.path, m.data, m.kind);
  PackedFields(v, m);
  v(m.ttl_ms, m.acl, m.create_parents, m.if_not_exists);
}
[[gnu::flatten]] void Fields(auto& v, Of<model::Set> auto& m) {
  v(m.path, m.data, m.expected_version);
}
void Fields(auto& v, Of<model::Delete> auto& m) {
  v(m.path, m.expected_version);
  PackedFields(v, m);
}
void Fields(auto& v, Of<model::SetAcl> auto& m) {
  v(m.path, m.acl, m.expected_acl_version, m.recursive);
}
void Fields(auto& v, Of<model::Check> auto& m) {
  v(m.path);
  PackedFields(v, m);
}
void Fields(auto& v, Of<model::CheckAbsent> auto& m) { v(m.path, m.expected_version); }
void Fields(auto& v, Of<model::Get> auto& m) { v(m.path, m.without_data); }
void Fields(auto& v, Of<model::ImportStat> auto& m) {
  v(m.path, m.version, m.acl_version, m.next_sequence, m.ctime_ms, m.mtime_ms);
}
void Fields(auto& v, Of<model::Compare> auto& m) {
  v(m.path, m.subject, m.relation, m.number, m.bytes);
}
void Fields(auto& v, Of<model::Transaction> auto& m) {
  v(m.compares, m.then_operations, m.else_operations);
}

void Fields(auto& v, Of<model::OpenSession> auto& m) { v(m.timeout_ms, m.token_hash); }
// These fields follow the body in kFormatWithClient.
void ClientFields(auto& v, Of<model::OpenSession> auto& m) { v(m.protocol, m.name, m.root); }
void Fields(auto& v, Of<model::AttachSession> auto& m) { v(m.session); }
void Fields(auto& v, Of<model::ReattachSession> auto& m) { v(m.session, m.timeout_ms); }
void Fields(auto& v, Of<model::CloseSession> auto& m) { v(m.session); }
void Fields(auto& v, Of<model::ExpireSessions> auto& m) { v(m.sessions); }
void Fields(auto&, Of<model::IdentifySession> auto&) {}
void Fields(auto& v, Of<model::JoinNamespace> auto& m) { v(m.space); }

void Fields(auto& v, Of<model::CreateNamespace> auto& m) { v(m.top, m.limits); }
// These fields follow the body in kFormatWithMembers.
void MemberFields(auto& v, Of<model::CreateNamespace> auto& m) {
  v(m.members_own_top_node, m.members);
}
void Fields(auto& v, Of<model::SetNamespaceLimits> auto& m) { v(m.top, m.limits); }
void Fields(auto& v, Of<model::RemoveNamespace> auto& m) { v(m.top, m.keep_nodes); }
void Fields(auto& v, Of<model::SetNamespaceRole> auto& m) {
  v(m.top, m.member, m.by_administrator);
}

void Fields(auto& v, Of<model::FinalizeMove> auto& m) { v(m.enforce_quotas); }
void Fields(auto& v, Of<model::Bootstrap> auto& m) { v(m.cluster); }
void Fields(auto& v, Of<model::Reap::Node> auto& m) { v(m.path, m.create_revision, m.mtime); }
void Fields(auto& v, Of<model::Reap> auto& m) { v(m.nodes); }
void Fields(auto& v, Of<model::SetMachineVersion> auto& m) { v(m.version); }
void Fields(auto& v, Of<model::SetClockOffset> auto& m) { v(m.offset_ms); }
void Fields(auto& v, Of<model::SetLeaseGrace> auto& m) { v(m.grace_ms); }
void Fields(auto& v, Of<model::Refuse> auto& m) { v(m.reason); }
void Fields(auto&, Of<model::Noop> auto&) {}

// These return the lowest and the highest value that an enumeration may have in a command.
constexpr auto RangeOf(model::NodeKind) {
  return std::pair(model::NodeKind::kPersistent, model::NodeKind::kTtl);
}
constexpr auto RangeOf(model::Compare::Subject) {
  return std::pair(model::Compare::Subject::kExists, model::Compare::Subject::kOwner);
}
constexpr auto RangeOf(model::Compare::Relation) {
  return std::pair(model::Compare::Relation::kEqual, model::Compare::Relation::kGreater);
}
constexpr auto RangeOf(model::Protocol) {
  return std::pair(model::Protocol::kUnknown, model::Protocol::kZooKeeper);
}
constexpr auto RangeOf(model::Reason) {
  return std::pair(model::Reason::kNoNode, model::Reason::kConfigInProgress);
}

// --- The encoding of each type of field --------------------------------------------------------

// A type whose encoding commands share with other formats (codec/parts.h).
template <class T>
concept CommonPart = requires(Reader* reader, T* part) { codec::Read(reader, part); };

class CommandEncoder {
 public:
  // Appends to `*out`, which must outlive the encoder.
  explicit CommandEncoder(std::string* out) : out_(out), w_(out) {}

  Writer& writer() { return w_; }
  void operator()(const auto&... fields) { (One(fields), ...); }

 private:
  void One(bool value) { w_.Bool(value); }
  void One(uint32_t value) { w_.Varint(value); }
  void One(int64_t value) { w_.Signed(value); }
  void One(base::WallTime time) { w_.Signed(time.ms); }
  void One(const std::string& text) { w_.Bytes(text); }
  void One(const model::NodeBytes& data) {
    if (data && data->size() >= kLargeDataBytes) {
      out_->reserve(out_->size() + data->size() + kBytesAfterData);
    }
    codec::Write(&w_, data);
  }
  template <class... Ts>
  void One(const std::variant<Ts...>& variant) {
    w_.Byte(static_cast<uint8_t>(variant.index()));
    std::visit([this](const auto& alternative) { this->One(alternative); }, variant);
  }
  template <class T>
  void One(const T& value) {
    if constexpr (CommonPart<T>) {
      codec::Write(&w_, value);
    } else if constexpr (std::is_enum_v<T>) {
      WriteEnum(&w_, value);
    } else if constexpr (requires { value.size(); }) {
      w_.Varint(value.size());
      for (const auto& item : value) One(item);
    } else {
      Fields(*this, value);
    }
  }

  std::string* out_;
  Writer w_;
};

class CommandDecoder {
 public:
  // Reads from `bytes`, which must outlive the decoder.
  explicit CommandDecoder(std::string_view bytes) : r_(bytes) {}

  Reader& reader() { return r_; }
  void operator()(auto&... fields) { (One(fields), ...); }

 private:
  void One(bool& value) { value = r_.Bool(); }
  void One(uint32_t& value) {
    const uint64_t wide = r_.Varint();
    if (wide > ~uint32_t{0}) r_.Fail();
    value = static_cast<uint32_t>(wide);
  }
  void One(int64_t& value) { value = r_.Signed(); }
  void One(base::WallTime& time) { time.ms = r_.Signed(); }
  void One(std::string& text) { Overwrite(&text, r_.Bytes()); }
  // Only the head has a hash and identities. EncodeHead writes them.
  void One(uint64_t& hash) { hash = r_.Fixed64(); }
  void One(model::Identities& identities) {
    model::Identities::List& list = *identities.Overwrite();
    list.resize(r_.Count(2));
    for (model::Identity& identity : list) One(identity);
  }
  template <class... Ts>
  void One(std::variant<Ts...>& variant) {
    const size_t index = r_.Byte();
    if (r_.ok()) Alternative<0>(index, variant);
  }
  template <class T>
  void One(T& value) {
    if constexpr (CommonPart<T>) {
      codec::Read(&r_, &value);
    } else if constexpr (std::is_enum_v<T>) {
      constexpr auto kRange = RangeOf(T());
      value = ReadEnum(&r_, kRange.first, kRange.second);
    } else if constexpr (requires { value.size(); }) {
      const size_t count = r_.Count();
      // Only few are reserved: an item of a few bytes in the encoding takes hundreds in memory.
      const size_t few = std::min<size_t>(count, 16);
      // As many operations stay, so that Alternative can use their memory again.
      constexpr bool kKeepsItems = std::is_same_v<T, std::vector<model::Operation>>;
      value.resize(kKeepsItems ? std::min(few, value.size()) : 0);
      value.reserve(few);
      for (size_t i = 0; i < count && r_.ok(); ++i) {
        One(i < value.size() ? value[i] : value.emplace_back());
      }
    } else {
      Fields(*this, value);
    }
  }

  template <size_t I, class... Ts>
  void Alternative(size_t index, std::variant<Ts...>& out) {
    if constexpr (I < sizeof...(Ts)) {
      if (index != I) return Alternative<I + 1>(index, out);
      // These two are overwritten in full, so they can keep the memory of the one before.
      using T = std::variant_alternative_t<I, std::variant<Ts...>>;
      constexpr bool kIsReused =
          std::is_same_v<T, model::Set> || std::is_same_v<T, model::Transaction>;
      if (out.index() != I || !kIsReused) out.template emplace<I>();
      One(std::get<I>(out));
    } else {
      r_.Fail();
    }
  }

  Reader r_;
};

// --- Packed fields -----------------------------------------------------------------------------
// Several fields share one byte or number where later versions have added to an operation without
// changing the bytes of the older ones. Each such group has a function for each direction.

// Flags of a Create.
constexpr uint8_t kSequential = 1;
constexpr uint8_t kSequentialInt32 = 2;
constexpr uint8_t kHasCreatesMin = 4;

void PackedFields(CommandEncoder& v, const model::Create& create) {
  const uint8_t sequential = create.sequence_is_int32 ? kSequentialInt32 : kSequential;
  const uint8_t has_creates_min = create.creates_min == 0 ? 0 : kHasCreatesMin;
  v.writer().Byte(static_cast<uint8_t>((create.sequential ? sequential : 0) | has_creates_min));
  if (create.creates_min != 0) v(create.creates_min);
}
void PackedFields(CommandDecoder& v, model::Create& create) {
  const uint8_t flags = v.reader().Byte();
  const uint8_t sequential = flags & (kSequential | kSequentialInt32);
  if (sequential == (kSequential | kSequentialInt32) || flags > (kHasCreatesMin | sequential)) {
    v.reader().Fail();
  }
  if ((flags & kHasCreatesMin) != 0) {
    v(create.creates_min);
    if (create.creates_min == 0) v.reader().Fail();  // one form for each command
  }
  create.sequential = sequential != 0;
  create.sequence_is_int32 = sequential == kSequentialInt32;
}

// The last field of a Delete with if_possible: the number after those of all recursive ones.
constexpr uint64_t kDeleteIfPossible = (uint64_t{1} << 32) + 1;

void PackedFields(CommandEncoder& v, const model::Delete& del) {
  if (del.if_possible) return v.writer().Varint(kDeleteIfPossible);
  v.writer().Varint(del.recursive ? uint64_t{1} + del.nodes_max : 0);
}
void PackedFields(CommandDecoder& v, model::Delete& del) {
  const uint64_t recursive = v.reader().Varint();
  if (recursive > kDeleteIfPossible) v.reader().Fail();
  del.if_possible = recursive == kDeleteIfPossible;
  del.recursive = recursive > 0 && !del.if_possible;
  del.nodes_max = del.recursive ? static_cast<uint32_t>(recursive - 1) : 0;
}

// Flags of a Check.
constexpr uint8_t kHasExpectedVersion = 1;
constexpr uint8_t kHasExpectedStat = 2;

void PackedFields(CommandEncoder& v, const model::Check& check) {
  v.writer().Byte(static_cast<uint8_t>((check.expected_version ? kHasExpectedVersion : 0) |
                                       (check.expected_stat.empty() ? 0 : kHasExpectedStat)));
  if (check.expected_version) v(*check.expected_version);
  for (const int64_t field : check.expected_stat) v(field);
}
void PackedFields(CommandDecoder& v, model::Check& check) {
  const uint8_t flags = v.reader().Byte();
  if (flags > (kHasExpectedVersion | kHasExpectedStat)) v.reader().Fail();
  if ((flags & kHasExpectedVersion) != 0) v(check.expected_version.emplace());
  if ((flags & kHasExpectedStat) != 0) check.expected_stat.resize(model::Check::kStatFields);
  for (int64_t& field : check.expected_stat) v(field);
}

// --- The head ----------------------------------------------------------------------------------
// Every write has a head, so it is written without checks of the string's capacity.

// These return the most bytes that PutInHead writes for a field.
size_t BytesMaxInHead(const auto&) { return base::kVarintBytesMax; }
size_t BytesMaxInHead(const model::Identities& identities) {
  size_t bytes = base::kVarintBytesMax;
  for (const model::Identity& identity : identities) {
    bytes += 2 * base::kVarintBytesMax + identity.scheme.size() + identity.id.size();
  }
  return bytes;
}

// These write a field at `at`, and return its end.
template <class Tag>
char* PutInHead(char* at, base::Strong<Tag> id) {
  return base::PutVarint(at, id.value());
}
char* PutInHead(char* at, base::WallTime time) {
  return base::PutVarint(at, base::ZigZag(time.ms));
}
char* PutInHead(char* at, uint64_t hash) {
  std::memcpy(at, &hash, sizeof hash);  // as by Fixed64
  return at + sizeof hash;
}
char* PutInHead(char* at, const model::Identities& identities) {
  const auto put_text = [&at](const std::string& text) {
    at = base::PutVarint(at, text.size());
    at += text.copy(at, text.size());
  };
  at = base::PutVarint(at, identities.size());
  for (const model::Identity& identity : identities) {
    put_text(identity.scheme);
    put_text(identity.id);
  }
  return at;
}

// Returns the format and the head.
[[gnu::flatten]] std::string EncodeHead(uint8_t format, const model::Command& command) {
  const auto encode = [format](const auto&... fields) {
    std::string bytes(std::max(1 + (BytesMaxInHead(fields) + ...), kUsualBytes), '\0');
    char* at = base::PutVarint(bytes.data(), format);
    ((at = PutInHead(at, fields)), ...);
    bytes.resize(static_cast<size_t>(at - bytes.data()));
    return bytes;
  };
  return HeadFields(encode, command);
}

[[gnu::flatten]] void DecodeHead(CommandDecoder& decoder, model::Command* command) {
  HeadFields(decoder, *command);
}

// Returns the body if the command needs kFormatWithClient, else null.
const model::OpenSession* OpenWithClient(const model::Command& command) {
  const auto* open = std::get_if<model::OpenSession>(&command.body);
  if (open == nullptr) return nullptr;
  const bool has_client =
      open->protocol != model::Protocol::kUnknown || !open->name.empty() || !open->root.empty();
  return has_client ? open : nullptr;
}

// Returns the Set of a transaction that consists of a Set with large data, or else a Create. For
// any other body it returns null.
const model::Set* LargeSetOrElseCreate(const model::CommandBody& body) {
  const auto* transaction = std::get_if<model::Transaction>(&body);
  if (transaction == nullptr || transaction->then_operations.size() != 1 ||
      transaction->else_operations.size() != 1 ||
      !std::holds_alternative<model::Create>(transaction->else_operations[0])) {
    return nullptr;
  }
  const auto* set = std::get_if<model::Set>(transaction->then_operations.data());
  return set != nullptr && model::DataBytes(set->data) > kLargeDataBytes ? set : nullptr;
}

// REQUIRES: LargeSetOrElseCreate(body) is not null.
auto& DataOfElseCreate(Of<model::CommandBody> auto& body) {
  return std::get<model::Create>(std::get<model::Transaction>(body).else_operations[0]).data;
}

std::string EncodeWithSharedData(const model::Command& command) {
  const auto& transaction = std::get<model::Transaction>(command.body);
  std::vector<model::Operation> otherwise = transaction.else_operations;
  std::get<model::Create>(otherwise[0]).data.reset();
  std::string bytes = EncodeHead(kFormatWithSharedData, command);
  CommandEncoder encoder(&bytes);
  encoder.writer().Byte(static_cast<uint8_t>(command.body.index()));
  encoder(transaction.compares, transaction.then_operations, otherwise);
  return bytes;
}

// Gives the Create the data of the Set. Returns false if the body does not fit that format.
bool ShareData(model::CommandBody* body) {
  const model::Set* set = LargeSetOrElseCreate(*body);
  if (set == nullptr || DataOfElseCreate(*body)) return false;
  DataOfElseCreate(*body) = set->data;
  return true;
}

}  // namespace

std::string EncodeCommand(const model::Command& command) {
  if (const model::Set* set = LargeSetOrElseCreate(command.body);
      set != nullptr && set->data == DataOfElseCreate(command.body)) {
    return EncodeWithSharedData(command);
  }
  const model::OpenSession* open = OpenWithClient(command);
  uint8_t format = open == nullptr ? kFormat : kFormatWithClient;
  const auto* create = std::get_if<model::CreateNamespace>(&command.body);
  if (create != nullptr && create->concerns_members()) format = kFormatWithMembers;
  if (format == kFormat && command.released_claim != 0) format = kFormatWithClaim;
  std::string bytes = EncodeHead(format, command);
  CommandEncoder encoder(&bytes);
  encoder(command.body);
  if (open != nullptr) ClientFields(encoder, *open);
  if (format == kFormatWithMembers) MemberFields(encoder, *create);
  if (format == kFormatWithClaim) encoder.writer().Varint(command.released_claim);
  return bytes;
}

bool DecodeCommand(std::string_view bytes, model::Command* command) {
  CommandDecoder decoder(bytes);
  Reader& r = decoder.reader();
  const uint8_t format = r.Byte();
  if (format < kFormat || format > kFormatWithClaim) return false;
  DecodeHead(decoder, command);
  decoder(command->body);
  command->released_claim = format == kFormatWithClaim ? r.Varint() : 0;
  if (format == kFormat) return r.done();
  if (format == kFormatWithClaim) return r.done() && command->released_claim != 0;
  if (format == kFormatWithSharedData) return r.done() && ShareData(&command->body);
  if (format == kFormatWithMembers) {
    auto* create = std::get_if<model::CreateNamespace>(&command->body);
    if (create != nullptr) MemberFields(decoder, *create);
    return r.done() && create != nullptr && create->concerns_members();
  }
  if (auto* open = std::get_if<model::OpenSession>(&command->body)) ClientFields(decoder, *open);
  return r.done() && OpenWithClient(*command) != nullptr;  // one form for each command
}

uint64_t HashBody(const model::CommandBody& body) {
  std::string bytes;
  bytes.reserve(kUsualBytes);
  CommandEncoder encoder(&bytes);
  encoder(body);
  return base::Hash64(bytes);
}

}  // namespace pando::codec
