// Fuzzes the reader of a Pipeline's oversized messages, and compares it with protobuf's parser.
#include "api/pipeline_outline.h"
#include "fuzz.h"

namespace {

using pando::v1::PipelineRequest;

// Checks the outline of a message as a client encodes it.
void CheckOutlineOf(const PipelineRequest& whole) {
  PipelineRequest outline;
  const bool parsed = pando::api::ParseOutline({whole.SerializeAsString()}, &outline);
  CHECK(parsed == (whole.operations_size() == 1));
  if (!parsed) return;
  CHECK(outline.has_header() == whole.has_header());
  CHECK(outline.header().SerializeAsString() == whole.header().SerializeAsString());
  CHECK(outline.operations(0).request_id() == whole.operations(0).request_id());
}

}  // namespace

FUZZ(bytes) {
#if GOOGLE_PROTOBUF_VERSION < 4022000
  // Protobuf would log each string that is not UTF-8. Later versions have no such class.
  const google::protobuf::LogSilencer silencer;
#endif
  // However large the message is, the outline has only a header of 1 KiB and a number.
  constexpr size_t kOutlineBytesMax = 2'048;
  PipelineRequest outline;
  if (pando::api::ParseOutline({bytes}, &outline)) CHECK(outline.operations_size() == 1);
  PipelineRequest of_ends;
  const size_t third = bytes.size() / 3;
  if (pando::api::ParseOutline({bytes.substr(0, third), bytes.substr(2 * third), bytes.size()},
                               &of_ends)) {
    CHECK(of_ends.SerializeAsString() == outline.SerializeAsString());
  }
  CHECK(outline.ByteSizeLong() <= kOutlineBytesMax);

  PipelineRequest whole;
  if (!whole.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return;
  whole.DiscardUnknownFields();
  CheckOutlineOf(whole);
}
