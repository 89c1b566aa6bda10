#include "codec/command.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "base/hash.h"
#include "base/wire.h"
#include "codec/parts.h"

namespace pando::codec {
namespace {

using base::Reader;
using base::Writer;
using Subject = model::Compare::Subject;
using Relation = model::Compare::Relation;

// The first byte of a command. DecodeCommand refuses others, such as those of later formats.
constexpr uint8_t kFormat = 1;
// An OpenSession that is followed by the protocol, the name and the root of its client.
constexpr uint8_t kFormatWithClient = 2;
// Most commands fit this and are encoded without a reallocation.
constexpr size_t kUsualBytes = 256;

// Flags of a Create.
constexpr uint8_t kSequential = 1;
constexpr uint8_t kSequentialInt32 = 2;
constexpr uint8_t kHasCreatesMin = 4;

// Flags of a Check.
constexpr uint8_t kHasExpectedVersion = 1;
constexpr uint8_t kHasExpectedStat = 2;

// The last field of a Delete with if_possible: the number after those of all recursive ones.
constexpr uint64_t kDeleteIfPossible = (uint64_t{1} << 32) + 1;

// --- Operations -------------------------------------------------------------------------------

void Write(Writer* w, const model::Create& create) {
  w->Bytes(create.path);
  codec::Write(w, create.data);
  WriteEnum(w, create.kind);
  const uint8_t sequential = create.sequence_is_int32 ? kSequentialInt32 : kSequential;
  const uint8_t has_creates_min = create.creates_min == 0 ? 0 : kHasCreatesMin;
  w->Byte(static_cast<uint8_t>((create.sequential ? sequential : 0) | has_creates_min));
  if (create.creates_min != 0) w->Signed(create.creates_min);
  w->Signed(create.ttl_ms);
  codec::Write(w, create.acl);
  w->Bool(create.create_parents);
  w->Bool(create.if_not_exists);
}
void Read(Reader* r, model::Create* create) {
  create->path = ReadString(r);
  codec::Read(r, &create->data);
  create->kind = ReadEnum(r, model::NodeKind::kPersistent, model::NodeKind::kTtl);
  const uint8_t flags = r->Byte();
  const uint8_t sequential = flags & (kSequential | kSequentialInt32);
  if (sequential == (kSequential | kSequentialInt32) || flags > (kHasCreatesMin | sequential)) {
    r->Fail();
  }
  if ((flags & kHasCreatesMin) != 0) {
    create->creates_min = r->Signed();
    if (create->creates_min == 0) r->Fail();  // one form for each command
  }
  create->sequential = sequential != 0;
  create->sequence_is_int32 = sequential == kSequentialInt32;
  create->ttl_ms = r->Signed();
  codec::Read(r, &create->acl);
  create->create_parents = r->Bool();
  create->if_not_exists = r->Bool();
}

[[gnu::flatten]] void Write(Writer* w, const model::Set& set) {
  w->Bytes(set.path);
  codec::Write(w, set.data);
  codec::Write(w, set.expected_version);
}
[[gnu::flatten]] void Read(Reader* r, model::Set* set) {
  Overwrite(&set->path, r->Bytes());
  codec::Read(r, &set->data);
  codec::Read(r, &set->expected_version);
}

void Write(Writer* w, const model::Delete& del) {
  w->Bytes(del.path);
  codec::Write(w, del.expected_version);
  if (del.if_possible) return w->Varint(kDeleteIfPossible);
  w->Varint(del.recursive ? uint64_t{1} + del.nodes_max : 0);
}
void Read(Reader* r, model::Delete* del) {
  del->path = ReadString(r);
  codec::Read(r, &del->expected_version);
  const uint64_t recursive = r->Varint();
  if (recursive > kDeleteIfPossible) r->Fail();
  del->if_possible = recursive == kDeleteIfPossible;
  del->recursive = recursive > 0 && !del->if_possible;
  del->nodes_max = del->recursive ? static_cast<uint32_t>(recursive - 1) : 0;
}

void Write(Writer* w, const model::SetAcl& set) {
  w->Bytes(set.path);
  codec::Write(w, set.acl);
  codec::Write(w, set.expected_acl_version);
  w->Bool(set.recursive);
}
void Read(Reader* r, model::SetAcl* set) {
  set->path = ReadString(r);
  codec::Read(r, &set->acl);
  codec::Read(r, &set->expected_acl_version);
  set->recursive = r->Bool();
}

void Write(Writer* w, const model::Check& check) {
  w->Bytes(check.path);
  w->Byte(static_cast<uint8_t>((check.expected_version ? kHasExpectedVersion : 0) |
                               (check.expected_stat.empty() ? 0 : kHasExpectedStat)));
  if (check.expected_version) w->Signed(*check.expected_version);
  for (const int64_t field : check.expected_stat) w->Signed(field);
}
void Read(Reader* r, model::Check* check) {
  check->path = ReadString(r);
  const uint8_t flags = r->Byte();
  if (flags > (kHasExpectedVersion | kHasExpectedStat)) r->Fail();
  if ((flags & kHasExpectedVersion) != 0) check->expected_version = r->Signed();
  if ((flags & kHasExpectedStat) != 0) check->expected_stat.resize(model::Check::kStatFields);
  for (int64_t& field : check->expected_stat) field = r->Signed();
}

void Write(Writer* w, const model::CheckAbsent& check) {
  w->Bytes(check.path);
  codec::Write(w, check.expected_version);
}
void Read(Reader* r, model::CheckAbsent* check) {
  check->path = ReadString(r);
  codec::Read(r, &check->expected_version);
}

void Write(Writer* w, const model::Get& get) {
  w->Bytes(get.path);
  w->Bool(get.without_data);
}
void Read(Reader* r, model::Get* get) {
  get->path = ReadString(r);
  get->without_data = r->Bool();
}

void Write(Writer* w, const model::ImportStat& stat) {
  w->Bytes(stat.path);
  w->Signed(stat.version);
  w->Signed(stat.acl_version);
  w->Signed(stat.next_sequence);
  codec::Write(w, stat.ctime_ms);
  codec::Write(w, stat.mtime_ms);
}
void Read(Reader* r, model::ImportStat* stat) {
  stat->path = ReadString(r);
  stat->version = r->Signed();
  stat->acl_version = r->Signed();
  stat->next_sequence = r->Signed();
  codec::Read(r, &stat->ctime_ms);
  codec::Read(r, &stat->mtime_ms);
}

void Write(Writer* w, const model::Compare& compare) {
  w->Bytes(compare.path);
  WriteEnum(w, compare.subject);
  WriteEnum(w, compare.relation);
  w->Signed(compare.number);
  codec::Write(w, compare.bytes);
}
void Read(Reader* r, model::Compare* compare) {
  compare->path = ReadString(r);
  compare->subject = ReadEnum(r, Subject::kExists, Subject::kOwner);
  compare->relation = ReadEnum(r, Relation::kEqual, Relation::kGreater);
  compare->number = r->Signed();
  codec::Read(r, &compare->bytes);
}

// --- Sessions and internal commands -----------------------------------------------------------

void Write(Writer*, const model::Noop&) {}
void Read(Reader*, model::Noop*) {}

void Write(Writer* w, const model::Refuse& refuse) { WriteEnum(w, refuse.reason); }
void Read(Reader* r, model::Refuse* refuse) {
  refuse->reason = ReadEnum(r, model::Reason::kNoNode, model::Reason::kConfigInProgress);
}

void Write(Writer* w, const model::Bootstrap& bootstrap) { codec::Write(w, bootstrap.cluster); }
void Read(Reader* r, model::Bootstrap* bootstrap) { codec::Read(r, &bootstrap->cluster); }

void Write(Writer* w, const model::SetMachineVersion& set) { w->Varint(set.version); }
void Read(Reader* r, model::SetMachineVersion* set) {
  const uint64_t version = r->Varint();
  if (version > ~uint32_t{0}) r->Fail();
  set->version = static_cast<uint32_t>(version);
}

void Write(Writer* w, const model::SetClockOffset& set) { w->Signed(set.offset_ms); }
void Read(Reader* r, model::SetClockOffset* set) { set->offset_ms = r->Signed(); }

void Write(Writer* w, const model::OpenSession& open) {
  w->Signed(open.timeout_ms);
  w->Bytes(open.token_hash);
}
void Read(Reader* r, model::OpenSession* open) {
  open->timeout_ms = r->Signed();
  open->token_hash = ReadString(r);
}

// Returns the body if the command needs kFormatWithClient, else null.
const model::OpenSession* OpenWithClient(const model::Command& command) {
  const auto* open = std::get_if<model::OpenSession>(&command.body);
  if (open == nullptr) return nullptr;
  const bool has_client =
      open->protocol != model::Protocol::kUnknown || !open->name.empty() || !open->root.empty();
  return has_client ? open : nullptr;
}

void Write(Writer* w, const model::AttachSession& attach) { codec::Write(w, attach.session); }
void Read(Reader* r, model::AttachSession* attach) { codec::Read(r, &attach->session); }
void Write(Writer* w, const model::ReattachSession& reattach) {
  codec::Write(w, reattach.session);
  w->Signed(reattach.timeout_ms);
}
void Read(Reader* r, model::ReattachSession* reattach) {
  codec::Read(r, &reattach->session);
  reattach->timeout_ms = r->Signed();
}
void Write(Writer* w, const model::CloseSession& close) { codec::Write(w, close.session); }
void Read(Reader* r, model::CloseSession* close) { codec::Read(r, &close->session); }

void Write(Writer* w, const model::ExpireSessions& expire) {
  w->Varint(expire.sessions.size());
  for (const model::SessionId session : expire.sessions) codec::Write(w, session);
}
void Read(Reader* r, model::ExpireSessions* expire) {
  expire->sessions.resize(r->Count());
  for (model::SessionId& session : expire->sessions) codec::Read(r, &session);
}

void Write(Writer* w, const model::Reap::Node& node) {
  w->Bytes(node.path);
  codec::Write(w, node.create_revision);
  w->Signed(node.mtime.ms);
}
void Read(Reader* r, model::Reap::Node* node) {
  node->path = ReadString(r);
  codec::Read(r, &node->create_revision);
  node->mtime.ms = r->Signed();
}

void Write(Writer*, const model::IdentifySession&) {}
void Read(Reader*, model::IdentifySession*) {}

void Write(Writer* w, const model::FinalizeMove& finalize) { w->Bool(finalize.enforce_quotas); }
void Read(Reader* r, model::FinalizeMove* finalize) { finalize->enforce_quotas = r->Bool(); }

void Write(Writer* w, const model::SetLeaseGrace& set) { w->Varint(set.grace_ms); }
void Read(Reader* r, model::SetLeaseGrace* set) {
  const uint64_t grace_ms = r->Varint();
  if (grace_ms > ~uint32_t{0}) r->Fail();
  set->grace_ms = static_cast<uint32_t>(grace_ms);
}

// --- Namespaces -------------------------------------------------------------------------------

void Write(Writer* w, const model::JoinNamespace& join) { codec::Write(w, join.space); }
void Read(Reader* r, model::JoinNamespace* join) { codec::Read(r, &join->space); }

void Write(Writer* w, const model::CreateNamespace& create) {
  w->Bytes(create.top);
  codec::Write(w, create.limits);
}
void Read(Reader* r, model::CreateNamespace* create) {
  create->top = ReadString(r);
  codec::Read(r, &create->limits);
}

void Write(Writer* w, const model::SetNamespaceLimits& set) {
  w->Bytes(set.top);
  codec::Write(w, set.limits);
}
void Read(Reader* r, model::SetNamespaceLimits* set) {
  set->top = ReadString(r);
  codec::Read(r, &set->limits);
}

void Write(Writer* w, const model::RemoveNamespace& remove) {
  w->Bytes(remove.top);
  w->Bool(remove.keep_nodes);
}
void Read(Reader* r, model::RemoveNamespace* remove) {
  remove->top = ReadString(r);
  remove->keep_nodes = r->Bool();
}

void Write(Writer* w, const model::SetNamespaceRole& set) {
  w->Bytes(set.top);
  codec::Write(w, set.member);
  w->Bool(set.by_administrator);
}
void Read(Reader* r, model::SetNamespaceRole* set) {
  set->top = ReadString(r);
  codec::Read(r, &set->member);
  set->by_administrator = r->Bool();
}

// --- Variants and lists -----------------------------------------------------------------------

// Declared here because the templates below use them.
void Write(Writer* w, const model::Operation& operation);
void Read(Reader* r, model::Operation* operation);
void Write(Writer* w, const model::Transaction& transaction);
void Read(Reader* r, model::Transaction* transaction);
void Write(Writer* w, const model::Reap& reap);
void Read(Reader* r, model::Reap* reap);

template <size_t I = 0, class... Ts>
void ReadAlternative(Reader* r, size_t index, std::variant<Ts...>* out) {
  if constexpr (I < sizeof...(Ts)) {
    if (index != I) return ReadAlternative<I + 1>(r, index, out);
    // A Set is overwritten in full, so it can keep the memory of the one before.
    if (out->index() != I || !std::holds_alternative<model::Set>(*out)) out->template emplace<I>();
    Read(r, &std::get<I>(*out));
  } else {
    r->Fail();
  }
}

template <class... Ts>
void WriteVariant(Writer* w, const std::variant<Ts...>& variant) {
  w->Byte(static_cast<uint8_t>(variant.index()));
  std::visit([w](const auto& alternative) { Write(w, alternative); }, variant);
}
template <class... Ts>
void ReadVariant(Reader* r, std::variant<Ts...>* variant) {
  const size_t index = r->Byte();
  if (r->ok()) ReadAlternative(r, index, variant);
}

void Write(Writer* w, const model::Operation& operation) { WriteVariant(w, operation); }
void Read(Reader* r, model::Operation* operation) { ReadVariant(r, operation); }

template <class T>
void WriteAll(Writer* w, const std::vector<T>& items) {
  w->Varint(items.size());
  for (const T& item : items) Write(w, item);
}
template <class T>
void ReadAll(Reader* r, size_t bytes_each, std::vector<T>* items) {
  items->clear();
  const size_t count = r->Count(bytes_each);
  // Only few are reserved: an item of a few bytes in the encoding takes hundreds in memory.
  items->reserve(std::min<size_t>(count, 16));
  for (size_t i = 0; i < count && r->ok(); ++i) Read(r, &items->emplace_back());
}

void Write(Writer* w, const model::Transaction& transaction) {
  WriteAll(w, transaction.compares);
  WriteAll(w, transaction.then_operations);
  WriteAll(w, transaction.else_operations);
}
void Read(Reader* r, model::Transaction* transaction) {
  ReadAll(r, 5, &transaction->compares);
  ReadAll(r, 3, &transaction->then_operations);
  ReadAll(r, 3, &transaction->else_operations);
}

void Write(Writer* w, const model::Reap& reap) { WriteAll(w, reap.nodes); }
void Read(Reader* r, model::Reap* reap) { ReadAll(r, 3, &reap->nodes); }

// Returns the fields before the body. Every write has them, so they are written without checks of
// the string's capacity.
[[gnu::flatten]] std::string EncodeHead(uint8_t format, const model::Command& command) {
  size_t bytes_max = 1 + 9 * base::kVarintBytesMax + sizeof command.request_hash;
  for (const model::Identity& identity : command.identities) {
    bytes_max += 2 * base::kVarintBytesMax + identity.scheme.size() + identity.id.size();
  }
  std::string bytes(std::max(bytes_max, kUsualBytes), '\0');
  char* at = bytes.data();
  const auto put = [&at](auto... numbers) { ((at = base::PutVarint(at, numbers)), ...); };
  const auto put_text = [&](const std::string& text) {
    put(text.size());
    at += text.copy(at, text.size());
  };
  put(format, command.source.storage.value(), command.source.start.value(), command.number.value(),
      base::ZigZag(command.stamp.ms), command.identities.size());
  for (const model::Identity& identity : command.identities) {
    put_text(identity.scheme);
    put_text(identity.id);
  }
  put(command.session.value(), command.attachment.value(), command.request.value(),
      command.first_outstanding.value());
  std::memcpy(at, &command.request_hash, sizeof command.request_hash);  // as by Fixed64
  bytes.resize(static_cast<size_t>(at - bytes.data()) + sizeof command.request_hash);
  return bytes;
}

[[gnu::flatten]] void DecodeHead(Reader* r, model::Command* command) {
  codec::Read(r, &command->source.storage);
  codec::Read(r, &command->source.start);
  codec::Read(r, &command->number);
  command->stamp.ms = r->Signed();
  model::Identities::List& identities = *command->identities.Overwrite();
  identities.resize(r->Count(2));
  for (model::Identity& identity : identities) codec::Read(r, &identity);
  codec::Read(r, &command->session);
  codec::Read(r, &command->attachment);
  codec::Read(r, &command->request);
  codec::Read(r, &command->first_outstanding);
  command->request_hash = r->Fixed64();
}

}  // namespace

std::string EncodeCommand(const model::Command& command) {
  const model::OpenSession* open = OpenWithClient(command);
  std::string bytes = EncodeHead(open == nullptr ? kFormat : kFormatWithClient, command);
  Writer w(&bytes);
  WriteVariant(&w, command.body);
  if (open != nullptr) {
    WriteEnum(&w, open->protocol);
    w.Bytes(open->name);
    w.Bytes(open->root);
  }
  return bytes;
}

bool DecodeCommand(std::string_view bytes, model::Command* command) {
  Reader r(bytes);
  const uint8_t format = r.Byte();
  if (format != kFormat && format != kFormatWithClient) return false;
  DecodeHead(&r, command);
  ReadVariant(&r, &command->body);
  if (format == kFormat) return r.done();
  if (auto* open = std::get_if<model::OpenSession>(&command->body)) {
    open->protocol = ReadEnum(&r, model::Protocol::kUnknown, model::Protocol::kZooKeeper);
    open->name = ReadString(&r);
    open->root = ReadString(&r);
  }
  return r.done() && OpenWithClient(*command) != nullptr;  // one form for each command
}

uint64_t HashBody(const model::CommandBody& body) {
  std::string bytes;
  bytes.reserve(kUsualBytes);
  Writer w(&bytes);
  WriteVariant(&w, body);
  return base::Hash64(bytes);
}

}  // namespace pando::codec
