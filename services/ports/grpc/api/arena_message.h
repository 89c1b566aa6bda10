#ifndef PANDO_API_ARENA_MESSAGE_H_
#define PANDO_API_ARENA_MESSAGE_H_

#include <google/protobuf/arena.h>

#include <cstddef>

namespace pando::api {

// ArenaMessage owns a protobuf message and the arena from which all parts of that message are
// allocated. The arena's first 4 KiB are inside this object. The message is freed when this object
// is destroyed. The class is not thread-safe.
template <class Message>
class ArenaMessage {
 public:
  ArenaMessage() : arena_(block_, sizeof block_) {}

  Message* get() const { return message_; }
  Message* operator->() const { return message_; }

 private:
  alignas(std::max_align_t) char block_[4'096];
  google::protobuf::Arena arena_;
  // Arena has no function for this that works in both old and new versions of Protobuf.
  Message* const message_ = Message::default_instance().New(&arena_);
};

}  // namespace pando::api

#endif  // PANDO_API_ARENA_MESSAGE_H_
