#include "api/pipeline_outline.h"

#include <google/protobuf/io/coded_stream.h>

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "model/limits.h"

namespace pando::api {
namespace {

// A header has only a few numbers.
constexpr size_t kOutlineHeaderBytesMax = model::kKiB;

// One field of an encoded message. Its wire type decides whether it has a value or bytes. The bytes
// are those from `begin` to `end` of the whole message.
struct EncodedField {
  uint32_t number = 0;
  uint64_t value = 0;
  size_t begin = 0;
  size_t end = 0;
};

// Returns as many of the bytes from `begin` to `end` as are known in one piece.
std::string_view KnownBytes(const MessageEnds& message, size_t begin, size_t end) {
  if (begin < message.head.size()) return message.head.substr(begin, end - begin);
  const size_t tail_begin = message.size - message.tail.size();
  return begin < tail_begin ? std::string_view()
                            : message.tail.substr(begin - tail_begin, end - begin);
}

// Visits the fields from `begin` to `end`. Returns false if `visit` does, if they are malformed or
// unknown, or if one has a fixed size, as no field of a PipelineRequest or a PipelineOperation has.
bool ForEachField(const MessageEnds& message, size_t begin, size_t end,
                  absl::FunctionRef<bool(const EncodedField&)> visit) {
  constexpr uint32_t kVarintType = 0;
  constexpr uint32_t kLengthDelimitedType = 2;
  while (begin < end) {
    const std::string_view known = KnownBytes(message, begin, end);
    google::protobuf::io::CodedInputStream input(reinterpret_cast<const uint8_t*>(known.data()),
                                                 static_cast<int>(known.size()));
    const uint32_t tag = input.ReadTag();
    EncodedField field{.number = tag >> 3};
    if (field.number == 0 || !input.ReadVarint64(&field.value)) return false;
    field.begin = field.end = begin + static_cast<size_t>(input.CurrentPosition());
    if ((tag & 7) == kLengthDelimitedType) {
      if (field.value > end - field.begin) return false;
      field.end += field.value;
    } else if ((tag & 7) != kVarintType) {
      return false;
    }
    if (!visit(field)) return false;
    begin = field.end;
  }
  return true;
}

bool ParseRequestId(const MessageEnds& message, const EncodedField& operation,
                    v1::PipelineOperation* outline) {
  return ForEachField(message, operation.begin, operation.end, [&](const EncodedField& field) {
    if (field.number == v1::PipelineOperation::kRequestIdFieldNumber) {
      outline->set_request_id(static_cast<int64_t>(field.value));
    }
    return true;
  });
}

}  // namespace

bool ParseOutline(const MessageEnds& message, v1::PipelineRequest* outline) {
  const bool parsed = ForEachField(message, 0, message.size, [&](const EncodedField& field) {
    if (field.number == v1::PipelineRequest::kHeaderFieldNumber) {
      const std::string_view bytes = KnownBytes(message, field.begin, field.end);
      return !outline->has_header() && bytes.size() == field.end - field.begin &&
             bytes.size() <= kOutlineHeaderBytesMax &&
             outline->mutable_header()->ParseFromArray(bytes.data(),
                                                       static_cast<int>(bytes.size()));
    }
    if (field.number != v1::PipelineRequest::kOperationsFieldNumber) return true;
    return outline->operations().empty() &&
           ParseRequestId(message, field, outline->add_operations());
  });
  return parsed && !outline->operations().empty();
}

}  // namespace pando::api
