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

// One field of an encoded message. Its wire type decides whether it has a value or bytes.
struct EncodedField {
  uint32_t number = 0;
  uint64_t value = 0;
  std::string_view bytes;
};

// Returns false if `visit` does, if `message` is malformed, or if it has a field of a fixed size,
// which neither a PipelineRequest nor a PipelineOperation has.
bool ForEachField(std::string_view message, absl::FunctionRef<bool(const EncodedField&)> visit) {
  constexpr uint32_t kVarintType = 0;
  constexpr uint32_t kLengthDelimitedType = 2;
  const int size = static_cast<int>(message.size());
  google::protobuf::io::CodedInputStream input(reinterpret_cast<const uint8_t*>(message.data()),
                                               size);
  while (input.CurrentPosition() < size) {
    const uint32_t tag = input.ReadTag();
    EncodedField field{.number = tag >> 3};
    if (field.number == 0 || !input.ReadVarint64(&field.value)) return false;
    if ((tag & 7) == kLengthDelimitedType) {
      const std::string_view rest = message.substr(static_cast<size_t>(input.CurrentPosition()));
      if (field.value > rest.size() || !input.Skip(static_cast<int>(field.value))) return false;
      field.bytes = rest.substr(0, field.value);
    } else if ((tag & 7) != kVarintType) {
      return false;
    }
    if (!visit(field)) return false;
  }
  return true;
}

bool ParseRequestId(std::string_view operation, v1::PipelineOperation* outline) {
  return ForEachField(operation, [outline](const EncodedField& field) {
    if (field.number == v1::PipelineOperation::kRequestIdFieldNumber) {
      outline->set_request_id(static_cast<int64_t>(field.value));
    }
    return true;
  });
}

}  // namespace

bool ParseOutline(std::string_view message, v1::PipelineRequest* outline) {
  const bool parsed = ForEachField(message, [outline](const EncodedField& field) {
    if (field.number == v1::PipelineRequest::kHeaderFieldNumber) {
      return !outline->has_header() && field.bytes.size() <= kOutlineHeaderBytesMax &&
             outline->mutable_header()->ParseFromArray(field.bytes.data(),
                                                       static_cast<int>(field.bytes.size()));
    }
    if (field.number != v1::PipelineRequest::kOperationsFieldNumber) return true;
    return outline->operations().empty() && ParseRequestId(field.bytes, outline->add_operations());
  });
  return parsed && !outline->operations().empty();
}

}  // namespace pando::api
