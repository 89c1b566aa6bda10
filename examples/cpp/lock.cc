// A distributed lock: one at a time, first come first served, free again when its holder dies.
//
//   lock NAME: takes it, says its fencing token, and gives it back when its input ends
#include "pando/client/lock.h"

#include <cinttypes>
#include <cstdio>
#include <cstdlib>
#include <stop_token>
#include <string>

#include "connect.h"

int main(int, char** argv) {
  const auto session = ToEnsemble();
  // The servers keep the queue (LockService), and wake only whoever is next. What the lock guards
  // outside Pando refuses a lower token than it has seen.
  const auto lock = Must(session->Lock(std::string("/locks/") + argv[1]));
  std::printf("token %" PRId64 "\n", lock->fencing_token());
  const std::stop_callback on_loss(lock->lost(), [] {
    std::fprintf(stderr, "the lock is lost\n");
    std::_Exit(1);
  });
  WaitForEnd();
}
