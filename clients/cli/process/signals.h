// Signals: receives INT and TERM synchronously.
#ifndef PANDO_CLIENTS_CLI_PROCESS_SIGNALS_H_
#define PANDO_CLIENTS_CLI_PROCESS_SIGNALS_H_

#include <chrono>

namespace pando::cli {

// Blocks INT, TERM and CHLD for this thread and the threads it starts, and receives them in Wait.
// Also receives INT and TERM if the parent process ignored them, as shells do for background
// processes. Not thread-safe. REQUIRES: created before any other thread.
class Signals {
 public:
  static constexpr int kNoInput = -1;

  Signals();
  ~Signals();

  // Returns when a signal arrives, when `input` is readable, or after `timeout`. Returns true if
  // `input` is readable.
  bool Wait(std::chrono::milliseconds timeout, int input = kNoInput);
  // Returns true if INT or TERM has ever arrived.
  bool Stopped();

  // Restores the default handling of signals, for child processes.
  static void Reset();

 private:
  // Reads the pending signals.
  void Take();

  int fd_;  // signalfd
  bool stopped_ = false;
};

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_PROCESS_SIGNALS_H_
