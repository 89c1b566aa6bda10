// Body: the messages of one side of a call that wait for HTTP/2's flow control.
#ifndef PANDO_RPC_BODY_H_
#define PANDO_RPC_BODY_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>

#include "rpc/framing.h"

namespace pando::rpc {

class Body {
 public:
  void Append(std::string_view message) { AppendMessage(message, &bytes_); }
  void AppendBytes(std::string_view bytes) { bytes_.append(bytes); }

  // Moves as many bytes as fit into `buffer`, and returns their number.
  size_t Read(uint8_t* buffer, size_t room) {
    const size_t count = std::min(room, size());
    std::memcpy(buffer, bytes_.data() + sent_, count);
    sent_ += count;
    if (sent_ == bytes_.size()) {
      Clear();
    } else if (sent_ > kSentBytesMax && sent_ > bytes_.size() / 2) {
      bytes_.erase(0, sent_);
      sent_ = 0;
    }
    return count;
  }

  size_t size() const { return bytes_.size() - sent_; }
  bool empty() const { return size() == 0; }
  void Clear() {
    bytes_.clear();
    sent_ = 0;
    if (bytes_.capacity() > kSentBytesMax) std::string().swap(bytes_);
  }

 private:
  // Sent bytes are discarded when all are sent, or when they exceed this and half of the buffer.
  // Also the capacity that an empty buffer may keep.
  static constexpr size_t kSentBytesMax = size_t{1} << 20;

  std::string bytes_;
  size_t sent_ = 0;  // bytes of bytes_ already sent
};

}  // namespace pando::rpc

#endif  // PANDO_RPC_BODY_H_
