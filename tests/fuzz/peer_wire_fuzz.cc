// Fuzzes the frames of a channel between servers: the first one, those that follow, and their
// fragments.
#include <string>
#include <vector>

#include "fuzz.h"
#include "protocol/fragments.h"
#include "protocol/wire.h"

namespace {

using pando::io::PeerMessage;
using pando::protocol::DecodeFrame;

std::string Encode(const std::vector<PeerMessage>& messages, size_t from, size_t to) {
  std::string frame;
  for (size_t i = from; i < to; ++i) pando::protocol::EncodeMessage(messages[i], &frame);
  return frame;
}

void TryGreeting(std::string_view bytes) {
  pando::protocol::Greeting greeting;
  if (!pando::protocol::DecodeGreeting(bytes, &greeting)) return;
  if (greeting.protocol != pando::protocol::kProtocol) return;
  CHECK(pando::protocol::EncodeGreeting(greeting) == bytes);
}

// A frame is a sequence of messages. It can be split into two valid frames between messages, but
// not within one.
void TryFrame(std::string_view bytes, size_t choice) {
  std::vector<PeerMessage> messages;
  if (!DecodeFrame(bytes, &messages)) return;
  CHECK(Encode(messages, 0, messages.size()) == bytes);
  if (messages.empty()) return;

  const size_t middle = choice % messages.size();
  const std::string head = Encode(messages, 0, middle);
  const std::string tail = Encode(messages, middle, messages.size());
  std::vector<PeerMessage> part;
  CHECK(DecodeFrame(head, &part));
  CHECK(part.size() == middle);
  CHECK(DecodeFrame(tail, &part));
  CHECK(part.size() == messages.size() - middle);

  const std::string one = Encode(messages, middle, middle + 1);
  const size_t cut = 1 + choice % one.size();
  if (cut < one.size()) CHECK(!DecodeFrame(std::string_view(one).substr(0, cut), &part));
}

// Frames that are cut at any places are joined to the same frames. The bytes choose the places.
void TryFragments(std::string_view bytes, size_t choice) {
  const size_t middle = choice % (bytes.size() + 1);
  const std::vector<std::string> frames = {std::string(bytes.substr(0, middle)),
                                           std::string(bytes.substr(middle))};
  pando::protocol::FragmentQueue queue;
  for (const std::string& frame : frames) queue.Push(frame);
  pando::protocol::Reassembly reassembly;
  std::vector<std::string> joined;
  for (size_t i = 0; !queue.empty(); ++i) {
    const auto fragment = queue.Front(size_t{1} + static_cast<uint8_t>(bytes[i % bytes.size()]));
    CHECK(fragment.first == (reassembly.bytes() == 0));
    CHECK(reassembly.Add(std::string(fragment.bytes)));
    if (fragment.last) joined.push_back(reassembly.Take());
    queue.Pop(fragment);
  }
  CHECK(queue.bytes() == 0);
  CHECK(joined == frames);
}

}  // namespace

FUZZ(bytes) {
  if (bytes.empty()) return;
  const auto choice = static_cast<uint8_t>(bytes[0]);
  TryGreeting(bytes.substr(1));
  TryFrame(bytes.substr(1), choice);
  TryFragments(bytes, choice);
}
