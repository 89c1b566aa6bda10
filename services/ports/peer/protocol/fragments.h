// Cuts frames into fragments, and joins them again. Fragments travel in order, and those of two
// frames are never mixed. Neither class is thread-safe.
#ifndef PANDO_PROTOCOL_FRAGMENTS_H_
#define PANDO_PROTOCOL_FRAGMENTS_H_

#include <algorithm>
#include <cstddef>
#include <deque>
#include <string>
#include <string_view>
#include <utility>

#include "model/limits.h"

namespace pando::protocol {

// FragmentQueue: frames that wait to be sent, and leave in fragments of any size.
class FragmentQueue {
 public:
  struct Fragment {
    std::string_view bytes;  // valid until Pop
    bool first = false;
    bool last = false;
  };

  void Push(std::string frame) {
    bytes_ += frame.size();
    frames_.push_back(std::move(frame));
  }
  // Returns up to `bytes_max` of what is left of the oldest frame. REQUIRES: !empty().
  Fragment Front(size_t bytes_max) const {
    std::string_view rest = frames_.front();
    rest.remove_prefix(taken_);
    return {
        .bytes = rest.substr(0, bytes_max), .first = taken_ == 0, .last = rest.size() <= bytes_max};
  }
  // REQUIRES: `fragment` is the latest result of Front.
  void Pop(const Fragment& fragment) {
    bytes_ -= fragment.bytes.size();
    taken_ = fragment.last ? 0 : taken_ + fragment.bytes.size();
    if (fragment.last) frames_.pop_front();
  }

  bool empty() const { return frames_.empty(); }
  size_t bytes() const { return bytes_; }

 private:
  std::deque<std::string> frames_;
  size_t taken_ = 0;  // of the oldest frame
  size_t bytes_ = 0;
};

// Reassembly: the fragments of one frame that have arrived so far.
class Reassembly {
 public:
  // Returns false, and adds nothing, if the frame would exceed kPeerMessageBytesMax.
  [[nodiscard]] bool Add(std::string fragment) {
    if (frame_.size() + fragment.size() > model::kPeerMessageBytesMax) return false;
    if (frame_.empty()) {
      frame_ = std::move(fragment);
    } else {
      // Doubling would copy a large frame several times.
      if (const size_t bytes = frame_.size() + fragment.size(); bytes > frame_.capacity()) {
        frame_.reserve(std::min(8 * bytes, model::kPeerMessageBytesMax));
      }
      frame_ += fragment;
    }
    return true;
  }
  // Returns the frame, and starts the next one.
  std::string Take() { return std::exchange(frame_, {}); }
  size_t bytes() const { return frame_.size(); }

 private:
  std::string frame_;
};

}  // namespace pando::protocol

#endif  // PANDO_PROTOCOL_FRAGMENTS_H_
