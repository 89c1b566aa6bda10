#include "audit/write_audit.h"

#include <pthread.h>

#include <climits>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <utility>

#include "base/check.h"
#include "base/log.h"
#include "base/mutex.h"
#include "posix/clock.h"

namespace pando::server {
namespace {

const char* AuditNameOf(model::ChangeKind kind) {
  switch (kind) {
    case model::ChangeKind::kCreated:
      return "create";
    case model::ChangeKind::kDataChanged:
      return "set";
    case model::ChangeKind::kDeleted:
      return "delete";
    case model::ChangeKind::kAclChanged:
      return "set-acl";
  }
  base::Fatal("a ChangeKind outside its enumeration");
}

// AuditLines gathers lines into writes of at most PIPE_BUF bytes, unless one line is longer. Even a
// pipe does not mix such a write with those of other threads. Only pando-audit uses it.
class AuditLines {
 public:
  explicit AuditLines(AuditLog* log) : log_(log) {}
  void Add(const std::string& line) {
    if (lines_.size() + line.size() > PIPE_BUF) Flush();
    lines_ += line;
  }
  void Flush() {
    if (!lines_.empty()) log_->Append(lines_);
    lines_.clear();
  }

 private:
  AuditLog* const log_;
  std::string lines_;
};

}  // namespace

// Queue passes batches of changes to the thread pando-audit. It is thread-safe. WriteAudit and the
// thread own it together, because the thread may outlive the WriteAudit.
//
// Invariant: `bytes_` is the sum of the sizes of `entries_`, and exceeds `bytes_max_` by less than
// one batch.
class WriteAudit::Queue {
 public:
  explicit Queue(size_t bytes_max) : bytes_max_(bytes_max) {}

  void Add(const std::shared_ptr<const model::ChangeBatch>& batch) PANDO_EXCLUDES(mutex_) {
    const size_t bytes = batch->bytes();
    const base::MutexLock lock(&mutex_);
    if (entries_.empty()) changed_.NotifyAll();
    if (bytes_ < bytes_max_) {
      bytes_ += bytes;
      entries_.push_back({.batch = batch, .bytes = bytes});
      return;
    }
    if (entries_.empty() || entries_.back().batch != nullptr) {
      entries_.push_back({.first_lost = batch->revision});
    }
    entries_.back().last_lost = batch->revision;
    entries_.back().lost += batch->changes.size();
  }

  // Writes the queued entries to `log`. Returns once Stop has been called and the queue is empty.
  void Run(AuditLog* log) PANDO_EXCLUDES(mutex_) {
    AuditLines lines(log);
    while (AwaitEntry()) {
      while (const std::optional<Entry> entry = TryTake()) Format(*entry, &lines);
      lines.Flush();
    }
    const base::MutexLock lock(&mutex_);
    stopped_ = true;
    changed_.NotifyAll();
  }

  // Returns false if Run has not ended within `timeout`.
  bool Stop(base::Duration timeout) PANDO_EXCLUDES(mutex_) {
    const base::Instant deadline = posix::Now() + timeout;
    const base::MutexLock lock(&mutex_);
    stopping_ = true;
    changed_.NotifyAll();
    while (!stopped_ && posix::Now() < deadline) changed_.WaitFor(&mutex_, deadline - posix::Now());
    return stopped_;
  }

 private:
  // An Entry is a batch of changes, or a gap: consecutive batches that did not fit into the queue.
  struct Entry {
    // This is null for a gap.
    std::shared_ptr<const model::ChangeBatch> batch = {};
    size_t bytes = 0;
    // These three describe a gap: its first and last revision, and the number of its changes.
    model::Revision first_lost = {};
    model::Revision last_lost = {};
    uint64_t lost = 0;  // changes
  };

  // Waits until the queue has an entry. Returns false if it is empty and Stop has been called.
  bool AwaitEntry() PANDO_EXCLUDES(mutex_) {
    const base::MutexLock lock(&mutex_);
    while (entries_.empty() && !stopping_) changed_.Wait(&mutex_);
    return !entries_.empty();
  }

  // Removes and returns the oldest entry, or nothing if the queue is empty.
  std::optional<Entry> TryTake() PANDO_EXCLUDES(mutex_) {
    const base::MutexLock lock(&mutex_);
    if (entries_.empty()) return std::nullopt;
    Entry entry = std::move(entries_.front());
    entries_.pop_front();
    bytes_ -= entry.bytes;
    return entry;
  }

  void Format(const Entry& entry, AuditLines* lines) {
    if (entry.batch == nullptr) {
      uint64_t suppressed = 0;
      if (error_log_limit_.Due(posix::Now(), &suppressed)) {
        base::Log(base::Severity::kError, "the audit log is too slow: writes are left out",
                  {{"first_revision", entry.first_lost}, {"suppressed", suppressed}});
      }
      return lines->Add(base::FormatLogLine(base::LogFormat::kJson, posix::WallNow(),
                                            base::Severity::kError, "writes left out",
                                            {{"changes", entry.lost},
                                             {"first_revision", entry.first_lost},
                                             {"last_revision", entry.last_lost}}));
    }
    const model::ChangeBatch& batch = *entry.batch;
    for (const model::Change& change : batch.changes) {
      lines->Add(base::FormatLogLine(base::LogFormat::kJson, batch.time, base::Severity::kInfo,
                                     "write",
                                     {{"operation", AuditNameOf(change.kind)},
                                      {"path", change.path},
                                      {"revision", batch.revision},
                                      {"caller", batch.author.identities},
                                      {"session", batch.author.session},
                                      {"client", batch.author.name}}));
    }
  }

  const size_t bytes_max_;
  base::LogLimit error_log_limit_{std::chrono::minutes(1)};
  base::Mutex mutex_;
  base::CondVar changed_;
  std::deque<Entry> entries_ PANDO_GUARDED_BY(mutex_);
  size_t bytes_ PANDO_GUARDED_BY(mutex_) = 0;
  bool stopping_ PANDO_GUARDED_BY(mutex_) = false;
  bool stopped_ PANDO_GUARDED_BY(mutex_) = false;
};

WriteAudit::WriteAudit(std::shared_ptr<AuditLog> log, size_t queue_bytes_max,
                       base::Duration stop_timeout)
    : queue_(std::make_shared<Queue>(queue_bytes_max)),
      stop_timeout_(stop_timeout),
      thread_([queue = queue_, log = std::move(log)] {
        pthread_setname_np(pthread_self(), "pando-audit");
        queue->Run(log.get());
      }) {}

WriteAudit::~WriteAudit() {
  if (queue_->Stop(stop_timeout_)) {
    thread_.join();
  } else {
    base::Log(base::Severity::kError, "the audit log is too slow: its last writes are lost");
    thread_.detach();
  }
}

void WriteAudit::Add(const std::shared_ptr<const model::ChangeBatch>& batch) { queue_->Add(batch); }

}  // namespace pando::server
