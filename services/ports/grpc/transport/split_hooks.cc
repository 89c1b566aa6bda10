#include "transport/split_hooks.h"

#include <dlfcn.h>
#include <openssl/ssl.h>

#include <algorithm>
#include <atomic>
#include <span>
#include <string_view>
#include <unordered_map>

#include "absl/base/dynamic_annotations.h"
#include "base/check.h"
#include "base/mutex.h"
#include "transport/message_splitter.h"

namespace pando::transport {
namespace {

std::atomic<size_t> unsplit_bytes_max = 0;

struct PlaintextSplitters {
  base::Mutex mutex;
  std::unordered_map<int, MessageSplitter> by_fd PANDO_GUARDED_BY(mutex);
};

// They are never destroyed, because gRPC's threads may outlive main().
PlaintextSplitters& AllPlaintextSplitters() {
  static auto* const kSplitters = new PlaintextSplitters();
  return *kSplitters;
}

// The result may be used without the lock, because gRPC does not close a socket while it reads it.
MessageSplitter* SplitterOfSocket(int fd) {
  PlaintextSplitters& splitters = AllPlaintextSplitters();
  const base::MutexLock lock(&splitters.mutex);
  const auto found = splitters.by_fd.find(fd);
  return found == splitters.by_fd.end() ? nullptr : &found->second;
}

// gRPC gives the TLS sessions of its servers this context, and the other ports do not.
bool IsOfGrpcServer(const SSL* connection) {
  const SSL_SESSION* const session = SSL_get_session(connection);
  if (session == nullptr || SSL_is_server(connection) == 0) return false;
  unsigned int size = 0;
  const unsigned char* const context = SSL_SESSION_get0_id_context(session, &size);
  return std::string_view(reinterpret_cast<const char*>(context), size) == "grpc";
}

// The connection owns its splitter.
MessageSplitter* SplitterOfTls(SSL* connection) {
  const auto destroy = [](void*, void* splitter, CRYPTO_EX_DATA*, int, long, void*) {
    delete static_cast<MessageSplitter*>(splitter);
  };
  static const int kIndex = SSL_get_ex_new_index(0, nullptr, nullptr, nullptr, destroy);
  auto* splitter = static_cast<MessageSplitter*>(SSL_get_ex_data(connection, kIndex));
  if (splitter != nullptr || !IsOfGrpcServer(connection)) return splitter;
  splitter = new MessageSplitter(unsplit_bytes_max);
  CHECK(SSL_set_ex_data(connection, kIndex, splitter) == 1);
  return splitter;
}

// gRPC passes its buffers between threads by means that TSan does not see. TSan would stall the
// server for seconds while it builds a report that it then suppresses.
void RewriteBufferOfGrpc(MessageSplitter* splitter, std::span<char> bytes) {
  ABSL_ANNOTATE_IGNORE_READS_AND_WRITES_BEGIN();
  splitter->Rewrite(bytes);
  ABSL_ANNOTATE_IGNORE_READS_AND_WRITES_END();
}

int ReadTlsAndSplit(SSL* connection, void* buffer, int size) {
  using Function = int (*)(SSL*, void*, int);
  static const auto kNext = reinterpret_cast<Function>(dlsym(RTLD_NEXT, "SSL_read"));
  CHECK(kNext != nullptr);
  const int got = kNext(connection, buffer, size);
  if (got <= 0 || unsplit_bytes_max == 0) return got;
  if (MessageSplitter* const splitter = SplitterOfTls(connection)) {
    RewriteBufferOfGrpc(splitter, {static_cast<char*>(buffer), static_cast<size_t>(got)});
  }
  return got;
}

}  // namespace

void SplitMessagesAbove(size_t bytes_max) { unsplit_bytes_max = bytes_max; }

void BeginSplitting(int fd) {
  if (unsplit_bytes_max == 0) return;
  PlaintextSplitters& splitters = AllPlaintextSplitters();
  const base::MutexLock lock(&splitters.mutex);
  splitters.by_fd.erase(fd);
  splitters.by_fd.emplace(fd, unsplit_bytes_max.load());
}

void EndSplitting(int fd) {
  PlaintextSplitters& splitters = AllPlaintextSplitters();
  const base::MutexLock lock(&splitters.mutex);
  splitters.by_fd.erase(fd);
}

void SplitReceived(int fd, const msghdr& message, size_t bytes) {
  MessageSplitter* const splitter = SplitterOfSocket(fd);
  if (splitter == nullptr) return;
  for (const iovec* buffer = message.msg_iov; bytes > 0; ++buffer) {
    const size_t filled = std::min(bytes, buffer->iov_len);
    RewriteBufferOfGrpc(splitter, {static_cast<char*>(buffer->iov_base), filled});
    bytes -= filled;
  }
}

}  // namespace pando::transport

extern "C" int SSL_read(SSL* connection, void* buffer, int size) {
  return pando::transport::ReadTlsAndSplit(connection, buffer, size);
}
