// Threads: what a session and its successors run on. The loop sends the heartbeats, so everything
// that may block, and with it the program's code, is left to the workers.
#ifndef PANDO_CLIENTS_CPP_SRC_THREADS_H_
#define PANDO_CLIENTS_CPP_SRC_THREADS_H_

#include <cstddef>

#include "loop.h"
#include "pando/client/internal/dialer.h"
#include "pando/client/options.h"
#include "worker.h"

namespace pando::client {

struct Threads {
  static constexpr size_t kLogLinesMax = 1024;

  Threads(const Options& options, bool has_session) : dialer(options, has_session) {}

  // Runs the loop until it is stopped, and then waits for the code of the program that is running.
  void Run() {
    loop.Run();
    for (Worker* worker : {&dialing, &callbacks, &logging}) worker->Finish();
    dialer.Finish();
  }

  bool IsCurrent() const {
    return loop.IsCurrent() || dialing.IsCurrent() || callbacks.IsCurrent() || logging.IsCurrent();
  }

  Loop loop;
  internal::Dialer dialer;  // used by `dialing` only
  Worker dialing{"pando-dial"};
  Worker callbacks{"pando-callback"};
  Worker logging{"pando-log", kLogLinesMax};
};

}  // namespace pando::client

#endif  // PANDO_CLIENTS_CPP_SRC_THREADS_H_
