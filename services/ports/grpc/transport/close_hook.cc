#include "transport/close_hook.h"

#include <dlfcn.h>
#include <unistd.h>

#include <functional>
#include <map>
#include <utility>

#include "base/mutex.h"

namespace pando::transport {
namespace {

struct CloseObservers {
  base::Mutex mutex;
  std::map<int, std::function<void()>> by_fd PANDO_GUARDED_BY(mutex);
};

// They are never destroyed, because gRPC's threads may outlive main().
CloseObservers& AllCloseObservers() {
  static auto* const kObservers = new CloseObservers();
  return *kObservers;
}

auto TakeObserver(int fd) {
  CloseObservers& observers = AllCloseObservers();
  const base::MutexLock lock(&observers.mutex);
  return observers.by_fd.extract(fd);
}

int NotifyAndClose(int fd) {
  if (const auto observer = TakeObserver(fd)) observer.mapped()();
  // A sanitizer has its own version, which must see the call.
  static void* const kSanitized = dlsym(RTLD_DEFAULT, "__interceptor_close");
  static void* const kNext = kSanitized != nullptr ? kSanitized : dlsym(RTLD_NEXT, "close");
  return reinterpret_cast<int (*)(int)>(kNext)(fd);
}

}  // namespace

void NotifyOnClose(int fd, std::function<void()> notify) {
  CloseObservers& observers = AllCloseObservers();
  const base::MutexLock lock(&observers.mutex);
  observers.by_fd[fd] = std::move(notify);
}

}  // namespace pando::transport

extern "C" int close(int fd) { return pando::transport::NotifyAndClose(fd); }
