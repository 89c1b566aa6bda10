#include "store/background.h"

#include <pthread.h>
#include <sched.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cstdint>

namespace pando::store {
namespace {

// The argument of sched_setattr(2), which glibc declares only from 2.41 on.
struct SchedulingAttributes {
  uint32_t size = sizeof(SchedulingAttributes);
  uint32_t policy = 0;
  uint64_t flags = 0;
  int32_t nice = 0;
  uint32_t priority = 0;
  uint64_t runtime_ns = 0;
  uint64_t deadline_ns = 0;
  uint64_t period_ns = 0;
};

// From Linux 6.12 on, a thread that wakes up preempts one that has asked for a longer time slice.
constexpr uint64_t kSliceNs = 20'000'000;

}  // namespace

void BecomeBackgroundThread(const char* name) {
  pthread_setname_np(pthread_self(), name);
  if (sched_getscheduler(0) != SCHED_OTHER) return;  // the operator has chosen a policy
  const SchedulingAttributes batch{
      .policy = SCHED_BATCH, .nice = getpriority(PRIO_PROCESS, 0), .runtime_ns = kSliceNs};
  syscall(SYS_sched_setattr, 0, &batch, 0);  // only a hint
}

}  // namespace pando::store
