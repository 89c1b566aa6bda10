#include "codec/membership.h"

#include <vector>

#include "base/wire.h"
#include "codec/parts.h"

namespace pando::codec {
namespace {

// A member's role and `becomes_voter`, in one byte.
enum class StoredRole : uint8_t { kVoter = 1, kLearner = 2, kBecomesVoter = 3 };

StoredRole StoredRoleOf(const model::Member& member) {
  if (member.role == model::Member::Role::kVoter) return StoredRole::kVoter;
  return member.becomes_voter ? StoredRole::kBecomesVoter : StoredRole::kLearner;
}

// The list is not empty, and reaches to the end of the bytes.
bool ReadRetired(base::Reader* reader, std::vector<model::StorageId>* retired) {
  do {
    Read(reader, &retired->emplace_back());
  } while (reader->ok() && !reader->at_end());
  return reader->done();
}

}  // namespace

std::string EncodeMembership(const model::Membership& membership) {
  std::string bytes;
  base::Writer writer(&bytes);
  writer.Varint(membership.members.size());
  for (const model::Member& member : membership.members) {
    Write(&writer, member.id);
    Write(&writer, member.storage);
    WriteEnum(&writer, StoredRoleOf(member));
    writer.Bytes(member.peer_address);
    writer.Bytes(member.client_address);
    writer.Bytes(member.http_address);
    writer.Bytes(member.zookeeper_address);
    writer.Varint(member.version_min);
    writer.Varint(member.version_max);
  }
  // After all members, so that a membership without listings has its encoding of version 1.
  for (const model::Member& member : membership.members) {
    if (member.listing.empty()) continue;
    Write(&writer, member.id);
    writer.Bytes(member.listing.peer_address);
    writer.Varint(member.listing.election_port);
    writer.Bytes(member.listing.zookeeper_address);
  }
  if (membership.retired.empty()) return bytes;
  Write(&writer, model::ServerId());  // No listing has this id.
  for (const model::StorageId storage : membership.retired) Write(&writer, storage);
  return bytes;
}

bool DecodeMembership(std::string_view bytes, model::Membership* membership) {
  using Role = model::Member::Role;
  base::Reader reader(bytes);
  membership->members.resize(reader.Count(9));
  model::ServerId before;
  for (model::Member& member : membership->members) {
    Read(&reader, &member.id);
    if (member.id <= before) reader.Fail();
    before = member.id;
    Read(&reader, &member.storage);
    const StoredRole role = ReadEnum(&reader, StoredRole::kVoter, StoredRole::kBecomesVoter);
    member.role = role == StoredRole::kVoter ? Role::kVoter : Role::kLearner;
    member.becomes_voter = role == StoredRole::kBecomesVoter;
    member.peer_address = ReadString(&reader);
    member.client_address = ReadString(&reader);
    member.http_address = ReadString(&reader);
    member.zookeeper_address = ReadString(&reader);
    const uint64_t version_min = reader.Varint();
    const uint64_t version_max = reader.Varint();
    if (version_min > version_max || version_max > ~uint32_t{0}) reader.Fail();
    member.version_min = static_cast<uint32_t>(version_min);
    member.version_max = static_cast<uint32_t>(version_max);
    member.listing = {};
  }
  membership->retired.clear();
  for (before = {}; reader.ok() && !reader.at_end();) {
    model::ServerId id;
    Read(&reader, &id);
    if (!id) return ReadRetired(&reader, &membership->retired);
    model::Member* const member = membership->Find(id);
    if (member == nullptr || id <= before) return false;
    before = id;
    member->listing.peer_address = ReadString(&reader);
    const uint64_t election_port = reader.Varint();
    if (election_port == 0 || election_port > 65'535) return false;
    member->listing.election_port = static_cast<uint32_t>(election_port);
    member->listing.zookeeper_address = ReadString(&reader);
  }
  return reader.done();
}

}  // namespace pando::codec
