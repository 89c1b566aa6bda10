#include "codec/reply.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/check.h"
#include "base/wire.h"
#include "codec/parts.h"
#include "codec/stored_detail.h"
#include "model/limits.h"
#include "model/usage.h"

namespace pando::codec {
namespace {

using base::Reader;
using base::Writer;

enum class Tag : uint8_t {
  kNone = 0,
  kOperation = 1,
  kTransaction = 2,
  kSession = 3,
  kTransactionWithData = 4,
};

void Write(Writer* w, const model::Error& error) {
  WriteEnum(w, error.reason);
  if (error.ok()) return;
  w->Bytes(error.path);
  w->Bytes(EncodeDetail(error));
  codec::Write(w, error.expected);
  codec::Write(w, error.actual);
  codec::Write(w, error.oldest);
  w->Bool(error.maybe_applied);
}
void Read(Reader* r, model::Error* error) {
  *error = model::Error();
  error->reason = ReadEnum(r, model::Reason::kOk, model::Reason::kConfigInProgress);
  if (error->ok()) return;
  std::string path = ReadString(r);
  *error = DecodeDetail(error->reason, std::move(path), ReadString(r));
  codec::Read(r, &error->expected);
  codec::Read(r, &error->actual);
  codec::Read(r, &error->oldest);
  error->maybe_applied = r->Bool();
}

// Each operation is stored with an error, which is OK unless a transaction has failed because of
// it.
void Write(Writer* w, const model::OperationResult& result, const model::Error& error) {
  Write(w, error);
  w->Bytes(result.path);
  codec::Write(w, result.stat);
  w->Signed(result.touched);
  w->Bool(result.existed);
}
void Read(Reader* r, model::OperationResult* result, const model::Error& error) {
  model::Error stored;
  Read(r, &stored);
  if (stored != error) r->Fail();
  result->path = ReadString(r);
  codec::Read(r, &result->stat);
  result->touched = r->Signed();
  result->existed = r->Bool();
}

void Write(Writer* w, const model::TransactionResult& result, const model::Error& error) {
  w->Bool(result.compared_true);
  w->Varint(result.failed_operation ? *result.failed_operation + uint64_t{1} : 0);
  bool data_omitted = result.data_omitted;
  for (const model::OperationResult& operation : result.results) {
    data_omitted = data_omitted || operation.data;
  }
  w->Bool(data_omitted);
  w->Varint(result.results.size());
  for (size_t i = 0; i < result.results.size(); ++i) {
    Write(w, result.results[i], result.failed_operation == i ? error : model::Error());
  }
}
void Read(Reader* r, model::TransactionResult* result, const model::Error& error) {
  result->compared_true = r->Bool();
  const uint64_t failed = r->Varint();
  if (failed > ~uint32_t{0}) r->Fail();
  if (failed > 0) result->failed_operation = static_cast<uint32_t>(failed - 1);
  result->data_omitted = r->Bool();
  const size_t count = r->Count(15);
  for (size_t i = 0; i < count && r->ok(); ++i) {
    Read(r, &result->results.emplace_back(),
         result->failed_operation == i ? error : model::Error());
  }
}

// The data of each result follows a byte that is 0 if the data is null.
std::string EncodeReadData(const model::TransactionResult& result) {
  std::string bytes;
  Writer w(&bytes);
  for (const model::OperationResult& operation : result.results) {
    w.Bool(bool{operation.data});
    if (operation.data) w.Bytes(*operation.data);
  }
  return bytes;
}
bool DecodeReadData(std::string_view bytes, model::TransactionResult* result) {
  Reader r(bytes);
  for (model::OperationResult& operation : result->results) {
    if (r.Bool()) operation.data = r.Bytes();
  }
  return r.done() && std::exchange(result->data_omitted, false) &&
         std::ranges::any_of(result->results, [](const auto& one) { return bool{one.data}; });
}

void Write(Writer* w, const model::SessionResult& result) {
  codec::Write(w, result.session);
  codec::Write(w, result.attachment);
  w->Signed(result.timeout_ms);
  w->Signed(result.time_left_ms);
}
void Read(Reader* r, model::SessionResult* result) {
  codec::Read(r, &result->session);
  codec::Read(r, &result->attachment);
  result->timeout_ms = r->Signed();
  result->time_left_ms = r->Signed();
}

}  // namespace

std::string EncodeReply(const model::Reply& reply) {
  std::string bytes;
  Writer w(&bytes);
  codec::Write(&w, reply.revision);
  Write(&w, reply.error);
  if (const auto* operation = std::get_if<model::OperationResult>(&reply.result)) {
    WriteEnum(&w, Tag::kOperation);
    Write(&w, *operation, model::Error());
  } else if (const auto* transaction = std::get_if<model::TransactionResult>(&reply.result)) {
    WriteEnum(&w, Tag::kTransaction);
    Write(&w, *transaction, reply.error);
  } else if (const auto* session = std::get_if<model::SessionResult>(&reply.result)) {
    WriteEnum(&w, Tag::kSession);
    Write(&w, *session);
  } else {
    CHECK(std::holds_alternative<std::monostate>(reply.result));
    WriteEnum(&w, Tag::kNone);
  }
  return bytes;
}

std::string EncodeReplyWithData(const model::Reply& reply) {
  const auto* transaction = std::get_if<model::TransactionResult>(&reply.result);
  if (transaction == nullptr || !reply.ok()) return EncodeReply(reply);
  bool has_data = false;
  size_t data_bytes = 0;
  for (const model::OperationResult& operation : transaction->results) {
    has_data = has_data || operation.data;
    data_bytes += model::DataBytes(operation.data.view());
  }
  if (!has_data || data_bytes > model::kKeptDataBytesMax) return EncodeReply(reply);
  std::string bytes;
  Writer w(&bytes);
  codec::Write(&w, reply.revision);
  Write(&w, reply.error);
  WriteEnum(&w, Tag::kTransactionWithData);
  w.Bytes(EncodeReadData(*transaction));
  Write(&w, *transaction, reply.error);
  return bytes;
}

std::optional<KeptData> KeptDataOf(std::string_view bytes) {
  Reader r(bytes);
  KeptData data;
  codec::Read(&r, &data.revision);
  if (r.Byte() != std::to_underlying(model::Reason::kOk) ||
      r.Byte() != std::to_underlying(Tag::kTransactionWithData)) {
    return std::nullopt;
  }
  data.bytes = r.Bytes().size();
  return r.ok() ? std::optional(data) : std::nullopt;
}

bool DecodeReply(std::string_view bytes, model::Reply* reply) {
  Reader r(bytes);
  codec::Read(&r, &reply->revision);
  Read(&r, &reply->error);
  switch (ReadEnum(&r, Tag::kNone, Tag::kTransactionWithData)) {
    case Tag::kNone:
      reply->result = std::monostate();
      break;
    case Tag::kOperation:
      Read(&r, &reply->result.emplace<model::OperationResult>(), model::Error());
      break;
    case Tag::kTransaction:
      Read(&r, &reply->result.emplace<model::TransactionResult>(), reply->error);
      break;
    case Tag::kSession:
      Read(&r, &reply->result.emplace<model::SessionResult>());
      break;
    case Tag::kTransactionWithData: {
      const std::string_view data = r.Bytes();
      auto* const transaction = &reply->result.emplace<model::TransactionResult>();
      Read(&r, transaction, reply->error);
      if (!reply->ok() || !DecodeReadData(data, transaction)) return false;
      break;
    }
  }
  return r.done();
}

}  // namespace pando::codec
