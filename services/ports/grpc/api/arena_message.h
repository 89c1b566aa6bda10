#ifndef PANDO_API_ARENA_MESSAGE_H_
#define PANDO_API_ARENA_MESSAGE_H_

#include <google/protobuf/arena.h>

#include <cstddef>

namespace pando::api {

// A message whose parts are allocated together, and freed with it.
template <class Message>
class ArenaMessage {
 public:
  ArenaMessage() : arena_(block_, sizeof block_) {}

  Message* get() const { return message_; }
  Message* operator->() const { return message_; }

 private:
  alignas(std::max_align_t) char block_[4'096];
  google::protobuf::Arena arena_;
  Message* const message_ = google::protobuf::Arena::CreateMessage<Message>(&arena_);
};

}  // namespace pando::api

#endif  // PANDO_API_ARENA_MESSAGE_H_
