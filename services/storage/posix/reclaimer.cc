#include "posix/reclaimer.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <utility>

namespace pando::posix {
namespace {

// True if the file has no name left and no other descriptor, in any process: an operator may have
// linked a snapshot or be copying it. The kernel grants a write lease only to the sole user.
bool HasNoOtherUser(int file) {
  struct stat info {};
  if (::fstat(file, &info) != 0 || info.st_nlink != 0) return false;
  // An open during the lease would otherwise raise SIGIO, which ends the process.
  if (::fcntl(file, F_SETSIG, SIGURG) != 0 || ::fcntl(file, F_SETLEASE, F_WRLCK) != 0) return false;
  return ::fcntl(file, F_SETLEASE, F_UNLCK) == 0;
}

}  // namespace

Reclaimer::Reclaimer(int dir, ReclaimerOptions options)
    : dir_(dir), options_(options), thread_("pando-reclaim", [this] { Run(); }) {}

Reclaimer::~Reclaimer() {
  {
    const base::MutexLock lock(&mutex_);
    stopping_ = true;
  }
  changed_.NotifyOne();
  thread_.Join();
}

int Reclaimer::Delete(const std::string& path) {
  struct stat info {};
  const bool large = ::fstatat(dir_, path.c_str(), &info, AT_SYMLINK_NOFOLLOW) == 0 &&
                     S_ISREG(info.st_mode) &&
                     static_cast<uint64_t>(info.st_size) > options_.step_bytes;
  Descriptor file(large && HasSpace() ? ::openat(dir_, path.c_str(), O_WRONLY | O_CLOEXEC) : -1);
  if (::unlinkat(dir_, path.c_str(), 0) != 0) return errno;
  if (!file.ok()) return 0;
  const base::MutexLock lock(&mutex_);
  if (waiting_.size() == kFilesMax) return 0;
  const size_t slash = path.rfind('/');
  waiting_.push_back({std::move(file), slash == std::string::npos ? "." : path.substr(0, slash)});
  changed_.NotifyOne();
  return 0;
}

void Reclaimer::Run() {
  while (true) {
    Unlinked next;
    {
      const base::MutexLock lock(&mutex_);
      while (waiting_.empty() && !stopping_) changed_.Wait(&mutex_);
      if (stopping_) return;
      next = std::move(waiting_.front());
      waiting_.pop_front();
    }
    Shrink(next);
  }
}

// After any failure, closing the file frees the rest.
void Reclaimer::Shrink(const Unlinked& unlinked) {
  // Otherwise a power cut could bring the name back, with a part of the file.
  const Descriptor folder(
      ::openat(dir_, unlinked.folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!folder.ok() || ::fsync(folder.get()) != 0) return;
  const int file = unlinked.file.get();
  if (!HasNoOtherUser(file)) return;
  const auto step = static_cast<off_t>(options_.step_bytes);
  for (off_t size = ::lseek(file, 0, SEEK_END) - step; size > 0; size -= step) {
    if (::ftruncate(file, size) != 0 || !Pause() || !HasSpace()) return;
  }
}

bool Reclaimer::Pause() {
  const base::MutexLock lock(&mutex_);
  if (!stopping_) changed_.WaitFor(&mutex_, options_.pause);
  return !stopping_;
}

bool Reclaimer::HasSpace() const {
  struct statvfs info {};
  return ::fstatvfs(dir_, &info) == 0 &&
         uint64_t{info.f_bavail} * info.f_frsize >= options_.free_bytes_min;
}

}  // namespace pando::posix
