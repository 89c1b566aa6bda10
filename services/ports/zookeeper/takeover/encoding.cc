#include "takeover/encoding.h"

#include "absl/strings/str_cat.h"
#include "base/hash.h"
#include "base/wire.h"
#include "codec/membership.h"

namespace pando::takeover {
namespace {

constexpr std::string_view kFenceHeader =
    "pando fence 1\nThis file keeps ZooKeeper from starting beside Pando. To go back, see `pando "
    "snapshot to-zookeeper`.\n";

void WritePosition(base::Writer* writer, const Position& position) {
  writer->Varint(position.epoch);
  writer->Varint(position.zxid);
}

Position ReadPosition(base::Reader* reader) { return {reader->Varint(), reader->Varint()}; }

model::Membership ReadMembers(base::Reader* reader) {
  model::Membership members;
  if (!codec::DecodeMembership(reader->Bytes(), &members)) reader->Fail();
  return members;
}

void WriteRecord(base::Writer* writer, const Record& record) {
  writer->Byte(static_cast<uint8_t>(record.phase));
  for (const Ballot& ballot : {record.promised, record.accepted}) {
    writer->Varint(ballot.round);
    writer->Varint(ballot.proposer.value());
  }
  writer->Varint(record.plan.source.value());
  WritePosition(writer, record.plan.position);
  writer->Bytes(codec::EncodeMembership(record.plan.members));
}

Record ReadRecord(base::Reader* reader) {
  Record record{.phase = static_cast<Phase>(reader->Byte())};
  if (record.phase > Phase::kDone) reader->Fail();
  for (Ballot* ballot : {&record.promised, &record.accepted}) {
    *ballot = {reader->Varint(), model::ServerId(reader->Varint())};
  }
  record.plan = {model::ServerId(reader->Varint()), ReadPosition(reader), ReadMembers(reader)};
  return record;
}

base::Reader ReaderAfter(std::string_view prefix, std::string_view bytes) {
  base::Reader reader(bytes);
  if (reader.Raw(prefix.size()) != prefix) reader.Fail();
  return reader;
}

template <class T>
std::optional<T> IfComplete(const base::Reader& reader, const T& value) {
  return reader.done() ? std::optional(value) : std::nullopt;
}

}  // namespace

uint64_t BackupKey(model::ServerId source, const Position& position) {
  return base::Hash64(absl::StrCat(source.value(), " ", position.epoch, " ", position.zxid)) | 1;
}

std::string EncodeRequest(const Request& request) {
  std::string bytes(kMagic);
  base::Writer writer(&bytes);
  writer.Fixed32(static_cast<uint32_t>(request.caller.value()));
  writer.Fixed64(request.backup_key);
  return bytes;
}

std::optional<Request> DecodeRequest(std::string_view bytes) {
  base::Reader reader = ReaderAfter(kMagic, bytes);
  return IfComplete(reader, Request{model::ServerId(reader.Fixed32()), reader.Fixed64()});
}

std::string EncodeResponseHeader(uint64_t length) {
  std::string bytes(kMagic);
  base::Writer(&bytes).Fixed64(length);
  return bytes;
}

std::optional<uint64_t> DecodeResponseHeader(std::string_view bytes) {
  base::Reader reader = ReaderAfter(kMagic, bytes);
  return IfComplete(reader, reader.Fixed64());
}

std::string EncodeReport(const Report& report) {
  std::string bytes;
  base::Writer writer(&bytes);
  writer.Varint(report.id.value());
  writer.Bytes(codec::EncodeMembership(report.configured));
  writer.Bool(report.position.has_value());
  if (report.position) WritePosition(&writer, *report.position);
  WriteRecord(&writer, report.record);
  return bytes;
}

std::optional<Report> DecodeReport(std::string_view bytes) {
  base::Reader reader(bytes);
  Report report{.id = model::ServerId(reader.Varint()), .configured = ReadMembers(&reader)};
  if (reader.Bool()) report.position = ReadPosition(&reader);
  report.record = ReadRecord(&reader);
  return IfComplete(reader, report);
}

std::string EncodeFence(const Record& record) {
  std::string bytes(kFenceHeader);
  base::Writer writer(&bytes);
  WriteRecord(&writer, record);
  writer.Fixed64(base::Hash64(bytes));
  return bytes;
}

std::optional<Record> DecodeFence(std::string_view bytes) {
  base::Reader reader = ReaderAfter(kFenceHeader, bytes);
  const Record record = ReadRecord(&reader);
  if (reader.Fixed64() != base::Hash64(bytes.substr(0, bytes.size() - sizeof(uint64_t)))) {
    reader.Fail();
  }
  return IfComplete(reader, record);
}

}  // namespace pando::takeover
