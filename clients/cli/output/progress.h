// Progress: shows the progress of a long command on the terminal.
#ifndef PANDO_CLIENTS_CLI_OUTPUT_PROGRESS_H_
#define PANDO_CLIENTS_CLI_OUTPUT_PROGRESS_H_

#include <chrono>
#include <cstdint>
#include <string>

namespace pando::cli {

struct ProgressState {
  uint64_t done = 0;
  uint64_t total = 0;  // 0: unknown
  uint64_t bytes = 0;
  std::chrono::milliseconds elapsed{0};
};
// Returns "[#####---------------]  25%  500 of 2000  1.5 MiB  250/s". Omits the bar if the total is
// unknown.
std::string RenderProgress(const ProgressState& state);

// Updates a line on stderr at most ten times a second, if stderr is a terminal. The destructor
// erases the line.
class Progress {
 public:
  explicit Progress(uint64_t total);
  ~Progress();
  Progress(const Progress&) = delete;
  Progress& operator=(const Progress&) = delete;

  void Step(uint64_t bytes);
  std::chrono::milliseconds elapsed() const;

 private:
  const bool shown_;
  const std::chrono::steady_clock::time_point started_;
  std::chrono::steady_clock::time_point drawn_;
  ProgressState state_;
};

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_OUTPUT_PROGRESS_H_
