#include "migration/testing/files.h"

#include <snappy.h>
#define ZLIB_CONST
#include <zlib.h>

#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "codec/snapshot.h"
#include "migration/input.h"
#include "migration/recovery.h"

namespace pando::migration::testing {
namespace {

void Seal(std::string* bytes) { *bytes += Long(Adler32(*bytes)) + Buffer("/"); }

std::vector<File> ListOf(const char* prefix, const std::map<Zxid, std::string>& contents,
                         size_t piece_bytes) {
  std::vector<File> files;
  files.reserve(contents.size());
  for (const auto& [zxid, bytes] : contents) {
    files.push_back({.path = absl::StrCat(prefix, absl::Hex(zxid)),
                     .zxid = zxid,
                     .bytes = bytes.size(),
                     .open = [view = static_cast<std::string_view>(bytes), piece_bytes] {
                       return BytesSource(view, piece_bytes);
                     }});
  }
  return files;
}

}  // namespace

Source BytesSource(std::string_view bytes, size_t piece_bytes) {
  CHECK(piece_bytes > 0);
  return [bytes, piece_bytes]() mutable -> absl::StatusOr<std::string_view> {
    const std::string_view piece = bytes.substr(0, piece_bytes);
    bytes.remove_prefix(piece.size());
    return piece;
  };
}

std::string Int(int64_t number) { return Long(number).substr(4); }

std::string Long(int64_t number) {
  std::string bytes;
  for (int shift = 56; shift >= 0; shift -= 8) bytes += static_cast<char>(number >> shift);
  return bytes;
}

std::string Buffer(std::optional<std::string_view> bytes) {
  return bytes ? Int(std::ssize(*bytes)) + std::string(*bytes) : Int(-1);
}

std::string AclBytes(const model::Acl& acl) {
  std::string bytes = Int(std::ssize(acl));
  for (const model::AclEntry& entry : acl) {
    bytes += Int(entry.permissions) + Buffer(entry.identity.scheme) + Buffer(entry.identity.id);
  }
  return bytes;
}

int64_t TimeOf(Zxid zxid) { return 1'700'000'000'000 + zxid % 1'000'000; }

Txn Create(std::string_view path, int32_t parent_creates, const model::NodeBytes& data,
           const model::Acl& acl) {
  return {TransactionType::kCreate,
          Buffer(path) + Buffer(data) + AclBytes(acl) + '\0' + Int(parent_creates)};
}

Txn CreateEphemeral(std::string_view path, int32_t parent_creates, uint64_t session) {
  return {TransactionType::kCreate2,
          Buffer(path) + Buffer("") + AclBytes(model::OpenAcl()) + '\1' + Int(parent_creates),
          session};
}

Txn Delete(std::string_view path) { return {TransactionType::kDelete, Buffer(path)}; }

Txn SetData(std::string_view path, const model::NodeBytes& data, int32_t version) {
  return {TransactionType::kSetData, Buffer(path) + Buffer(data) + Int(version)};
}

Txn SetAcl(std::string_view path, const model::Acl& acl, int32_t version) {
  return {TransactionType::kSetAcl, Buffer(path) + AclBytes(acl) + Int(version)};
}

Txn Multi(const std::vector<Txn>& operations) {
  std::string body = Int(std::ssize(operations));
  for (const Txn& txn : operations) body += Int(static_cast<int32_t>(txn.type)) + Buffer(txn.body);
  return {TransactionType::kMulti, body};
}

Txn OpenSession(uint64_t session, int32_t timeout_ms) {
  return {TransactionType::kCreateSession, Int(timeout_ms), session};
}

Txn CloseSession(uint64_t session, const std::optional<std::vector<std::string>>& paths) {
  std::string body;
  if (paths) {
    body = Int(std::ssize(*paths));
    for (const std::string& path : *paths) body += Buffer(path);
  }
  return {TransactionType::kCloseSession, body, session};
}

Txn WithDigest(Txn txn, uint64_t digest) {
  txn.body += Int(2) + Long(static_cast<int64_t>(digest));
  return txn;
}

std::string LogBytes(Zxid first, const std::vector<Txn>& txns) {
  std::string bytes = "ZKLG" + Int(2) + Long(0);
  for (const Txn& txn : txns) {
    const std::string record = Long(static_cast<int64_t>(txn.session)) + Int(0) + Long(first) +
                               Long(TimeOf(first)) + Int(static_cast<int32_t>(txn.type)) + txn.body;
    bytes += Long(Adler32(record)) + Buffer(record) + 'B';
    ++first;
  }
  return bytes;
}

std::string SnapshotBytes(const SnapshotContents& contents) {
  std::string bytes = "ZKSN" + Int(2) + Long(-1) + Int(std::ssize(contents.sessions));
  for (const auto& [id, timeout_ms] : contents.sessions) {
    bytes += Long(static_cast<int64_t>(id)) + Int(timeout_ms);
  }
  bytes += Int(std::ssize(contents.acls) - 1);
  for (size_t id = 1; id < contents.acls.size(); ++id) {
    bytes += Long(static_cast<int64_t>(id)) + AclBytes(contents.acls[id]);
  }
  for (const auto& [path, node] : contents.nodes) {
    bytes += Buffer(path == "/" ? "" : path) + Buffer(node.data) +
             Long(node.acl == kOpenAclIndex ? -1 : int64_t{node.acl}) + Long(node.czxid) +
             Long(node.mzxid) + Long(node.ctime_ms) + Long(node.mtime_ms) + Int(node.version) +
             Int(node.creates) + Int(node.acl_version) + Long(static_cast<int64_t>(node.owner)) +
             Long(node.pzxid);
  }
  bytes += Buffer("/");
  Seal(&bytes);
  if (contents.digest) {
    bytes +=
        Long(contents.digest->first) + Int(2) + Long(static_cast<int64_t>(contents.digest->second));
    Seal(&bytes);
  }
  if (contents.last_zxid) {
    bytes += Long(1);
    Seal(&bytes);
  }
  return bytes;
}

std::string Gzip(std::string_view bytes) {
  z_stream stream = {};
  CHECK(deflateInit2(&stream, 1, Z_DEFLATED, MAX_WBITS + 16, 8, Z_DEFAULT_STRATEGY) == Z_OK);
  std::string packed(deflateBound(&stream, bytes.size()), '\0');
  stream.next_in = reinterpret_cast<const Bytef*>(bytes.data());
  stream.avail_in = static_cast<uInt>(bytes.size());
  stream.next_out = reinterpret_cast<Bytef*>(packed.data());
  stream.avail_out = static_cast<uInt>(packed.size());
  CHECK(deflate(&stream, Z_FINISH) == Z_STREAM_END);
  packed.resize(stream.total_out);
  deflateEnd(&stream);
  return packed;
}

std::string Snappy(std::string_view bytes) {
  std::string packed = std::string("\x82SNAPPY") + '\0' + Int(1) + Int(1);
  for (std::string block; !bytes.empty();) {
    const std::string_view part = bytes.substr(0, 100);
    snappy::Compress(part.data(), part.size(), &block);
    packed += Buffer(block);
    bytes.remove_prefix(part.size());
  }
  return packed;
}

DataDir Files::List() const {
  return {.snapshot_folder = "data",
          .log_folder = "logs",
          .snapshots = ListOf("snapshot.", snapshots, piece_bytes),
          .logs = ListOf("log.", logs, piece_bytes)};
}

codec::NodeRecord Converted::NodeAt(std::string_view path) const {
  codec::NodeRecord node;
  CHECK(codec::DecodeNode(records.at(codec::NodeKey(path)), &node));
  return node;
}

model::Acl Converted::AclAt(std::string_view path) const {
  const codec::AclId id = NodeAt(path).acl;
  model::Acl acl = model::OpenAcl();
  if (id != 0) CHECK(codec::DecodeAcl(records.at(codec::AclKey(id)), &acl));
  return acl;
}

absl::StatusOr<Converted> Convert(const DataDir& dir, SessionPolicy policy) {
  absl::StatusOr<Recovered> state = Recover(dir);
  if (!state.ok()) return state.status();
  const std::vector<std::string> warnings = state->warnings;
  Converted converted{.machine = std::make_unique<machine::Machine>()};
  codec::SnapshotDecoder decoder([&](std::string_view key, std::string_view value) {
    converted.records.emplace(key, value);
    return converted.machine->Load(key, value);
  });
  // Whatever is written must load.
  const absl::StatusOr<BackupSummary> summary =
      WriteBackup(*std::move(state), policy, [&](std::string_view bytes) {
        CHECK(decoder.Feed(bytes).ok());
        return absl::OkStatus();
      });
  if (!summary.ok()) {
    CHECK(decoder.bytes() == 0);
    return summary.status();
  }
  CHECK(decoder.Finish().ok());
  const model::StateMark& mark = decoder.header()->mark;
  CHECK(converted.machine->FinishLoad(mark.revision, mark.digest).ok());
  converted.summary = *summary;
  converted.summary.warnings.insert(converted.summary.warnings.begin(), warnings.begin(),
                                    warnings.end());
  return converted;
}

}  // namespace pando::migration::testing
